package io.github.kafkatxn.processor.internal.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.github.kafkatxn.internal.group.FirstStart;
import io.github.kafkatxn.processor.internal.core.Packing;
import io.github.kafkatxn.processor.internal.core.Result;
import io.github.kafkatxn.processor.internal.core.failure.Fate;
import io.github.kafkatxn.processor.internal.core.failure.RetryOrigin;
import io.github.kafkatxn.processor.internal.simulation.ModelTransaction.Written;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/** Keeps the input, knows which records are committed, and checks each commit. */
final class ModelBroker {
    private static final byte[][] VALUES = {new byte[10], new byte[20_000]};

    enum Nature {
        GOOD,
        FAILS_ITS_TRANSFORM,
        NEEDS_AN_UNAVAILABLE_SYSTEM,
        HAS_AN_INVALID_OUTPUT
    }

    /** An input record, and the behaviour of the transform for it. */
    static final class Entry {
        Log log;

        /** Unlike an offset, it is never used again. */
        long number;

        ConsumerRecord<byte[], byte[]> input;

        /** In a retry or replay topic: the record of the input topic. */
        ConsumerRecord<byte[], byte[]> original;

        /** In a retry topic: the exception for which its move has blamed it. */
        String ownFailure;

        /** The retry topics that cannot hold it. */
        List<String> tooLargeFor = List.of();

        Nature nature;
        int outputs;
        int outputBytes;
        boolean done;

        /** It holds its partition until an operator asks for its dead letter. */
        boolean isMisplaced;

        /** In a retry topic: when the record is due. */
        long dueAt;

        /** An operator, or a failure of all records, has made a dead letter of it. */
        boolean mayBeDead;

        /** The first packing with which the topic accepts its dead letter. */
        Packing letterFits = Packing.ORDINARY;

        /** In a share group: a member holds its lock. */
        boolean acquired;

        /** The result that the database has stored. */
        Result stored;

        /**
         * An output names its input by its partition, which is the index of the log, and its timestamp, which is its
         * number, and its own index by its topic.
         */
        List<ProducerRecord<byte[], byte[]>> outputs() {
            return List.of(output("a"), output("b"), output("c")).subList(0, outputs);
        }

        /** {@return the contents of its headers; null in an input topic} */
        RetryOrigin origin() {
            return original == null
                    ? null
                    : new RetryOrigin(
                            original,
                            dueAt,
                            null,
                            ownFailure,
                            log.partition.topic().equals(World.REPLAYS));
        }

        ProducerRecord<byte[], byte[]> deadLetter() {
            return output(World.DEAD_LETTERS);
        }

        /** The key stands for the header with the blame. */
        ProducerRecord<byte[], byte[]> move(Fate.Retry move) {
            byte[] blame = move.ownFailure() ? move.cause().getClass().getName().getBytes(UTF_8) : null;
            return new ProducerRecord<>(move.topic(), log.index, number, blame, null, List.of());
        }

        private ProducerRecord<byte[], byte[]> output(String topic) {
            return new ProducerRecord<>(topic, log.index, number, null, null, List.of());
        }

        @Override
        public String toString() {
            return log.partition + " offset " + input.offset();
        }
    }

    /**
     * A partition of the input, of a retry topic or of the replay topic. Offsets without an entry are transaction
     * markers.
     */
    static final class Log {
        final TreeMap<Long, Entry> entries = new TreeMap<>();
        TopicPartition partition;
        int index;
        long end;

        /** The offset of the last commit. The group has it only after the marker. */
        long committed = -1;

        /** The offset of the first record that is not committed. */
        long processed;

        /** Whether the log was truncated since the last commit. A consumer sees that from the leader epoch. */
        boolean isTruncated;

        int truncations;
        long lastOutput = -1;

        /** The metadata of the committed offset. */
        String metadata = "";

        long committedAt;

        /** Only the mark of the first start may differ. */
        boolean isRepeatedBy(OffsetAndMetadata offset) {
            String mark = " ?kafkatxn.first-start.*";
            return offset.offset() == committed
                    && offset.metadata().replaceAll(mark, "").equals(metadata.replaceAll(mark, ""));
        }

        boolean isInput() {
            return partition.topic().equals(World.INPUT);
        }
    }

    final List<Log> logs = new ArrayList<>();
    final int firstPartitions;
    long committedRecords;
    int partitionsAtFirstCommit = Integer.MAX_VALUE;
    private final World world;
    private final int keys;
    private final int badPercent;
    private final int largeInputPercent;
    private final int largeOutputPercent;
    private final List<Entry> letters = new ArrayList<>();
    private final List<Entry> byNumber = new ArrayList<>();
    private long nextPlace;
    private int undone;

    ModelBroker(World world) {
        this.world = world;
        this.keys = world.oneOf(1, 3, 20);
        this.badPercent = world.oneOf(0, 1, 5);
        this.largeInputPercent = world.oneOf(0, 5, 90);
        this.largeOutputPercent = world.oneOf(0, 10, 90);
        for (int i = world.oneOf(1, 2, 4); i > 0; i--) {
            addPartition();
        }
        this.firstPartitions = logs.size();
        for (String topic : world.retryTopics.keySet()) {
            for (int i = world.oneOf(1, 2); i > 0; i--) {
                addPartition(topic);
            }
        }
        if (world.hasReplayTopic) {
            addPartition(World.REPLAYS);
        }
    }

    void addPartition() {
        addPartition(World.INPUT);
    }

    void addPartition(String topic) {
        Log log = new Log();
        log.partition = new TopicPartition(topic, logsOf(topic).size());
        log.index = logs.size();
        logs.add(log);
    }

    List<Log> logsOf(String topic) {
        return logs.stream().filter(log -> log.partition.topic().equals(topic)).toList();
    }

    FirstStart firstStart() {
        Map<Integer, OffsetAndMetadata> committed = new LinkedHashMap<>();
        logsOf(World.INPUT).stream()
                .filter(log -> log.committed >= 0)
                .forEach(log ->
                        committed.put(log.partition.partition(), new OffsetAndMetadata(log.committed, log.metadata)));
        return FirstStart.of(committed, logsOf(World.INPUT).size());
    }

    /** The first commit of the group ends the time in which partitions count for its first start. */
    private void setOffset(Log log, long offset, String metadata) {
        if (log.isInput() && logsOf(World.INPUT).stream().allMatch(each -> each.committed < 0)) {
            partitionsAtFirstCommit = logsOf(World.INPUT).size();
        }
        log.committed = offset;
        log.processed = offset;
        log.isTruncated = false;
        log.metadata = metadata;
    }

    void produce(int atMost) {
        Log log = world.oneOf(logsOf(World.INPUT));
        for (int i = Math.min(atMost, world.oneOf(0, 1, 5, 40)); i > 0 && undone < 200; i--) {
            // With a database, the worker checks the outputs before it stores them.
            boolean invalid = world.shape.transform() != World.Transform.DATABASE && world.chance(badPercent);
            Entry entry = append(
                    log,
                    world.chance(10) ? null : new byte[] {(byte) world.random.nextInt(keys)},
                    VALUES[world.chance(largeInputPercent) ? 1 : 0],
                    invalid
                            ? Nature.HAS_AN_INVALID_OUTPUT
                            : world.chance(badPercent) ? Nature.FAILS_ITS_TRANSFORM : Nature.GOOD);
            entry.isMisplaced = !world.shape.shareGroup() && badPercent > 1 && world.random.nextInt(200) == 0;
            entry.outputs = invalid ? 1 : world.oneOf(0, 1, 1, 3);
            entry.outputBytes = world.chance(largeOutputPercent) ? 50_000 : 100;
            entry.letterFits = world.chance(20) ? world.oneOf(List.of(Packing.values())) : Packing.ORDINARY;
            entry.tooLargeFor = world.retryTopics.keySet().stream()
                    .filter(topic -> world.chance(10))
                    .toList();
        }
        log.end += world.oneOf(0, 1);
    }

    /** Adds a record with one small output. */
    Entry append(Log log, byte[] key, byte[] value, Nature nature) {
        Entry entry = new Entry();
        entry.log = log;
        entry.number = byNumber.size();
        byNumber.add(entry);
        entry.input = new ConsumerRecord<>(log.partition.topic(), log.partition.partition(), log.end, key, value);
        entry.nature = nature;
        entry.outputs = 1;
        entry.outputBytes = 100;
        log.entries.put(log.end++, entry);
        undone++;
        return entry;
    }

    /** An operator replays the oldest dead letter. */
    void replay() {
        if (world.hasReplayTopic && !letters.isEmpty()) {
            world.note("replayed", copy(letters.remove(0), World.REPLAYS));
        }
    }

    private Entry copy(Entry from, String topic) {
        Entry entry = append(world.oneOf(logsOf(topic)), from.input.key(), from.input.value(), from.nature);
        entry.original = Objects.requireNonNullElse(from.original, from.input);
        entry.outputs = from.outputs;
        entry.outputBytes = from.outputBytes;
        entry.letterFits = from.letterFits;
        entry.tooLargeFor = from.tooLargeFor;
        entry.dueAt =
                world.now + world.retryTopics.getOrDefault(topic, Duration.ZERO).toNanos();
        return entry;
    }

    private void moved(Entry from, ProducerRecord<byte[], byte[]> move) {
        List<String> steps = List.copyOf(world.retryTopics.keySet());
        List<String> ahead = steps.subList(steps.indexOf(from.log.partition.topic()) + 1, steps.size());
        Promise.NEXT_PLACE.check(
                ahead.stream()
                        .filter(topic -> !from.tooLargeFor.contains(topic))
                        .limit(1)
                        .toList()
                        .contains(move.topic()),
                "moved to " + move.topic(),
                from);
        copy(from, move.topic()).ownFailure = move.key() == null ? null : new String(move.key(), UTF_8);
    }

    Entry inputOf(ProducerRecord<byte[], byte[]> output) {
        return byNumber.get(output.timestamp().intValue());
    }

    void write(ModelTransaction txn, ProducerRecord<byte[], byte[]> output) {
        txn.written.add(new Written(output, nextPlace++));
    }

    /** Removes the end of a log whose records are all committed. A producer may send as many records again. */
    void truncate(Log log, long end) {
        world.note("truncated to " + end, log.partition);
        long oldEnd = log.end;
        log.entries.tailMap(end).clear();
        log.end = end;
        log.processed = end;
        log.isTruncated = true;
        log.truncations++;
        if (world.chance(70)) {
            while (log.end < oldEnd) {
                append(log, null, VALUES[0], Nature.GOOD);
            }
        }
    }

    void commit(ModelTransaction txn) {
        Map<Entry, List<ProducerRecord<byte[], byte[]>>> outputs = new LinkedHashMap<>();
        txn.written.forEach(each -> outputs.computeIfAbsent(inputOf(each.output()), entry -> new ArrayList<>())
                .add(each.output()));
        List<Entry> inputs = new ArrayList<>(txn.acknowledged);
        txn.offsets.forEach((log, committed) -> {
            long offset = committed.offset();
            log.committedAt = world.now;
            // A lane needs no proof of a commit without records, so it can commit an earlier offset after that one.
            long from = Math.min(offset, log.processed);
            boolean repeatsRecords = !log.entries.subMap(from, log.processed).isEmpty();
            Promise.SAFE_OFFSETS.check(!repeatsRecords, "the committed offset falls below a record", log.partition);
            if (log.isTruncated && log.isRepeatedBy(committed)) {
                // The lane has not noticed the truncation yet.
                return;
            }
            Promise.SAFE_OFFSETS.check(offset >= 0 && offset <= log.end, "the offset is out of range", offset);
            inputs.addAll(log.entries.subMap(from, offset).values());
            setOffset(log, offset, committed.metadata());
            checkOrder(txn, log);
        });
        for (Entry entry : inputs) {
            List<ProducerRecord<byte[], byte[]>> actual = Objects.requireNonNullElse(outputs.remove(entry), List.of());
            boolean moves = actual.size() == 1
                    && world.retryTopics.containsKey(actual.get(0).topic());
            boolean dead = actual.equals(List.of(entry.deadLetter()));
            Promise.FAIR_DEAD_LETTERS.check(
                    !dead || entry.nature != Nature.GOOD || entry.mayBeDead, "a good record is a dead letter", entry);
            Promise.COMPLETE_OUTPUTS.check(
                    dead || moves || (entry.nature == Nature.GOOD && actual.equals(entry.outputs())),
                    "committed with other outputs than its own",
                    entry);
            finish(entry);
            committedRecords++;
            if (moves) {
                moved(entry, actual.get(0));
            } else if (dead) {
                letters.add(entry);
            }
        }
        Promise.COMPLETE_OUTPUTS.check(
                outputs.isEmpty(), "outputs are committed without their input", outputs.keySet());
    }

    void finish(Entry entry) {
        Promise.COMPLETE_OUTPUTS.check(!entry.done, "committed twice", entry);
        entry.done = true;
        undone--;
    }

    private void checkOrder(ModelTransaction txn, Log log) {
        long lastInput = -1;
        for (Written each : txn.written) {
            if (each.output().partition() == log.index) {
                Promise.ORDER_OF_OUTPUTS.check(
                        each.place() > log.lastOutput && each.output().timestamp() >= lastInput,
                        "an output is out of order",
                        inputOf(each.output()));
                log.lastOutput = each.place();
                lastInput = each.output().timestamp();
            }
        }
    }

    boolean hasNoLag() {
        return undone == 0
                && (world.shape.shareGroup()
                        || logs.stream().allMatch(log -> log.committed == log.end && !log.isTruncated));
    }
}
