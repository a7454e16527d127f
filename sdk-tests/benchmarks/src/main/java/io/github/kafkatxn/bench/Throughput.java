package io.github.kafkatxn.bench;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Measures how many records per second a copy commits if its input is already complete, from one commit to another. */
final class Throughput {
    /** Slow candidates need no more time than quick ones. In so short a time, a slow start would weigh too much. */
    private static final Duration SKIPPED = Duration.ofSeconds(1);

    /** The first commit after this time is the last one, unless the input ends before. */
    private static final Duration LONGEST = Duration.ofSeconds(2);

    private static final long TIMEOUT = TimeUnit.MINUTES.toNanos(1);

    private final Broker broker;
    private final String group;

    private Throughput(Broker broker) {
        this.broker = broker;
        this.group = broker.newName("group");
    }

    private record Commit(long records, long nanoTime) {}

    /**
     * Measures a copy by its committed offsets.
     *
     * @param input a topic that {@link Broker#newInput} has created
     * @return records per second
     */
    @SuppressWarnings("try") // The copy only has to run.
    static long of(Broker broker, Copy copy, String input) throws Exception {
        Throughput throughput = new Throughput(broker);
        String output = broker.newTopic("output");
        try (Copy.Running running = copy.start(broker.bootstrapServers(), throughput.group, input, output)) {
            return throughput.measure(broker.endOffsets(input));
        } finally {
            broker.deleteTopic(output);
        }
    }

    /**
     * {@return the records per second from the start of a copy to its last commit} A short input is enough for that.
     */
    @SuppressWarnings("try") // The copy only has to run.
    static long ofWholeInput(Broker broker, Copy copy, String input, String output) throws Exception {
        Throughput throughput = new Throughput(broker);
        long records = broker.endOffsets(input);
        long start = System.nanoTime();
        try (Copy.Running running = copy.start(broker.bootstrapServers(), throughput.group, input, output)) {
            return Math.round(records * 1e9 / (throughput.nextCommit(records - 1).nanoTime - start));
        }
    }

    private long measure(long records) throws Exception {
        nextCommit(0);
        Thread.sleep(SKIPPED);
        Commit first = nextCommit(Math.min(records - 1, broker.committedOffsets(group)));
        long longest = LONGEST.toNanos();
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
            long committed = broker.committedOffsets(group);
            last = committed < records ? nextCommit(committed) : new Commit(committed, System.nanoTime());
        }
        return Math.round((last.records - first.records) * 1e9 / (last.nanoTime - first.nanoTime));
    }

    private Commit nextCommit(long previous) throws Exception {
        long start = System.nanoTime();
        while (System.nanoTime() - start < TIMEOUT) {
            long committed = broker.committedOffsets(group);
            if (committed > previous) {
                return new Commit(committed, System.nanoTime());
            }
            Thread.sleep(5);
        }
        throw new IllegalStateException("The copy has committed nothing for a minute, after " + previous + " records");
    }
}
