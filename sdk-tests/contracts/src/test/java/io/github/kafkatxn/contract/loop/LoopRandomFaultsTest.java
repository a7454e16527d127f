package io.github.kafkatxn.contract.loop;

import static io.github.kafkatxn.contract.support.Calls.OWN_THREAD;
import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static io.github.kafkatxn.contract.support.ReferenceClusterTarget.threeNodes;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.Fault;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.loop.LoopBuilder;
import io.github.kafkatxn.loop.LoopListener;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Several loops share a group while members come and go, producers are fenced, commits are in doubt, and the input is
 * recreated. Each loop numbers the records of its partitions with a counter in memory. {@code -Dloop.seed} repeats the
 * faults of a run, but not the timing of its threads.
 */
@Tag("exhaustive")
@Timeout(300)
class LoopRandomFaultsTest extends LoopFixture {
    private static final int LOOPS = 3;
    private static final int PARTITIONS = 4;
    private static final int KEYS = 16;
    private static final int STEPS = 24;

    private final AtomicBoolean throwsOnce = new AtomicBoolean();
    private final List<Member> members = new ArrayList<>();
    private int sent;

    /** A loop on a thread of its own. After {@code STOP} it starts again, as a platform would restart it. */
    private final class Member implements AutoCloseable, LoopListener {
        private final Map<Integer, Long> counters = new HashMap<>();
        private final Map<Integer, Long> committed = new HashMap<>();
        private volatile boolean running = true;
        private final CompletableFuture<Void> thread;

        Member(LoopBuilder<String, String> builder) {
            builder.listener(this);
            thread = CompletableFuture.runAsync(
                    () -> {
                        while (running) {
                            run(builder);
                        }
                    },
                    OWN_THREAD);
        }

        private void run(LoopBuilder<String, String> builder) {
            try (var loop = builder.consume("g", List.of("in"), StringDeserializer::new, StringDeserializer::new)) {
                Action action = null;
                while (running && action != Action.STOP) {
                    try {
                        action = step(loop, (records, outputs) -> {
                                    COPY.process(records, outputs);
                                    records.forEach(record -> outputs.send(new ProducerRecord<>(
                                            "numbers",
                                            String.valueOf(record.offset()),
                                            String.valueOf(counters.compute(
                                                    record.partition(), (partition, last) -> last + 1)))));
                                    if (throwsOnce.getAndSet(false)) {
                                        throw new ArithmeticException();
                                    }
                                })
                                .action()
                                .orElse(null);
                    } catch (ArithmeticException e) {
                        // The records come again.
                    }
                }
            }
        }

        /** The input has no gaps, so the right number of a record is its offset. */
        @Override
        public void onAssigned(TopicPartition partition, long offset) {
            counters.put(partition.partition(), offset - 1);
            committed.put(partition.partition(), offset - 1);
        }

        @Override
        public void onRevoked(TopicPartition partition) {
            counters.remove(partition.partition());
            committed.remove(partition.partition());
        }

        @Override
        public void onCommitted(Map<TopicPartition, Long> offsets) {
            committed.putAll(counters);
        }

        @Override
        public void onAborted() {
            counters.putAll(committed);
        }

        @Override
        public void close() {
            running = false;
            thread.join();
        }
    }

    @ParameterizedTest
    @CsvSource({"classic, 1", "classic, 2", "consumer, 1", "consumer, 2"})
    void eachRecordIsWrittenOnceAndInOrder(String protocol, int transactionVersion) {
        long seed = Long.getLong("loop.seed", System.nanoTime());
        System.out.println("-Dloop.seed=" + seed);
        SplittableRandom random = new SplittableRandom(seed);
        start(
                threeNodes()
                        .transactionVersion(transactionVersion)
                        .nodeProperty("group.consumer.heartbeat.interval.ms", 100),
                "in:" + PARTITIONS,
                "out:1",
                "numbers:1");
        for (int number = 0; number < LOOPS; number++) {
            members.add(member(number, protocol));
        }
        int recreation = random.nextInt(STEPS / 3, 2 * STEPS / 3);

        for (int step = 0; step < STEPS; step++) {
            if (step == recreation) {
                // A deletion loses the records that are not committed, and the offsets that a commit in doubt needs.
                awaitOutputs(seed);
                cluster.awaitLagZero("g", "in");
                recreateInput(PARTITIONS);
            }
            FaultRule fault = inject(random, protocol);
            int before = sent;
            send(random.nextInt(KEYS, 4 * KEYS));
            if (fault != null) {
                fault.awaitHit();
            }
            eventually("progress, seed " + seed).until(() -> outputs().size() > before - KEYS);
        }
        awaitOutputs(seed);
        cluster.awaitLagZero("g", "in");
        members.forEach(Member::close);

        assertThat(outputs()).as("seed %d", seed).containsExactlyInAnyOrderElementsOf(values(0, sent));
        assertThat(cluster.records("numbers"))
                .as("seed %d", seed)
                .hasSize(sent)
                .allMatch(number -> number.value().equals(number.key()));
        Map<String, List<Integer>> byKey = cluster.records("out").stream()
                .collect(Collectors.groupingBy(
                        TopicRecord::key,
                        Collectors.mapping(record -> Integer.parseInt(record.value()), Collectors.toList())));
        assertThat(byKey.values())
                .as("seed %d", seed)
                .allSatisfy(ofKey -> assertThat(ofKey).isSorted());
        assertThat(errors)
                .filteredOn(error -> error.action() == Action.STOP)
                .extracting(TxnError::message)
                .allMatch(message -> message.contains("its own transactional id"));
    }

    private FaultRule inject(SplittableRandom random, String protocol) {
        int number = random.nextInt(LOOPS);
        return switch (random.nextInt(9)) {
            case 0, 1 -> {
                // The new member joins while the others have records.
                send(2 * KEYS);
                members.get(number).close();
                members.set(number, member(number, protocol));
                yield null;
            }
            case 2 -> {
                get(admin.fenceProducers(List.of("t" + number)).all());
                yield null;
            }
            case 3 -> {
                throwsOnce.set(true);
                yield null;
            }
            case 4 -> hideCommit();
            case 5 -> once(ApiKey.END_TXN).answerWith(Errors.PRODUCER_FENCED);
            case 6 -> once(ApiKey.END_TXN).closeAfterHandling();
            case 7 -> once(ApiKey.TXN_OFFSET_COMMIT).answerWith(Errors.ILLEGAL_GENERATION);
            default -> once(ApiKey.PRODUCE).topic("out").answerWith(Errors.INVALID_TXN_STATE);
        };
    }

    private Fault once(ApiKey api) {
        return cluster.faults().on(api).fromClients().once();
    }

    private Member member(int number, String protocol) {
        LoopBuilder<String, String> builder = builder(settings("t" + number))
                .consumerProperty("group.protocol", protocol)
                .consumerProperty("metadata.max.age.ms", 1000)
                .consumerProperty("max.poll.records", 3);
        return closeAfterTest(new Member(
                protocol.equals("classic") ? builder.consumerProperty("heartbeat.interval.ms", 50) : builder));
    }

    private void send(int records) {
        for (int end = sent + records; sent < end; sent++) {
            cluster.produce("in", "k" + sent % KEYS, String.valueOf(sent));
        }
    }

    private void awaitOutputs(long seed) {
        eventually("all outputs, seed " + seed).until(() -> outputs().containsAll(values(0, sent)));
    }
}
