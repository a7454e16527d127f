package io.github.kafkatxn.contract.promise;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.Calls;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.contract.support.SmallJvm;
import io.github.kafkatxn.processor.OutageException;
import io.github.kafkatxn.processor.Topic;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each kind reads a backlog that is larger than its heap of 256 MB, in another JVM. */
@Tag("exhaustive")
@Timeout(300)
@OnCluster(OnCluster.Kind.APACHE_KAFKA)
class MemoryTest extends PromiseFixture {
    private static final int FAILING_PARTITIONS = 299;
    private static final int RECORDS = 1_500;

    private String failing;
    private String healthy;
    private String compressed;

    @BeforeAll
    void writeBacklogs() {
        failing = backlog(FAILING_PARTITIONS, 120, 10_000, "none");
        healthy = backlog(1, RECORDS, 1_000, "none");
        compressed = backlog(3, RECORDS / 3, 300_000, "zstd");
    }

    @AfterAll
    void freeTheDisk() {
        probe().deleteTopic(failing);
    }

    @ParameterizedTest
    @CsvSource({"PROCESSOR, classic", "RECORD_LOOP, classic", "RECORD_LOOP, consumer"})
    void anOutageOfManyPartitionsFetchesTheirBacklogAboutOnceAndHoldsNoOther(ApplicationKind kind, String protocol)
            throws Exception {
        assertThat(fetchedBytes(kind, protocol, healthy, failing)).isBetween(1L, FAILING_PARTITIONS * 1_500_000L);
    }

    /**
     * A loop for lists may also fetch once for each turn of a record that has failed alone. A slow machine has time for
     * more turns, so {@code PositionsTest} counts those with a virtual clock.
     */
    @Test
    void theSameHoldsForALoopForLists() throws Exception {
        anOutageOfManyPartitionsFetchesTheirBacklogAboutOnceAndHoldsNoOther(ApplicationKind.LIST_LOOP, "classic");
    }

    @ParameterizedTest
    @ExceptPoll
    void aCompressedBacklogThatAPlainConsumerCanReadIsFinished(ApplicationKind kind) throws Exception {
        assertThat(fetchedBytes(kind, "classic", compressed)).isPositive();
    }

    /** Runs the application to its end. Each record of the first input must then have one output. */
    private long fetchedBytes(ApplicationKind kind, String protocol, String... inputs) throws Exception {
        String output = topic("out", 1);
        Process child = SmallJvm.start(
                256,
                Child.class,
                Stream.concat(Stream.of(kind.name(), protocol, bootstrapServers(), output), Stream.of(inputs))
                        .toArray(String[]::new));
        try {
            assertThat(child.onExit()).succeedsWithin(Duration.ofMinutes(4));
            String printed = new String(child.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
            assertThat(child.exitValue()).as(printed).isZero();
            assertThat(probe().committedValues(output)).hasSize(RECORDS).doesNotHaveDuplicates();
            return Long.parseLong(printed.substring(printed.lastIndexOf('\n') + 1));
        } finally {
            child.destroyForcibly().waitFor();
        }
    }

    private String backlog(int partitions, int records, int bytes, String compression) {
        String topic = topic("in", partitions);
        Map<String, Object> config = new HashMap<>(target().adminConfig());
        config.putAll(Map.of(
                "compression.type", compression, "batch.size", 100_000, "max.in.flight.requests.per.connection", 1));
        String value = "x".repeat(bytes);
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            var sent = IntStream.range(0, partitions * records)
                    .mapToObj(n -> producer.send(new ProducerRecord<>(topic, n / records, "key", value)))
                    .toList();
            assertThat(sent.stream().flatMap(record -> Calls.failure(record).stream()))
                    .isEmpty();
        }
        return topic;
    }

    /**
     * Copies the positions of its first input, fails for each record of a second one, and prints the fetched bytes
     * without those of turns.
     */
    static final class Child {
        public static void main(String[] args) {
            ApplicationKind kind = ApplicationKind.valueOf(args[0]);
            Topic<String, String> output = strings(args[3]);
            FetchedBytes fetched = new FetchedBytes();
            ProcessorEvents events = new ProcessorEvents();
            Set<Integer> failed = ConcurrentHashMap.newKeySet();
            AtomicInteger failures = new AtomicInteger();
            AtomicInteger listSize = new AtomicInteger();
            Set<Integer> failedAlone = ConcurrentHashMap.newKeySet();
            AtomicLong bytesOfTurns = new AtomicLong();
            Setup setup = withLongTimeouts(new Setup(kind, Map.of("bootstrap.servers", args[2]), unique("group")))
                    .consumerProperty("group.protocol", args[1])
                    .listener(fetched)
                    .listener(events)
                    .bulkCall(listSize::set)
                    .on(
                            strings(args[4]),
                            (record, outputs) ->
                                    outputs.send(output, "key", record.partition() + ":" + record.offset()));
            boolean hasOutage = args.length > 5;
            if (hasOutage) {
                setup.on(strings(args[5]), (record, outputs) -> {
                    failed.add(record.partition());
                    failures.incrementAndGet();
                    if (listSize.get() == 1 && !failedAlone.add(record.partition())) {
                        bytesOfTurns.addAndGet(ConsumerConfig.DEFAULT_MAX_PARTITION_FETCH_BYTES);
                    }
                    throw new OutageException("503");
                });
            }
            // A processor stops reading the topic, and the partitions of a loop for lists take turns.
            BooleanSupplier hasLasted = () -> switch (kind) {
                case POLL ->
                    throw new IllegalArgumentException("the application limits the memory of its own consumer");
                case PROCESSOR -> failures.get() > 100;
                case LIST_LOOP -> failed.size() == FAILING_PARTITIONS;
                case RECORD_LOOP -> failed.size() == FAILING_PARTITIONS && failures.get() > 5 * FAILING_PARTITIONS;
            };

            try (Application application = setup.start()) {
                eventually("the end")
                        .atMost(Duration.ofMinutes(3))
                        .until(() -> application.stopMessage().isPresent()
                                || (events.processed() >= RECORDS && (!hasOutage || hasLasted.getAsBoolean())));
                assertThat(application.stopMessage()).isEmpty();
                System.out.println(fetched.sum() - bytesOfTurns.get());
            }
        }

        private Child() {}
    }
}
