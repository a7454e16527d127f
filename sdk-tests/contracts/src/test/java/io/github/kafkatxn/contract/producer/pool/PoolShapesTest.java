package io.github.kafkatxn.contract.producer.pool;

import static io.github.kafkatxn.contract.support.Calls.OWN_THREAD;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.Fault;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.contract.support.SmallJvm;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionPool;
import io.github.kafkatxn.result.BatchResult;
import io.github.kafkatxn.result.BatchResult.Committed;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.ProducerInterceptor;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The calls that the defaults of a pool must serve together. Large record batches suit one partition, but with many
 * partitions they fill the heap. A small buffer saves the heap, but then the client sends its record batches almost
 * empty. Run the whole class, with its nightly rows, after each change of {@code batch.size}, {@code buffer.memory} or
 * the size of a part.
 */
@WithKafka
@Timeout(180)
class PoolShapesTest {
    private static final Duration LONG = Duration.ofSeconds(60);

    private ReferenceCluster kafka;

    /** Each trait but the first one makes it impossible to know the partition of a record in advance. */
    enum Trait {
        KEYED,
        TRACED,
        ONE_WITHOUT_KEY
    }

    @BeforeEach
    void useCluster(ReferenceCluster cluster) {
        kafka = cluster;
    }

    /** The number of writes does not depend on the machine, and each one costs a round trip to the replicas. */
    @ParameterizedTest
    @CsvSource({"200, 5000, 100, TRACED", "200, 5000, 100, ONE_WITHOUT_KEY", "1000, 3000, 100, KEYED"})
    void aCallForManyPartitionsNeedsFewWrites(int partitions, int records, int bytes, Trait trait) {
        try (var pool = start(partitions, trait)) {
            assertCommitsInOneAttempt(pool, records, bytes, trait);
        }

        assertThat(kafka.requests().on(ApiKey.PRODUCE).count()).isLessThan(30);
    }

    /**
     * The last record would wait for longer than the delivery timeout, if the call did not go out in parts. The whole
     * call takes longer than the short transaction of a pool with three replicas.
     */
    @Test
    @Tag("exhaustive")
    @WithKafka(nodes = 3, properties = "default.replication.factor=3")
    void tenMegabytesReachOnePartitionAlthoughEachWriteTakes20Milliseconds() {
        try (var pool = start(1, Trait.KEYED)) {
            kafka.faults().on(ApiKey.PRODUCE).everyTime().delayAnswer(Duration.ofMillis(20));

            assertCommits(pool, 10_000, 1_000, Trait.KEYED);
        }
        assertThat(kafka.requests().on(ApiKey.INIT_PRODUCER_ID).count())
                .as("producers with a longer transaction")
                .isPositive();
    }

    @ParameterizedTest
    @Tag("nightly")
    @CsvSource(useHeadersInDisplayName = true, textBlock = """
            partitions, records,  bytes, trait,           millis of a write, only one write is slow
                   200,   30000,    100, TRACED,                         50, false
                   200,   30000,    100, ONE_WITHOUT_KEY,                50, false
                  1000,   30000,    100, TRACED,                         50, false
                  1000,    3000,    100, KEYED,                          20, false
                   200,     400,     10, KEYED,                        2500, false
                   100,     400,     10, KEYED,                        2500, false
                   200,     400,     10, KEYED,                        3000, true
                    12,     120, 100000, KEYED,                        3000, true
                     1,    1000,   1000, KEYED,                          20, false
                     1,    5000,   1000, KEYED,                          20, false
                     1,   10000,   1000, KEYED,                          20, false
                     1,   15000,   1000, KEYED,                          10, false
            """)
    void aCallToSlowBrokersCommits(int partitions, int records, int bytes, Trait trait, int millis, boolean once) {
        try (var pool = start(partitions, trait)) {
            Fault write = kafka.faults().on(ApiKey.PRODUCE);
            (once ? write.once() : write.everyTime()).delayAnswer(Duration.ofMillis(millis));

            assertCommitsInOneAttempt(pool, records, bytes, trait);
        }
    }

    /** A join by time must find the price that the caller has sent before an order, and not a later one. */
    @Test
    void theTimestampsOfTwoTopicsHaveTheOrderOfTheCaller() {
        kafka.createTopics("prices:6");
        try (var pool = start(6, Trait.KEYED)) {
            assertThat(pool.run(LONG, batch -> {
                        for (int i = 0; i < 10_000; i++) {
                            batch.send(new ProducerRecord<>(i % 2 == 0 ? "prices" : "out", "key" + i % 49, "" + i));
                        }
                    }))
                    .isInstanceOf(Committed.class);
        }

        assertThat(Stream.concat(kafka.records("prices").stream(), kafka.records("out").stream())
                        .sorted(Comparator.comparingInt(PoolShapesTest::number))
                        .map(TopicRecord::timestamp))
                .hasSize(10_000)
                .isSorted();
    }

    /** A JVM in a container with 512 MB has a heap of 128 MB. */
    @ParameterizedTest
    @Tag("nightly")
    @CsvSource(useHeadersInDisplayName = true, textBlock = """
            heap in MB, MB of the application, callers, partitions, records,  bytes
                   128,                     0,       8,       1000,    1000,     10
                   300,                   190,       8,       1000,    1000,     10
                   128,                     0,       1,          1,   10000,   1000
                   128,                     0,       1,          1,      20, 900000
            """)
    void fourProducersFitIntoASmallHeap(
            int heap, String own, String callers, int partitions, String records, String bytes) throws Exception {
        kafka.createTopics("out:" + partitions);
        kafka.faults().on(ApiKey.PRODUCE).everyTime().delayAnswer(Duration.ofMillis(partitions > 1 ? 20 : 2));

        Process child = SmallJvm.start(
                heap, WebServer.class, kafka.bootstrapServers(), own, callers, "" + partitions, records, bytes);

        try {
            String output = new String(child.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assertThat(child.waitFor()).as(output).isZero();
        } finally {
            child.destroyForcibly().waitFor();
        }
    }

    /** {@return a pool whose producer already has its final timeouts} It learns of the replicas from a commit. */
    private TransactionPool<String, String> start(int partitions, Trait trait) {
        kafka.createTopics("out:" + partitions, "first:1");
        var settings = ProducerSettings.builder()
                .bootstrapServers(kafka.bootstrapServers())
                .transactionalId("pool");
        if (trait == Trait.TRACED) {
            settings.property("interceptor.classes", Tracer.class.getName());
        }
        var pool = TransactionPool.start(settings.build(), 1, StringSerializer::new, StringSerializer::new);
        for (int i = 0; i < 2; i++) {
            assertThat(pool.run(LONG, batch -> batch.send(new ProducerRecord<>("first", "a"))))
                    .isInstanceOf(Committed.class);
        }
        kafka.requests().clear();
        return pool;
    }

    private void assertCommitsInOneAttempt(TransactionPool<String, String> pool, int records, int bytes, Trait trait) {
        assertCommits(pool, records, bytes, trait);
        assertThat(kafka.requests().on(ApiKey.INIT_PRODUCER_ID).count())
                .as("new producers")
                .isZero();
    }

    private void assertCommits(TransactionPool<String, String> pool, int records, int bytes, Trait trait) {
        BatchResult result = pool.run(LONG, batch -> {
            for (int i = 0; i < records; i++) {
                String key = i == 0 && trait == Trait.ONE_WITHOUT_KEY ? null : "key" + i;
                batch.send(new ProducerRecord<>("out", key, ("%-" + bytes + "d").formatted(i)));
            }
        });

        assertThat(result).isInstanceOf(Committed.class);
        List<TopicRecord> written = kafka.records("out");
        assertThat(written.stream().map(PoolShapesTest::number))
                .hasSize(records)
                .doesNotHaveDuplicates();
        assertThat(written.stream().collect(groupingBy(TopicRecord::partition)).values())
                .allSatisfy(partition ->
                        assertThat(partition).map(PoolShapesTest::number).isSorted());
    }

    private static int number(TopicRecord record) {
        return Integer.parseInt(record.value().strip());
    }

    public static final class Tracer implements ProducerInterceptor<byte[], byte[]> {
        @Override
        public ProducerRecord<byte[], byte[]> onSend(ProducerRecord<byte[], byte[]> record) {
            return record;
        }

        @Override
        public void configure(Map<String, ?> properties) {}

        @Override
        public void close() {}
    }

    /** Each caller makes three calls. The exit code is 0 only if all of them commit. */
    static final class WebServer {
        private static final List<byte[]> OWN_DATA = new ArrayList<>();

        public static void main(String[] args) {
            int[] numbers = Stream.of(args).skip(1).mapToInt(Integer::parseInt).toArray();
            Stream.generate(() -> new byte[65_000]).limit(numbers[0] * 16L).forEach(OWN_DATA::add);
            var settings = ProducerSettings.builder()
                    .bootstrapServers(args[0])
                    .transactionalId("pool")
                    .build();
            try (var pool = TransactionPool.start(settings, 4, StringSerializer::new, ByteArraySerializer::new)) {
                Runnable caller = () -> call(pool, numbers[2], numbers[3], numbers[4]);
                Stream.generate(() -> CompletableFuture.runAsync(caller, OWN_THREAD))
                        .limit(numbers[1])
                        .toList()
                        .forEach(CompletableFuture::join);
            }
            System.exit(0);
        }

        private static void call(TransactionPool<String, byte[]> pool, int partitions, int records, int bytes) {
            for (int round = 0; round < 3; round++) {
                BatchResult result = pool.run(LONG, batch -> {
                    for (int i = 0; i < records; i++) {
                        batch.send(new ProducerRecord<>("out", i % partitions, "", new byte[bytes]));
                    }
                });
                assertThat(result).isInstanceOf(Committed.class);
            }
        }
    }
}
