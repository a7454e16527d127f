package io.github.kafkatxn.processor.internal.core;

import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.StopReason.Kind;
import io.github.kafkatxn.processor.internal.core.failure.StopReasons;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Knows the records that wait for the end of an outage, and limits their wait. Other failures of such a record do not
 * end its wait, because an unavailable system also causes exceptions that the processor does not recognise.
 */
final class Outages {
    private static final long FIRST_RETRY = Duration.ofMillis(50).toNanos();
    private static final long LONGEST_RETRY = Duration.ofSeconds(2).toNanos();

    private static final class Wait {
        final long since;
        long delay = FIRST_RETRY;

        @Nullable
        String missingTopic;

        long missingSince;

        Wait(long since) {
            this.since = since;
        }
    }

    private final Duration giveUpAfter;
    private final RandomGenerator random;
    private final Map<BufferedRecord, Wait> waits = new HashMap<>();

    /** The pairs of a deleted input topic and a deleted output topic, with the time of their last dead letter. */
    private final Map<List<String>, Long> deletedPairs = new HashMap<>();

    private long resumedAt = Times.AT_ONCE;

    Outages(Duration giveUpAfter, RandomGenerator random) {
        this.giveUpAfter = giveUpAfter;
        this.random = random;
    }

    /** Begins or continues the wait of a record. Returns why the processor must stop, or null. */
    @Nullable
    StopReason failed(BufferedRecord record, Throwable cause, Set<String> existingTopics, long now) {
        Wait wait = waits.computeIfAbsent(record, absent -> new Wait(now));
        if (cause instanceof MissingTopicException missing
                && hasWaitedFor(missing, record, wait, existingTopics, now)) {
            return StopReasons.of(Kind.CONFIGURATION, cause.getMessage() + ". Input: " + record + ".");
        }
        if (!givesUp(record, wait, now)) {
            return null;
        }
        return StopReasons.of(
                Kind.GAVE_UP,
                record + " has waited for the end of an outage for longer than giveUpAfter=" + giveUpAfter + ": "
                        + StopReasons.withoutPeriod(cause)
                        + ". Repair the other system, then start the processor again",
                cause);
    }

    /**
     * {@return whether a record whose input and output topics are deleted has waited long enough} The next records of
     * these topics do not wait again, because each of them would block the retries of all other topics.
     */
    boolean abandons(BufferedRecord record, MissingTopicException missing, Set<String> existingTopics, long now) {
        if (!missing.lacksInput) {
            return false;
        }
        deletedPairs.values().removeIf(at -> isTooLate(Duration.ofNanos(now - at)));
        List<String> pair = List.of(record.original().topic(), missing.topic);
        Wait wait = waits.get(record);
        boolean abandons = deletedPairs.containsKey(pair)
                || (wait != null && hasWaitedFor(missing, record, wait, existingTopics, now));
        if (abandons) {
            deletedPairs.put(pair, now);
        }
        return abandons;
    }

    private boolean hasWaitedFor(
            MissingTopicException missing, BufferedRecord record, Wait wait, Set<String> existingTopics, long now) {
        // A record that alternates between two missing topics must not wait forever.
        String earlier = wait.missingTopic;
        if (earlier == null || (!earlier.equals(missing.topic) && existingTopics.contains(earlier))) {
            wait.missingTopic = missing.topic;
            wait.missingSince = now;
        }
        return givesUp(record, wait, now) || isTooLate(waited(record, wait.missingSince, now));
    }

    private boolean givesUp(BufferedRecord record, Wait wait, long now) {
        return waited(record, wait.since, now).compareTo(giveUpAfter) > 0;
    }

    private boolean isTooLate(Duration waited) {
        return MissingTopicException.isTooLate(waited, giveUpAfter);
    }

    /** Without jitter, parallel records would return together, and exceed a concurrency limit again. */
    Duration nextDelay(BufferedRecord record) {
        Wait wait = Objects.requireNonNull(waits.get(record));
        long longest = wait.delay;
        wait.delay = Math.min(LONGEST_RETRY, 2 * longest);
        return Duration.ofNanos(random.nextLong(longest / 2, longest));
    }

    /** Ends the wait of a record. Returns whether it had one. */
    boolean end(BufferedRecord record) {
        return record.hasFailed() && waits.remove(record) != null;
    }

    /** An operator may have paused the lane because of the outage, so the limits begin again. */
    void resumed(long now) {
        resumedAt = now;
    }

    void retainOwned() {
        waits.keySet().removeIf(record -> record.queue.ownership != Ownership.OWNED);
    }

    OptionalLong since(BufferedRecord record) {
        Wait wait = waits.get(record);
        return wait == null ? OptionalLong.empty() : OptionalLong.of(wait.since);
    }

    boolean isEmpty() {
        return waits.isEmpty();
    }

    private Duration waited(BufferedRecord record, long since, long now) {
        return Duration.ofNanos(now - Math.max(since, Math.max(resumedAt, record.queue.state.resumedAt)));
    }
}
