package io.github.kafkatxn.loop.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.internal.commit.CommitProof.Finding;
import io.github.kafkatxn.internal.commit.OffsetRenewal;
import io.github.kafkatxn.internal.group.OffsetReset;
import io.github.kafkatxn.internal.group.PartitionStart;
import io.github.kafkatxn.internal.group.PartitionStart.Reason;
import io.github.kafkatxn.loop.LoopListener;
import io.github.kafkatxn.loop.internal.PartitionPosition.Stage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Drives the real {@link Positions} with a seed and a virtual clock. The test makes the calls of a loop, and draws
 * their results; it decides nothing about positions. An application numbers the outputs of each partition with a
 * {@link LoopListener}.
 *
 * <p>{@code -Dsimulation.loop.seed} and {@code -Dsimulation.loop.seeds} choose the further seeds.
 */
class LoopSimulationTest {
    private static final int CALLS = 250;
    private static final long MILLI = 1_000_000;
    private static final OffsetRenewal.Schedule SCHEDULE =
            new OffsetRenewal.Schedule(Duration.ofMillis(200), Duration.ofSeconds(1));

    private final Set<String> seen = new HashSet<>();

    @Test
    void eachRecordIsCommittedOnceAndInOrderWithTheNextNumber() {
        run(0, 150);
    }

    @Test
    @Tag("exhaustive")
    void furtherSeedsKeepTheSamePromises() {
        run(Long.getLong("simulation.loop.seed", 150), Integer.getInteger("simulation.loop.seeds", 3_000));
    }

    private void run(long first, int seeds) {
        System.out.println("-Dsimulation.loop.seed=" + first + " -Dsimulation.loop.seeds=" + seeds);
        for (long seed = first; seed < first + seeds; seed++) {
            try {
                new Run(seed).run();
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("-Dsimulation.loop.seed=" + seed + ": " + e, e);
            }
        }
        if (seeds >= 10) {
            assertThat(seen)
                    .contains("COMMITTED", "NOT_COMMITTED", "unknown", "lost", "renewal", "OUT_OF_RANGE", "unstable");
        }
    }

    private final class Run implements LoopListener, OffsetStore {
        private final SplittableRandom random;
        private final List<ModelPartition> partitions =
                IntStream.range(0, 3).mapToObj(ModelPartition::new).toList();
        private final ModelConsumer consumer;
        private final Positions<String, String> positions;
        private final boolean oneAtATime;
        private final ListenerCalls events = new ListenerCalls(List.of(this), failure -> {
            throw new AssertionError(failure);
        });
        private final Map<PartitionPosition<String, String>, Long> searches = new LinkedHashMap<>();
        private final Map<TopicPartition, Long> lastCommits = new HashMap<>();

        /** The application's counters: as of the last commit, and with the work since then. */
        private final Map<TopicPartition, Integer> safe = new HashMap<>();

        private final Map<TopicPartition, Integer> counters = new HashMap<>();
        private final Set<TopicPartition> newPositions = new HashSet<>();
        private boolean awaitsOutcome;
        private boolean faults = true;
        private long now;

        Run(long seed) {
            random = new SplittableRandom(seed);
            now = random.nextLong();
            oneAtATime = random.nextBoolean();
            consumer = new ModelConsumer(random);
            // A record counts 200 bytes, and the budget is a tenth of the heap.
            long heap = random.nextBoolean() ? 1 << 30 : random.nextInt(20_000);
            positions = new Positions<>(
                    events,
                    SCHEDULE,
                    new ByteBudget(() -> heap, 1),
                    oneAtATime ? Positions.Repeat.FROM_MEMORY : Positions.Repeat.FROM_BROKER);
        }

        void run() {
            ModelPartition stuck = partitions.get(0);
            stuck.bad = random.nextInt(200);
            calls(CALLS);

            faults = false;
            // Other members have usually processed the first bad record.
            if (stuck.offset() > stuck.bad && random.nextInt(3) == 0) {
                stuck.bad = stuck.end;
                stuck.append(true);
                stuck.append(true);
            }
            calls(CALLS);
            assertThat(partitions)
                    .as("only a bad record that exists, or an open transaction, holds its partition")
                    .allMatch(each -> each.isDone()
                            || each.unstable
                            || Objects.equals(each.records.ceiling(Math.max(each.start, each.offset())), each.bad));

            // An operator deletes the bad record, or repairs the code.
            if (stuck.bad < stuck.end && random.nextBoolean()) {
                stuck.start = Math.max(stuck.start, stuck.bad + 1);
            } else {
                stuck.bad = -1;
            }
            partitions.forEach(each -> each.endOpenTransaction(random.nextBoolean()));
            calls(CALLS);
            assertThat(partitions).as("all records and markers are committed").allMatch(ModelPartition::isDone);
            assertThat(partitions)
                    .as("no offset expires")
                    .allMatch(each -> each.committed == null || now - lastCommits.get(each.name) < 2_000 * MILLI);
        }

        private void calls(int count) {
            for (int call = 0; call < count; call++) {
                now += random.nextInt(150) * MILLI;
                if (faults) {
                    changeInput(partitions.get(random.nextInt(partitions.size())));
                }
                boolean paused = happens(20);
                poll(paused)
                        .forEach((partition, before) -> positions
                                .invalid(partition, before)
                                .ifPresent(position -> searches.put(position, before)));
                fetchUnstableOffsets();
                nameLogStarts();
                findStarts();
                if (!settleDoubts() || !storePositions()) {
                    positions.failed(Map.of());
                } else if (!paused) {
                    transact();
                }
            }
        }

        private boolean happens(int oneIn) {
            return faults && random.nextInt(oneIn) == 0;
        }

        private void changeInput(ModelPartition partition) {
            for (int i = happens(3) ? random.nextInt(12) : 0; i > 0; i--) {
                partition.append(random.nextInt(3) > 0);
            }
            if (happens(6)) {
                partition.endOpenTransaction(random.nextBoolean());
            }
            if (happens(40)) {
                partition.start = random.nextLong(partition.start, partition.end + 1);
            }
        }

        /** Returns the invalid positions. A rebalance happens inside a poll. */
        private Map<TopicPartition, Long> poll(boolean paused) {
            positions.prepare(consumer, paused, now);
            boolean losesAll = happens(40);
            for (ModelPartition partition : partitions) {
                if (consumer.assigned.containsKey(partition.name) && (losesAll || happens(30))) {
                    positions.revoked(List.of(partition.name));
                    consumer.drop(partition.name);
                }
                if (!consumer.assigned.containsKey(partition.name) && random.nextBoolean()) {
                    if (!partition.unstable && happens(2)) {
                        partition.processElsewhere(random.nextInt(6));
                    }
                    partition.unstable |= happens(5);
                    consumer.assigned.put(partition.name, partition);
                    positions.assigned(consumer, List.of(partition.name), topic -> false, now);
                }
            }
            Map<TopicPartition, Long> invalid = consumer.updatePositions();
            if (invalid.isEmpty()) {
                ConsumerRecords<String, String> polled = consumer.fetch();
                assertThat(paused && !polled.isEmpty())
                        .as("records during a pause")
                        .isFalse();
                positions.polled(polled, this::discardSome, now);
            }
            return invalid;
        }

        /** Does what the limit of a poll does, and returns the number of complete records. */
        private int discardSome(List<ConsumerRecord<String, String>> records) {
            int complete = oneAtATime && happens(4) ? random.nextInt(records.size() + 1) : records.size();
            records.stream().skip(complete).forEach(record -> record.headers().add("discarded", null));
            return complete;
        }

        /** The admin client can be late, or take a stable offset for an unstable one. */
        private void fetchUnstableOffsets() {
            for (var position : positions.in(Stage.UNSTABLE)) {
                ModelPartition partition = model(position.partition);
                if (partition.unstable || happens(2)) {
                    seen.add("unstable");
                } else if (partition.committed != null) {
                    positions.continueAt(position, partition.committed);
                } else {
                    positions.withoutOffset(position);
                    searches.put(position, -1L);
                }
            }
            positions.in(Stage.FETCHING).stream()
                    .filter(position -> model(position.partition).unstable ? !happens(2) : happens(10))
                    .forEach(positions::unstable);
        }

        /** An answer can arrive in any stage. Even a wrong one must skip nothing. */
        private void nameLogStarts() {
            ModelPartition partition = partitions.get(random.nextInt(partitions.size()));
            if (!happens(2)) {
                positions.logStartsAt(
                        partition.name, happens(4) ? random.nextLong(partition.end + 1) : partition.start);
            }
        }

        private void findStarts() {
            positions.in(Stage.FETCHING).stream()
                    .filter(position -> consumer.positions.containsKey(position.partition))
                    .forEach(position -> positions.fetched(position, consumer.positions.get(position.partition)));
            for (var position : positions.in(Stage.SEARCHING)) {
                if (!happens(2)) {
                    long before = searches.remove(position);
                    long first = model(position.partition).start;
                    Reason reason = before < 0 ? Reason.NO_OFFSET : Reason.OUT_OF_RANGE;
                    seen.add(reason.name());
                    positions.startAt(
                            position,
                            new PartitionStart(position.partition, reason, before, first, first),
                            OffsetReset.EARLIEST,
                            now);
                }
            }
        }

        private boolean settleDoubts() {
            for (boolean repeated = false; !positions.probe().isEmpty(); repeated = true) {
                if (happens(2)) {
                    return false;
                }
                Set<TopicPartition> asked = positions.probe().keySet();
                // This question waits for stable offsets.
                partitions.stream()
                        .filter(each -> asked.contains(each.name))
                        .forEach(each -> each.endOpenTransaction(random.nextBoolean()));
                Optional<Finding> finding = positions.answered(offsets(asked), repeated, now);
                finding.ifPresent(found -> seen.add(found.name()));
                if (finding.orElse(null) != Finding.NEEDS_PROBE) {
                    assertThat(positions.probe())
                            .as("partitions in doubt after %s", finding)
                            .isEmpty();
                    asked.forEach(partition -> model(partition).stale = null);
                }
            }
            return true;
        }

        private Map<TopicPartition, OffsetAndMetadata> offsets(Collection<TopicPartition> asked) {
            return asked.stream()
                    .map(this::model)
                    .filter(each -> each.committed != null)
                    .collect(Collectors.toMap(each -> each.name, each -> each.committed));
        }

        private boolean storePositions() {
            newPositions.clear();
            try {
                positions.storePositions(this, () -> now);
                return true;
            } catch (KafkaException e) {
                return false;
            }
        }

        @Override
        public Map<TopicPartition, OffsetAndMetadata> marked(Map<TopicPartition, OffsetAndMetadata> offsets) {
            newPositions.addAll(offsets.keySet());
            return offsets;
        }

        @Override
        public boolean mayRenew() {
            return !happens(5);
        }

        @Override
        public Map<TopicPartition, OffsetAndMetadata> stableOffsets(List<TopicPartition> asked) {
            return happens(3) && model(asked.get(0)).offset() > 0
                    ? Map.of(asked.get(0), new OffsetAndMetadata(0))
                    : offsets(asked);
        }

        @Override
        public void commit(Map<TopicPartition, OffsetAndMetadata> offsets) {
            offsets.forEach((partition, offset) -> {
                if (!newPositions.contains(partition)) {
                    seen.add("renewal");
                    assertThat(offset).as("the repeated offset").isEqualTo(model(partition).committed);
                }
            });
            boolean fails = happens(3);
            if (!fails || random.nextBoolean()) {
                commit(Map.of(), offsets);
            }
            if (fails) {
                throw new KafkaException("no response");
            }
        }

        private void transact() {
            while (events.hasArrivals() && !happens(3)) {
                events.announceNext();
            }
            int limit = random.nextInt(1, 16);
            List<ConsumerRecord<String, String>> records = positions.offerFirst(limit, now);
            if (records.isEmpty()) {
                return;
            }
            assertThat(awaitsOutcome)
                    .as("the code runs before the last outcome")
                    .isFalse();
            awaitsOutcome = true;
            Map<TopicPartition, List<Long>> inputs = new HashMap<>();
            while (!records.isEmpty()) {
                assertThat(records).hasSizeLessThanOrEqualTo(limit);
                if (!process(records, inputs)) {
                    positions.failed(Map.of());
                    return;
                }
                boolean pollsAgain = positions.offers().suspicion().isEmpty()
                        && random.nextBoolean()
                        && poll(false).isEmpty();
                records = pollsAgain ? positions.offers().further(limit) : List.of();
            }
            end(inputs);
        }

        /** Returns false if the code fails. */
        private boolean process(List<ConsumerRecord<String, String>> records, Map<TopicPartition, List<Long>> inputs) {
            int count = oneAtATime && happens(4) ? random.nextInt(records.size()) + 1 : records.size();
            for (int i = 0; i < count; i++) {
                ConsumerRecord<String, String> record = records.get(i);
                ModelPartition partition = partitions.get(record.partition());
                assertThat(record.headers())
                        .as("marks of a discarded record, or of an earlier attempt")
                        .isEmpty();
                if (!oneAtATime) {
                    record.headers().add("seen", null);
                }
                counters.put(partition.name, counters.get(partition.name) + 1);
                inputs.computeIfAbsent(partition.name, _ -> new ArrayList<>()).add(record.offset());
                if (record.offset() == partition.bad || happens(40)) {
                    positions.take(oneAtATime ? i : count);
                    if (oneAtATime) {
                        positions.suspect(record, cause(), now);
                    } else {
                        positions.offers().suspect(cause(), now);
                    }
                    return false;
                }
            }
            positions.take(count);
            return true;
        }

        private void end(Map<TopicPartition, List<Long>> inputs) {
            if (!positions.lost().isEmpty() || happens(6)) {
                seen.add(positions.lost().isEmpty() ? "abort" : "lost");
                if (random.nextBoolean()) {
                    positions.suspectTransaction(cause(), now);
                } else if (random.nextBoolean()) {
                    positions.offers().wasTooSlow();
                }
                positions.failed(Map.of());
                return;
            }
            var offsets = positions.offsets();
            assertThat(offsets.keySet()).isEqualTo(inputs.keySet());
            boolean inDoubt = happens(4);
            if (!inDoubt || random.nextBoolean()) {
                offsets.keySet()
                        .forEach(partition -> model(partition).stale = inDoubt ? model(partition).committed : null);
                commit(inputs, offsets);
                offsets.keySet()
                        .forEach(partition -> assertThat(counters.get(partition))
                                .as("the last number of %s", partition)
                                .isEqualTo(model(partition).outputs));
            }
            if (inDoubt) {
                positions.failed(offsets);
            } else {
                positions.committed(offsets, now);
            }
        }

        private void commit(Map<TopicPartition, List<Long>> inputs, Map<TopicPartition, OffsetAndMetadata> offsets) {
            offsets.forEach((partition, offset) -> {
                assertThat(consumer.assigned).containsKey(partition);
                model(partition).commit(inputs.getOrDefault(partition, List.of()), offset);
                lastCommits.put(partition, now);
            });
        }

        private ModelPartition model(TopicPartition partition) {
            return partitions.get(partition.partition());
        }

        @Override
        public void onAssigned(TopicPartition partition, long offset) {
            assertThat(awaitsOutcome).isFalse();
            assertThat(model(partition).unstable).isFalse();
            assertThat(offset).isGreaterThanOrEqualTo(model(partition).offset());
            assertThat(safe.put(partition, model(partition).outputs)).isNull();
            counters.put(partition, model(partition).outputs);
        }

        @Override
        public void onRevoked(TopicPartition partition) {
            assertThat(awaitsOutcome).isFalse();
            assertThat(safe.remove(partition)).isNotNull();
            counters.remove(partition);
        }

        @Override
        public void onCommitted(Map<TopicPartition, Long> offsets) {
            outcome("committed");
            offsets.keySet().forEach(partition -> safe.put(partition, counters.get(partition)));
        }

        @Override
        public void onAborted() {
            outcome("aborted");
            counters.putAll(safe);
        }

        @Override
        public void onUnknown() {
            outcome("unknown");
        }

        private void outcome(String name) {
            assertThat(awaitsOutcome).as("%s follows work", name).isTrue();
            awaitsOutcome = false;
            seen.add(name);
        }
    }

    private static SuspectRecords.Cause cause() {
        return new SuspectRecords.Cause(new ArithmeticException());
    }
}
