package io.github.kafkatxn.contract.producer.pool;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.KafkaFixture;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.contract.support.Seeds;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionPool;
import io.github.kafkatxn.result.BatchResult;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Each result of a pool is true after each {@link Disturbance}: a {@code read_committed} reader finds a committed batch
 * once, a batch that is not committed never, and a batch in doubt once or never. {@link Seeds} explains how to repeat a
 * run.
 */
@OnCluster(REFERENCE)
class PoolSimulationTest extends KafkaFixture {
    private static final Duration LONG = Duration.ofSeconds(60);

    private static final List<Integer> PARTITIONS = List.of(0, 1);

    // The partitions in which a reader finds the records of one batch.
    private static final List<Integer> ONCE = PARTITIONS;
    private static final List<Integer> NEVER = List.of();

    private String id;
    private String out;
    private ProcessorEvents events;
    private TransactionPool<String, String> pool;

    static Stream<Arguments> runs() {
        return Seeds.upTo(1)
                .boxed()
                .flatMap(seed -> Stream.of(ApiKey.PRODUCE, ApiKey.END_TXN).map(key -> Arguments.of(key, seed)));
    }

    @BeforeEach
    void createTopicAndPool() {
        id = unique("pool");
        out = probe().createTopic(unique("out"), PARTITIONS.size(), 3);
        events = new ProcessorEvents();
        pool = startPool();
    }

    @AfterEach
    void closePool() {
        pool.close();
    }

    @ParameterizedTest(name = "{0}, seed {1}")
    @MethodSource("runs")
    void eachResultIsTrue(ApiKey request, long seed) throws Exception {
        String run = "-Dsimulation.seed=" + seed;
        System.out.println(request + " with " + run);
        Map<String, BatchResult> results = new LinkedHashMap<>();
        for (Disturbance disturbance : Disturbance.drawAll(request, new Random(seed))) {
            results.put(disturbance.toString(), sendDuring(disturbance));
            // This commit would also reveal records that the failed call has left in the producer.
            String next = "the recovery from " + disturbance;
            results.put(next, send(next));
            assertThat(results.get(next)).as("%s, with %s", next, run).isInstanceOf(BatchResult.Committed.class);
        }

        List<TopicRecord> records = finalRecords();
        results.forEach((value, result) -> {
            List<List<Integer>> allowed =
                    result.fold(() -> List.of(ONCE), error -> List.of(NEVER), error -> List.of(ONCE, NEVER));
            List<Integer> partitions = records.stream()
                    .filter(record -> value.equals(record.value()))
                    .map(TopicRecord::partition)
                    .toList();
            assertThat(partitions)
                    .as("partitions of the records of %s after %s, with %s", result, value, run)
                    .isIn(allowed);
        });
    }

    private BatchResult sendDuring(Disturbance disturbance) throws Exception {
        List<FaultRule> rules = disturbance.plan(
                () -> cluster().faults().on(disturbance.request()).transactionalId(id));
        FaultRule last = rules.get(rules.size() - 1);
        var call = new FutureTask<>(() -> send(disturbance.toString()));
        Thread caller = new Thread(call, "caller of " + id);
        caller.start();
        try {
            eventually("the request or the result").until(() -> last.hits() > 0 || call.isDone());
            switch (disturbance.event()) {
                case RETRIABLE_REFUSAL, ABORTABLE_REFUSAL, FATAL_REFUSAL -> {}
                case FENCE -> fenceProducers();
                case CLOSE -> {
                    pool.close();
                    pool = startPool();
                }
                case INTERRUPT -> {
                    caller.interrupt();
                    caller.join(LONG.toMillis());
                }
            }
        } finally {
            rules.forEach(FaultRule::remove);
        }
        return call.get(2 * LONG.toSeconds(), TimeUnit.SECONDS);
    }

    /** Sends one record to each partition. */
    private BatchResult send(String value) {
        return pool.run(
                LONG,
                batch -> PARTITIONS.forEach(partition -> batch.send(new ProducerRecord<>(out, partition, "", value))));
    }

    /** A closed pool can leave an open transaction, which would hide the later records. */
    private List<TopicRecord> finalRecords() {
        pool.close();
        fenceProducers();
        probe().awaitNoOpenTransaction(out);
        return cluster().records(out);
    }

    private void fenceProducers() {
        get(probe().admin().fenceProducers(events.transactionalIds()).all());
    }

    private TransactionPool<String, String> startPool() {
        ProducerSettings settings = ProducerSettings.builder()
                .properties(target().clientConfig())
                .transactionalId(id)
                .closeTimeout(Duration.ofMillis(100))
                .property("retry.backoff.ms", 5)
                .property("reconnect.backoff.ms", 5)
                .property("reconnect.backoff.max.ms", 20)
                .listener(events)
                .build();
        return TransactionPool.start(settings, 1, StringSerializer::new, StringSerializer::new);
    }
}
