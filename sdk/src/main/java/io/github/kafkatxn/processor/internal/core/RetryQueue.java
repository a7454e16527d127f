package io.github.kafkatxn.processor.internal.core;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * Contains the failed records of a lane until their next attempt. A retry that is due normally runs before other
 * records, but slow retries must not take all the time of the workers. So after two kinds of attempt, other records
 * come first for a while: an attempt that has met an outage, and an attempt of a record that has failed five times or
 * more.
 */
final class RetryQueue {
    /**
     * After this many failures, the attempts of a record are <i>late</i>, and get only half of the workers' time while
     * other records wait. This happens only with a high {@code maxAttempts}.
     */
    private static final int FAILURES_BEFORE_LATE_ATTEMPTS = 5;

    private record Delayed(BufferedRecord record, long dueAt) {}

    private static final class Line {
        final PriorityQueue<Delayed> records = new PriorityQueue<>(Comparator.comparingLong(Delayed::dueAt));

        /**
         * Before this time, a retry from {@link #records} runs only if no other record is ready, even if the retry is
         * due. This keeps slow retries from taking all the time of the workers.
         */
        long urgentFrom = Times.AT_ONCE;

        long dueAt() {
            return records.isEmpty() ? Times.NEVER : records.element().dueAt();
        }

        boolean isReady(long now, boolean onlyUrgent) {
            return dueAt() <= now && (!onlyUrgent || urgentFrom <= now);
        }
    }

    private final int workers;
    private final Line early = new Line();

    /**
     * The records that have failed many times. They have their own line, so that their slow attempts do not delay the
     * first retries of other records.
     */
    private final Line late = new Line();

    RetryQueue(int workers) {
        this.workers = workers;
    }

    /** Schedules the next attempt of the first record of a task that has just failed. */
    void add(Task task, Duration delay, boolean outage, long now) {
        long timePerWorker = (now - task.startedAt) / workers;
        Line line = early;
        if (outage) {
            early.urgentFrom = now + timePerWorker;
        } else if (task.first.history().failedAttempts() >= FAILURES_BEFORE_LATE_ATTEMPTS) {
            line = late;
            // This record has failed many times. Let other records come first for as long as its attempt took, divided
            // by the number of workers. Then the records with many failures use at most half of the workers' time while
            // other records wait.
            late.urgentFrom = Math.max(now, late.urgentFrom) + timePerWorker;
        }
        line.records.add(new Delayed(task.first, now + delay.toNanos()));
    }

    /**
     * Removes and returns a record whose retry is due, or null. With {@code onlyUrgent}, it skips the retries that
     * currently have a lower priority than other waiting records.
     */
    @Nullable
    BufferedRecord poll(long now, boolean onlyUrgent) {
        Line line = early.isReady(now, onlyUrgent) ? early : late;
        return line.isReady(now, onlyUrgent) ? line.records.remove().record() : null;
    }

    void remove(BufferedRecord record) {
        for (Line line : List.of(early, late)) {
            line.records.removeIf(each -> each.record() == record);
        }
    }

    void retainOwned() {
        for (Line line : List.of(early, late)) {
            line.records.removeIf(each -> each.record().queue.ownership != Ownership.OWNED);
        }
    }

    long dueAt() {
        return Math.min(early.dueAt(), late.dueAt());
    }

    int size() {
        return early.records.size() + late.records.size();
    }
}
