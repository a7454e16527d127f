package io.github.kafkatxn.examples;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.github.kafkatxn.producer.ProducerSettings;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import javax.management.ObjectName;
import javax.management.Query;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** {@link PayOrders} on any cluster, with new topics. It knows which orders must have a payment. */
final class PayOrdersRun {
    /** The transactional id of the first instance, and the client id of its producer. */
    final String id = "payment-service-" + UUID.randomUUID();

    private final Map<String, Object> client;
    private final Map<String, Object> producerProperties;
    private final Map<String, Object> consumerProperties;
    private final Program program;
    private final Admin admin;
    private final KafkaConsumer<String, String> payments;
    private final List<String> expected = new ArrayList<>();
    private final List<String> paid = new ArrayList<>();
    private final List<Running> instances = new ArrayList<>();
    private int orders;

    private record Running(Runnable stop, CompletableFuture<Void> ended) {}

    /** {@link PayOrders}, or {@link PayOrdersWithOwnPolls} with one of the two reset policies. */
    enum Program {
        POLL,
        OWN_POLLS,
        OWN_POLLS_FROM_LATEST
    }

    /** @param producerProperties can lead through a relay */
    PayOrdersRun(String servers, Map<String, Object> producerProperties, String protocol, Program program) {
        this.program = program;
        String reset = program == Program.OWN_POLLS_FROM_LATEST ? "latest" : "earliest";
        this.client = Map.of("bootstrap.servers", servers);
        this.producerProperties = producerProperties;
        this.consumerProperties = new HashMap<>(client);
        consumerProperties.putAll(Map.of("group.protocol", protocol, "auto.offset.reset", reset));
        consumerProperties.putAll(Map.of("fetch.max.wait.ms", 50, "allow.auto.create.topics", false));
        if (protocol.equals("classic")) {
            consumerProperties.put("heartbeat.interval.ms", 200);
        }
        admin = Admin.create(client);
        Map<String, Object> reader = new HashMap<>(client);
        reader.putAll(Map.of("isolation.level", "read_committed", "auto.offset.reset", "earliest"));
        payments = new KafkaConsumer<>(reader, new StringDeserializer(), new StringDeserializer());
    }

    /** Returns when the first instance has its positions. With {@code latest}, it must not pay the earlier orders. */
    void start() throws Exception {
        create("orders", 2);
        create("payments", 1);
        payments.assign(List.of(new TopicPartition("payments", 0)));
        if (consumerProperties.get("auto.offset.reset").equals("latest")) {
            order(4);
            expected.clear();
        }
        startInstance(id);
        // A partition gets its meter of the lead at its first fetch.
        var meters = new ObjectName("kafka.consumer:client-id=" + id + "-consumer,topic=orders,partition=*,*");
        var fetched = Query.geq(Query.attr("records-lead"), Query.value(0));
        until(() -> ManagementFactory.getPlatformMBeanServer()
                        .queryNames(meters, fetched)
                        .size()
                == 2);
    }

    void startInstance(String transactionalId) {
        var settings = ProducerSettings.builder()
                .properties(producerProperties)
                .transactionalId(transactionalId)
                .property("client.id", transactionalId)
                .property("request.timeout.ms", 3_000)
                .callTimeout(Duration.ofSeconds(2))
                .build();
        Map<String, Object> properties = new HashMap<>(consumerProperties);
        properties.put("client.id", transactionalId + "-consumer");
        if (program == Program.POLL) {
            var polling = new PayOrders(settings, properties);
            startThread(polling::run, () -> polling.running = false);
        } else {
            var rewinding = new PayOrdersWithOwnPolls(settings, properties);
            startThread(rewinding::run, () -> rewinding.running = false);
        }
    }

    private void startThread(Runnable run, Runnable stop) {
        instances.add(new Running(stop, CompletableFuture.runAsync(run, task -> new Thread(task).start())));
    }

    void stopLastInstance() {
        Running last = instances.removeLast();
        last.stop().run();
        last.ended().join();
    }

    /** Writes orders to both partitions in turn, usually with one request. */
    void order(int count) {
        Map<String, Object> properties = new HashMap<>(client);
        properties.put("linger.ms", 1_000);
        try (var producer = new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer())) {
            for (int i = 0; i < count; i++, orders++) {
                var _ = producer.send(new ProducerRecord<>("orders", orders % 2, "order " + orders, "1"));
                expected.add("order " + orders);
            }
        }
    }

    void fence() throws Exception {
        admin.fenceProducers(List.of(id)).all().get();
    }

    /** The last order is deleted with its topic, before its payment is committed. */
    void recreateInput() throws Exception {
        expected.removeLast();
        create("orders", 2);
    }

    int members() throws Exception {
        var groups =
                admin.describeConsumerGroups(List.of("payment-service")).all().get();
        return groups.values().iterator().next().members().size();
    }

    void awaitPayments() {
        until(() -> {
            payments.poll(Duration.ofMillis(50)).forEach(payment -> paid.add(payment.key()));
            return paid.containsAll(expected);
        });
    }

    /** Each partition gets a last order, whose payment follows all repeated ones. */
    void assertEachOrderIsPaidOnce() {
        order(2);
        awaitPayments();
        assertThat(paid).containsExactlyInAnyOrderElementsOf(expected);
    }

    /** Fails at once if an instance has ended. */
    void until(Callable<Boolean> condition) {
        await().atMost(Duration.ofMinutes(1))
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(10))
                .until(() -> {
                    instances.forEach(instance -> assertThat(instance.ended()).isNotDone());
                    return condition.call();
                });
    }

    /** Deletes an earlier topic of that name, and with it the offsets of the group. */
    private void create(String topic, int partitions) throws Exception {
        if (admin.listTopics().names().get().contains(topic)) {
            admin.deleteTopics(List.of(topic)).all().get();
        }
        until(() -> {
            try {
                admin.createTopics(List.of(new NewTopic(topic, partitions, (short) 1)))
                        .all()
                        .get();
                return true;
            } catch (ExecutionException e) {
                assertThat(e).hasCauseInstanceOf(TopicExistsException.class);
                return false;
            }
        });
    }

    void close() {
        instances.forEach(instance -> instance.stop().run());
        instances.forEach(
                instance -> instance.ended().handle((done, failure) -> null).join());
        payments.close();
        admin.close();
    }
}
