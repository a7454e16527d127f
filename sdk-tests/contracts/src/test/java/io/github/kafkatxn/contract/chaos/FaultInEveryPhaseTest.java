package io.github.kafkatxn.contract.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.apache.ApacheKafka;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.producer.ProducerSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * One of three real brokers fails in the middle of a transaction: the leader of an output partition is killed, the
 * transaction coordinator is killed, or the coordinator is suspended for longer than all timeouts. Afterwards the
 * committed output contains every input record once.
 *
 * <p>All phases of a transaction are tested with one failure. For each phase, one copy with a producer and one with a
 * processor read their own topic, and the broker fails when all copies are in their phases. Most of the time the test
 * waits until the other brokers notice the failure.
 *
 * <p>{@code -Dchaos.transaction.version=1} runs the test with transaction version 1.
 */
@Tag("exhaustive")
class FaultInEveryPhaseTest {
    private static final int TRANSACTION_VERSION = Integer.getInteger("chaos.transaction.version", 2);
    private static final int RECORDS = 600;
    private static final int RECORDS_PER_TRANSACTION = 60;

    /** The broker fails in the first transaction with at least this number. */
    private static final int FAILING_TRANSACTION = 3;

    private static final Duration LIMIT = Duration.ofMinutes(4);
    private static final Map<String, Object> PRODUCER_PROPERTIES = Map.of(
            "transaction.timeout.ms", 15_000,
            "delivery.timeout.ms", 8_000,
            "request.timeout.ms", 2_000,
            "max.block.ms", 4_000);
    private static final List<Copy> COPIES = Stream.concat(
                    Stream.of(Phase.values()).map(phase -> new Copy(false, phase)),
                    Stream.of(Phase.SEND, Phase.COMMIT, Phase.ABORT).map(phase -> new Copy(true, phase)))
            .toList();

    private static ApacheKafka kafka;
    private static Topics topics;

    private final List<Runnable> repairs = new CopyOnWriteArrayList<>();

    /** A copy with a processor or a producer, and the phase in which the broker fails. */
    private record Copy(boolean byProcessor, Phase phase) {
        String transactionalId(String id) {
            return byProcessor ? CopyWithProcessor.transactionalId(id) : id;
        }

        @Override
        public String toString() {
            return (byProcessor ? "processor " : "producer ") + phase;
        }
    }

    enum Fault {
        LEADER_KILLED,
        COORDINATOR_KILLED,
        COORDINATOR_PAUSED
    }

    @BeforeAll
    static void start() {
        kafka = ApacheKafka.builder()
                .brokers(3)
                .transactionVersion(TRANSACTION_VERSION)
                .heapMiB(384)
                .quickStart()
                .start();
        topics = new Topics(kafka);
    }

    @AfterAll
    static void stop() {
        topics.close();
        kafka.close();
    }

    @AfterEach
    void repair() {
        repairs.forEach(Runnable::run);
        repairs.clear();
    }

    @ParameterizedTest
    @EnumSource
    void everyInputRecordIsCommittedOnce(Fault fault) {
        String output = topics.create("out");
        int broker = fault == Fault.LEADER_KILLED
                ? kafka.leader(output, 0)
                : kafka.transactionCoordinator(topics.newName("copy"));
        SharedBrokerFailure failure =
                new SharedBrokerFailure(COPIES.size(), LIMIT, () -> kafka.pause(broker), () -> fail(fault, broker));

        Map<Copy, CompletableFuture<Void>> runs = new HashMap<>();
        List<String> transactionalIds = new ArrayList<>();
        for (Copy copy : COPIES) {
            String id = fault == Fault.LEADER_KILLED ? topics.newName("copy") : nameWithCoordinator(broker, copy);
            transactionalIds.add(copy.transactionalId(id));
            PhaseListener phaseListener = failure.listenerOf(copy.toString(), copy.phase(), FAILING_TRANSACTION);
            runs.put(
                    copy,
                    CompletableFuture.runAsync(
                            () -> copy(copy, id, output, phaseListener),
                            run -> new Thread(run, copy.toString()).start()));
        }
        // If a copy ends before its phase, the others wait for it in vain. The message must name that copy.
        assertThat(CompletableFuture.anyOf(runs.values().toArray(CompletableFuture<?>[]::new)))
                .succeedsWithin(LIMIT.multipliedBy(2));
        assertThat(failure.affectedCopies())
                .as("the failure of the broker; copies: %s", runs)
                .succeedsWithin(LIMIT);
        runs.forEach((copy, run) -> assertThat(run)
                .as("%s; affected by the failure: %s", copy, failure.affectedCopies())
                .succeedsWithin(LIMIT.multipliedBy(2)));

        assertThat(failure.affectedCopies().join())
                .as("copies that were in their phase when the broker failed")
                .containsAll(copiesThatMustBeAffected(fault));
        if (fault == Fault.LEADER_KILLED) {
            assertThat(kafka.leader(output, 0)).as("new leader").isNotEqualTo(broker);
        } else {
            assertThat(transactionalIds)
                    .as("transactional ids that still have the failed coordinator")
                    .noneMatch(id -> kafka.transactionCoordinator(id) == broker);
        }
        assertEveryInputRecordIsCommittedOnce(output);

        // The restarted broker may still have open transactions. Their records must not become visible.
        repair();
        topics.awaitAllInSync(output);
        assertEveryInputRecordIsCommittedOnce(output);
    }

    private static void assertEveryInputRecordIsCommittedOnce(String output) {
        assertThat(topics.committedValues(output))
                .containsExactlyInAnyOrderElementsOf(
                        COPIES.stream().flatMap(FaultInEveryPhaseTest::values).toList());
    }

    /** No phase can end without the coordinator. {@link Phase#SEND} cannot end without the partition leader. */
    private static List<String> copiesThatMustBeAffected(Fault fault) {
        return COPIES.stream()
                .filter(copy -> fault != Fault.LEADER_KILLED || copy.phase() == Phase.SEND)
                .map(Copy::toString)
                .toList();
    }

    private static void copy(Copy copy, String id, String output, PhaseListener phaseListener) {
        String input = topics.create("in");
        topics.load(input, values(copy).toList());
        int abortOnce = copy.phase() == Phase.ABORT ? FAILING_TRANSACTION : -1;
        if (copy.byProcessor()) {
            new CopyWithProcessor(output, RECORDS, topics.createWithSizeLimit("size-limited"), abortOnce, phaseListener)
                    .run(processorSettings(id), input, LIMIT);
            return;
        }
        try (CopyWithProducer withProducer = new CopyWithProducer(
                consumerProperties(id), producerSettings(id), input, output, LIMIT, phaseListener)) {
            withProducer.run(RECORDS, abortOnce);
        }
    }

    private static Stream<String> values(Copy copy) {
        return IntStream.range(0, RECORDS).mapToObj(i -> copy + "-" + i);
    }

    /** {@return a name that gives the copy a transactional id with this coordinator} */
    private static String nameWithCoordinator(int broker, Copy copy) {
        return Stream.generate(() -> topics.newName("copy"))
                .filter(id -> kafka.transactionCoordinator(copy.transactionalId(id)) == broker)
                .findFirst()
                .orElseThrow();
    }

    private void fail(Fault fault, int broker) {
        if (fault == Fault.COORDINATOR_PAUSED) {
            repairs.add(() -> kafka.resume(broker));
        } else {
            kafka.kill(broker);
            repairs.add(() -> kafka.restart(broker));
        }
    }

    private static ProcessorBuilder<ExactlyOnceProcessor> processorSettings(String id) {
        ProcessorBuilder<ExactlyOnceProcessor> settings = ExactlyOnceProcessor.builder(kafka.bootstrapServers(), id)
                .consumerProperty("request.timeout.ms", 2_000)
                .consumerProperty("default.api.timeout.ms", 5_000);
        PRODUCER_PROPERTIES.forEach(settings::producerProperty);
        return settings;
    }

    private static ProducerSettings producerSettings(String id) {
        ProducerSettings.Builder settings = ProducerSettings.builder()
                .bootstrapServers(kafka.bootstrapServers())
                .transactionalId(id)
                .callTimeout(Duration.ofSeconds(10));
        PRODUCER_PROPERTIES.forEach(settings::property);
        return settings.build();
    }

    private static Map<String, Object> consumerProperties(String id) {
        Map<String, Object> properties = new HashMap<>();
        properties.put("bootstrap.servers", kafka.bootstrapServers());
        properties.put("group.id", id);
        properties.put("enable.auto.commit", false);
        properties.put("auto.offset.reset", "earliest");
        properties.put("isolation.level", "read_committed");
        properties.put("max.poll.records", RECORDS_PER_TRANSACTION);
        properties.put("request.timeout.ms", 2_000);
        properties.put("default.api.timeout.ms", 5_000);
        return properties;
    }
}
