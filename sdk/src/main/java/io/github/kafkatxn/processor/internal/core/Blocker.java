package io.github.kafkatxn.processor.internal.core;

import io.github.kafkatxn.processor.WaitReason;
import java.time.Duration;
import java.util.Optional;

/**
 * The oldest record of a partition, and why it is not committed.
 *
 * @param since when it became the oldest record
 * @param failure describes its last failed attempt; empty if there is none
 */
public record Blocker(BufferedRecord record, WaitReason reason, long since, String failure) {
    /**
     * A record that is only slow, or waits for its commit, appears in the status only after this long. Shorter waits
     * are normal.
     */
    private static final long NORMAL_WAIT = Duration.ofSeconds(1).toNanos();

    static Optional<Blocker> of(
            PartitionQueue queue,
            Outages outages,
            DeadLetterGuard guard,
            Scheduler scheduler,
            boolean paused,
            long now) {
        BufferedRecord record = queue.oldest();
        if (record == null || queue.state.denial != null) {
            return Optional.empty();
        }
        WaitReason reason;
        if (record.hasOutputs()) {
            reason = WaitReason.COMMIT;
        } else if (paused && !record.is(RecordState.RUNNING)) {
            reason = WaitReason.PAUSED;
        } else if (guard.suspends(record)) {
            reason = WaitReason.TOO_MANY_DEAD_LETTERS;
        } else if (outages.since(record).isPresent()) {
            reason = WaitReason.OUTAGE;
        } else if (record.history().failedAttempts() > 0) {
            reason = WaitReason.RETRY;
        } else if (record.dueAt() > now) {
            reason = WaitReason.NOT_DUE;
        } else {
            reason = record.is(RecordState.RUNNING) ? WaitReason.SLOW_TRANSFORM : WaitReason.OTHER_RECORDS;
        }
        long since = Math.max(queue.oldestSince, reason == WaitReason.NOT_DUE ? Times.AT_ONCE : record.dueAt());
        boolean usual = reason == WaitReason.COMMIT
                || reason == WaitReason.SLOW_TRANSFORM
                || reason == WaitReason.OTHER_RECORDS;
        WaitReason throttled = usual && !paused && queue.backlog.front() != null ? scheduler.throttles(now) : null;
        if (throttled != null && (reason == WaitReason.OTHER_RECORDS || now - since <= NORMAL_WAIT)) {
            // Report the rate limit, or the wait that another system has asked for. The partition may still advance,
            // but more slowly than it could.
            return Optional.of(new Blocker(record, throttled, since, queue.failureOfOldest));
        }
        return usual && now - since <= NORMAL_WAIT
                ? Optional.empty()
                : Optional.of(new Blocker(record, reason, since, queue.failureOfOldest));
    }
}
