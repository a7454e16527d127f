package io.github.kafkatxn.contract.loop;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static io.github.kafkatxn.contract.support.ClusterProbe.helperConfig;
import static io.github.kafkatxn.contract.support.ReferenceClusterTarget.threeNodes;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.loop.Committed;
import io.github.kafkatxn.loop.LoopBuilder;
import io.github.kafkatxn.loop.LoopOutputs;
import io.github.kafkatxn.loop.TransactionalLoop;
import io.github.kafkatxn.loop.Work;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnResult;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;

/** A reference cluster for each test, and loops of the group "g" that copy "in" to "out" on the test's thread. */
@Timeout(120)
abstract class LoopFixture {
    static final Duration POLL = Duration.ofMillis(50);

    static final Work<String, String, LoopOutputs<String, String>, RuntimeException> COPY = (records, outputs) ->
            records.forEach(record -> outputs.send(new ProducerRecord<>("out", record.key(), record.value())));

    /** The failures that {@link #step} has seen. */
    final List<TxnError> errors = new CopyOnWriteArrayList<>();

    ReferenceCluster cluster;
    Admin admin;

    private final Deque<AutoCloseable> open = new ArrayDeque<>();

    @AfterEach
    void closeAll() throws Exception {
        while (!open.isEmpty()) {
            open.pop().close();
        }
    }

    <T extends AutoCloseable> T closeAfterTest(T resource) {
        open.push(resource);
        return resource;
    }

    void start(ClusterSettings.Builder settings, String... topics) {
        cluster = closeAfterTest(ReferenceCluster.start(settings.nodeProperty("auto.create.topics.enable", false)
                .nodeProperty("transaction.abort.timed.out.transaction.cleanup.interval.ms", 100)
                .build()));
        admin = closeAfterTest(Admin.create(helperConfig(Map.of("bootstrap.servers", cluster.bootstrapServers()))));
        cluster.createTopics(topics.length == 0 ? new String[] {"in:1", "out:1"} : topics);
    }

    void start() {
        start(threeNodes());
    }

    ProducerSettings.Builder settings(String id) {
        return ProducerSettings.builder()
                .bootstrapServers(cluster.bootstrapServers())
                .transactionalId(id)
                .property("metric.reporters", "")
                .property("enable.metrics.push", false);
    }

    static LoopBuilder<String, String> builder(ProducerSettings.Builder settings) {
        return TransactionalLoop.builder(settings.build(), StringSerializer::new, StringSerializer::new)
                .consumerProperty("fetch.max.wait.ms", 20);
    }

    TransactionalLoop<String, String, LoopOutputs<String, String>> consume(LoopBuilder<String, String> builder) {
        return closeAfterTest(builder.consume("g", List.of("in"), StringDeserializer::new, StringDeserializer::new));
    }

    TransactionalLoop<String, String, LoopOutputs<String, String>> loop() {
        return consume(builder(settings("t")));
    }

    <O> TxnResult<Committed> step(
            TransactionalLoop<String, String, O> loop, Work<String, String, O, RuntimeException> work) {
        TxnResult<Committed> result = loop.transact(POLL, work);
        result.error().ifPresent(errors::add);
        return result;
    }

    /** Calls the loop as a careless application does, which looks at no result. */
    <O> void runUntil(
            TransactionalLoop<String, String, O> loop,
            Work<String, String, O, RuntimeException> work,
            BooleanSupplier done) {
        repeatUntil(() -> step(loop, work), done);
    }

    void repeatUntil(Runnable call, BooleanSupplier done) {
        long end = System.nanoTime() + Duration.ofSeconds(60).toNanos();
        while (!done.getAsBoolean()) {
            assertThat(end - System.nanoTime())
                    .as("time left; errors: %s", errors)
                    .isPositive();
            call.run();
        }
    }

    /** Writes the values from one number to before the other, and copies until the last one is in the output. */
    void copy(TransactionalLoop<String, String, LoopOutputs<String, String>> loop, int from, int to) {
        produce(from, to);
        runUntil(loop, COPY, () -> outputs().contains(String.valueOf(to - 1)));
    }

    void produce(int from, int to) {
        values(from, to).forEach(value -> cluster.produce("in", value, value));
    }

    void append(int partition, String... values) {
        try (var producer = new KafkaProducer<>(
                Map.<String, Object>of("bootstrap.servers", cluster.bootstrapServers()),
                new StringSerializer(),
                new StringSerializer())) {
            for (String value : values) {
                var _ = producer.send(new ProducerRecord<>("in", partition, "key", value));
            }
        }
    }

    static List<String> values(int from, int to) {
        return IntStream.range(from, to).mapToObj(String::valueOf).toList();
    }

    List<String> outputs() {
        return cluster.records("out").stream().map(TopicRecord::value).toList();
    }

    void recreateInput(int partitions) {
        get(admin.deleteTopics(List.of("in")).all());
        eventually("the deletion").until(() -> !cluster.state().topics().contains("in"));
        cluster.createTopics("in:" + partitions);
    }

    /** The coordinator commits, but the producer learns only that it is fenced. */
    FaultRule hideCommit() {
        return cluster.faults()
                .on(ApiKey.END_TXN)
                .once()
                .changeAnswer(EndTxnResponseData.class, answer -> answer.setErrorCode(Errors.PRODUCER_FENCED.code()));
    }
}
