package io.github.kafkatxn.processor;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;

/**
 * Contains the failed records of a lane until their next attempt. A retry that is due precedes other records, but slow
 * retries must not take all the time of the workers. So other records come first for a while after an attempt during an
 * outage, and after each late attempt of a record.
 *
 * <p>The lock of the {@link TransformQueue} guards this class, except {@link #hasUrgent}. All times are in
 * {@link System#nanoTime()}.
 */
final class RetryQueue {
    /** The attempts after this number of failures are late attempts. They need a high {@code maxAttempts}. */
    private static final int FAILURES_BEFORE_LATE_ATTEMPTS = 5;

    /** Records in the order of their next attempts. */
    private static final class Line {
        final PriorityQueue<BufferedRecord> records =
                new PriorityQueue<>(Comparator.comparingLong(record -> record.retryAt));

        /** When the first record is due, or {@link Long#MAX_VALUE}. */
        volatile long next = Long.MAX_VALUE;

        /** Before this time, other records precede these. */
        volatile long urgentFrom = System.nanoTime();

        boolean isDue(long now) {
            long first = next;
            return first != Long.MAX_VALUE && now - first >= 0;
        }

        boolean isUrgent(long now) {
            return isDue(now) && now - urgentFrom >= 0;
        }

        void updateNext() {
            BufferedRecord first = records.peek();
            next = first == null ? Long.MAX_VALUE : first.retryAt;
        }
    }

    private final int workers;
    private final Line early = new Line();

    /** Separate, so that slow late attempts do not delay the first retries of other records. */
    private final Line late = new Line();

    RetryQueue(int workers) {
        this.workers = workers;
    }

    /** Adds a record whose attempt has ended now. */
    void add(BufferedRecord record, long now, boolean outage) {
        long timePerWorker = (now - record.startedAt) / workers;
        Line line = early;
        if (outage) {
            early.urgentFrom = now + timePerWorker;
        } else if (record.failedAttempts >= FAILURES_BEFORE_LATE_ATTEMPTS) {
            line = late;
            // Space these retries apart, so that they use at most half of the workers' time.
            late.urgentFrom = Math.max(now, late.urgentFrom) + timePerWorker;
        }
        line.records.add(record);
        line.updateNext();
    }

    /** {@return whether a retry precedes other records now} */
    boolean hasUrgent(long now) {
        return early.isUrgent(now) || late.isUrgent(now);
    }

    /** {@return whether a worker without other records can retry one now} */
    boolean hasDue(long now) {
        return early.isDue(now) || late.isDue(now);
    }

    /** Removes the most urgent record. Call it only if a record is due. */
    BufferedRecord remove(long now) {
        boolean takeEarly = early.isUrgent(now) || (early.isDue(now) && !late.isUrgent(now));
        Line line = takeEarly ? early : late;
        BufferedRecord first = line.records.remove();
        line.updateNext();
        return first;
    }

    /** Removes a record of a partition that the lane is giving up, even if it is not due. */
    Optional<BufferedRecord> removeLeaving() {
        for (Line line : List.of(early, late)) {
            Optional<BufferedRecord> leaving =
                    line.records.stream().filter(record -> record.queue.leaving).findAny();
            if (leaving.isPresent()) {
                line.records.remove(leaving.get());
                line.updateNext();
                return leaving;
            }
        }
        return Optional.empty();
    }

    /** {@return when the next record is due} Call it only if this queue has records. */
    long next() {
        return Math.min(early.next, late.next);
    }

    int size() {
        return early.records.size() + late.records.size();
    }
}
