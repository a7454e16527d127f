package io.github.kafkatxn.contract.connection;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.ClusterProbe;
import io.github.kafkatxn.contract.support.KafkaTarget;
import io.github.kafkatxn.share.internal.ShareCapability;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringSerializer;

/** One service of each kind. They meet each event at the same time, so the test waits only once. */
final class Services implements AutoCloseable {
    private static final Duration LIMIT = Duration.ofSeconds(150);

    final List<Service> all = new ArrayList<>();
    private final Map<String, Object> direct;
    private final ClusterProbe probe;
    private final KafkaProducer<String, String> feeder;
    private final List<String> fed = new ArrayList<>();

    private record Target(Map<String, Object> clientConfig, int transactionVersion) implements KafkaTarget {}

    Services(String servers, String advertisedHost) throws IOException {
        direct = Map.of("bootstrap.servers", servers, "request.timeout.ms", 5_000);
        probe = newProbe();
        feeder = new KafkaProducer<>(direct, new StringSerializer(), new StringSerializer());
        Set<String> features = ClusterProbe.get(probe.admin().describeFeatures().featureMetadata())
                .finalizedFeatures()
                .keySet();
        for (ServiceKind kind : ServiceKind.values()) {
            if (kind != ServiceKind.SHARE_PRODUCER
                    || ShareCapability.missing(features).isEmpty()) {
                all.add(new Service(kind, servers, advertisedHost));
            }
        }
        int brokers = servers.split(",", -1).length;
        all.forEach(service -> prepare(service, brokers));
    }

    /** With a committed offset, a service has no transaction before its first record. */
    private void prepare(Service service, int replicas) {
        probe.createTopic(service.input, 1, replicas);
        probe.createTopic(service.output, 1, replicas);
        if (service.kind == ServiceKind.SHARE_PRODUCER) {
            probe.configure(
                    ConfigResource.Type.GROUP,
                    service.name,
                    Map.of(
                            "share.auto.offset.reset", "earliest",
                            "share.isolation.level", "read_committed",
                            "share.record.lock.duration.ms", "60000"));
        } else {
            var start = Map.of(new TopicPartition(service.input, 0), new OffsetAndMetadata(0));
            eventually("the start offset")
                    .ignoreExceptions()
                    .untilAsserted(() -> ClusterProbe.get(probe.admin()
                            .alterConsumerGroupOffsets(service.name, start)
                            .all()));
        }
    }

    void set(String property, Object value) {
        all.forEach(service -> service.properties.put(property, value));
    }

    void start() {
        start(Thread.currentThread().getContextClassLoader());
    }

    /** Returns when each service has its partition. */
    void start(ClassLoader loader) {
        all.forEach(service -> service.start(loader));
        awaitEach("an assignment", this::isAssigned);
    }

    private boolean isAssigned(Service service) {
        if (service.kind != ServiceKind.SHARE_PRODUCER) {
            return probe.describe(service.name).members().stream()
                    .anyMatch(member -> !member.assignment().topicPartitions().isEmpty());
        }
        return probe.admin()
                .describeShareGroups(List.of(service.name))
                .all()
                .toCompletionStage()
                .handle((groups, unknown) ->
                        groups != null && !groups.get(service.name).members().isEmpty())
                .toCompletableFuture()
                .join();
    }

    /** Appends single records, and waits for the commit of each. */
    @SuppressWarnings("FutureReturnValueIgnored") // A missing record has no commit.
    void commit(int transactions) {
        for (int i = 0; i < transactions; i++) {
            String value = "record " + fed.size();
            fed.add(value);
            all.forEach(service -> feeder.send(new ProducerRecord<>(service.input, value)));
            awaitEach(value, this::hasCommittedAll);
        }
    }

    /** A failed transaction may have been committed without a response. */
    private boolean hasCommittedAll(Service service) {
        if (service.failures.isEmpty()) {
            return service.commits.get() >= fed.size();
        }
        try (ClusterProbe reader = newProbe()) {
            return !reader.hasOpenTransaction(service.output)
                    && reader.committedValues(service.output).size() >= fed.size();
        }
    }

    /** An admin client keeps the leaders that it knows, and would wait for a frozen one. */
    private ClusterProbe newProbe() {
        return new ClusterProbe(new Target(direct, 2));
    }

    private void awaitEach(String what, Predicate<Service> condition) {
        eventually(what)
                .atMost(LIMIT)
                .pollInterval(Duration.ofMillis(100))
                .untilAsserted(() -> assertThat(all).allMatch(service -> !service.runs() || condition.test(service)));
        assertThat(all).allMatch(Service::runs, "runs");
    }

    void assertEachOnce() {
        try (ClusterProbe reader = newProbe()) {
            assertThat(all)
                    .allSatisfy(service ->
                            assertThat(reader.committedValues(service.output)).isEqualTo(fed));
        }
    }

    /** Checks that no transaction has failed, and that each service still has its first producers. */
    void assertUndisturbed() {
        assertEachOnce();
        assertThat(all).allSatisfy(service -> {
            assertThat(service.failures).isEmpty();
            assertThat(service.commits).hasValue(fed.size());
            assertThat(service.producers()).isEqualTo(service.kind == ServiceKind.PROCESSOR ? 2 : 1);
        });
    }

    /** Checks that further transactions need neither new producers nor their own connections. */
    void assertSettled() {
        List<Long> producers = all.stream().map(Service::producers).toList();
        Map<Service, Integer> connections = all.stream().collect(Collectors.toMap(each -> each, Service::connections));
        int transactions = 10;
        commit(transactions);
        assertThat(all).map(Service::producers).isEqualTo(producers);
        // A client may still connect to a further broker for its metadata.
        assertThat(all).allMatch(service -> service.connections() - connections.get(service) < transactions);
        assertEachOnce();
    }

    @Override
    public void close() {
        try (probe;
                feeder) {
            all.forEach(System.out::println);
            all.forEach(Service::requestStop);
            all.forEach(Service::close);
        }
    }
}
