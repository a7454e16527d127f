package io.github.kafkatxn.bench;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Measures how many records per second a copy commits if its input is already complete, from one commit to another. */
final class Throughput {
    private static final Window WITH_START = new Window(Duration.ZERO, Duration.ofSeconds(10));
    private static final long TIMEOUT = TimeUnit.MINUTES.toNanos(1);

    /** The brokers store the start offset of a share group late, so it never shows the last acknowledgements. */
    private static final long UNSEEN_BY_START_OFFSETS = 20_000;

    private final Progress progress;
    private final long unseen;
    private final Window window;

    private Throughput(Progress progress) {
        this(progress, 0, WITH_START);
    }

    /** The measurement leaves out the last {@code unseen} records. */
    private Throughput(Progress progress, long unseen, Window window) {
        this.progress = progress;
        this.unseen = unseen;
        this.window = window;
    }

    /** Returns the number of records that a copy has committed so far. */
    private interface Progress {
        long committed() throws Exception;
    }

    /**
     * The commits between which a measurement lasts.
     *
     * @param skipped the time from the first commit of the copy to the beginning
     * @param longest the first commit after this time is the last one, unless the input ends before
     */
    record Window(Duration skipped, Duration longest) {}

    private record Commit(long records, long nanoTime) {}

    /**
     * Measures a copy that is a consumer group, by its committed offsets.
     *
     * @param input a topic that {@link Broker#newInput} has created
     * @return records per second
     */
    static long ofConsumerGroup(Broker broker, Copy copy, String input) throws Exception {
        return ofConsumerGroup(broker, Shape.SIMPLE, copy, input, WITH_START);
    }

    /** The same for another shape and time. */
    static long ofConsumerGroup(Broker broker, Shape shape, Copy copy, String input, Window window) throws Exception {
        String group = broker.newName("group");
        String output = broker.newTopic("output", shape.outputPartitions());
        return new Throughput(() -> broker.committedOffsets(group), 0, window)
                .run(broker, shape, copy, group, input, output);
    }

    /** Measures a copy that is a share group, by the end offsets of its output. A share group commits no offsets. */
    static long ofShareGroup(Broker broker, Copy copy, String input) throws Exception {
        String output = broker.newTopic("output");
        return new Throughput(() -> broker.endOffsets(output))
                .run(broker, Shape.SIMPLE, copy, broker.newShareGroup(), input, output);
    }

    /**
     * Measures a share group by its start offsets, because the markers of many small transactions would count as
     * outputs.
     */
    static long ofManyMembers(Broker broker, Copy copy, String input) throws Exception {
        String group = broker.newShareGroup();
        return new Throughput(() -> broker.startOffsets(group), UNSEEN_BY_START_OFFSETS, WITH_START)
                .run(broker, Shape.SIMPLE, copy, group, input, broker.newTopic("output"));
    }

    @SuppressWarnings("try") // The copy only has to run.
    private long run(Broker broker, Shape shape, Copy copy, String group, String input, String output)
            throws Exception {
        try (Copy.Running running = copy.start(broker.bootstrapServers(shape), group, input, output)) {
            return measure(broker.endOffsets(input) - unseen);
        } finally {
            broker.deleteTopic(output);
        }
    }

    private long measure(long records) throws Exception {
        Commit first = nextCommit(0);
        if (!window.skipped.isZero()) {
            Thread.sleep(window.skipped.toMillis());
            first = nextCommit(Math.min(records - 1, progress.committed()));
        }
        long longest = window.longest.toNanos();
        if (first.records >= records) {
            throw new IllegalStateException(
                    "The copy has committed all " + records + " records too soon. This machine needs a larger input");
        }
        Commit last = nextCommit(first.records);
        while (last.records < records && last.nanoTime - first.nanoTime < longest) {
            // Each question costs the broker some CPU. Only the time of the last commit must be exact.
            long elapsed = last.nanoTime - first.nanoTime;
            double untilEnd = (double) elapsed * (records - last.records) / (last.records - first.records);
            TimeUnit.NANOSECONDS.sleep(Math.min(elapsed, Math.min(longest - elapsed, (long) untilEnd / 4)));
            long committed = progress.committed();
            last = committed < records ? nextCommit(committed) : new Commit(committed, System.nanoTime());
        }
        return Math.round((last.records - first.records) * 1e9 / (last.nanoTime - first.nanoTime));
    }

    private Commit nextCommit(long previous) throws Exception {
        long start = System.nanoTime();
        while (System.nanoTime() - start < TIMEOUT) {
            long committed = progress.committed();
            if (committed > previous) {
                return new Commit(committed, System.nanoTime());
            }
            Thread.sleep(5);
        }
        throw new IllegalStateException("The copy has committed nothing for a minute, after " + previous + " records");
    }
}
