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
 * Knows the records that wait for an unavailable system, and stops the processor if one waits longer than
 * {@code giveUpAfter}. If a later attempt of such a record fails with an ordinary exception, its waiting time does not
 * restart. The outage may well continue, because an unavailable system also causes exceptions that the processor does
 * not recognise as an outage.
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

    /**
     * A record from a retry topic or the replay topic becomes a dead letter if its original input topic and its output
     * topic are both deleted. This maps each such pair of topics to the time of its last dead letter. Further records
     * with the same pair become dead letters at once, and do not wait for the output topic to be created again.
     */
    private final Map<List<String>, Long> deletedPairs = new HashMap<>();

    private long resumedAt = Times.AT_ONCE;

    Outages(Duration giveUpAfter, RandomGenerator random) {
        this.giveUpAfter = giveUpAfter;
        this.random = random;
    }

    /**
     * Notes that a record has failed because of an outage, or a suspected one. Its first such failure starts the clock
     * for {@code giveUpAfter}. Returns why the processor must stop if the record has waited too long, or null if it may
     * keep waiting.
     */
    @Nullable
    StopReason failed(BufferedRecord record, Throwable cause, Set<String> existingTopics, long now) {
        Wait wait = waits.computeIfAbsent(record, _ -> new Wait(now));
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
     * {@return whether a retried record has waited long enough for its deleted output topic, and becomes a dead letter}
     * This applies only if its input topic is deleted too. Later records with the same two topics do not wait at all.
     * Otherwise each of them would block the retry topic, which other topics share, for up to a minute.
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
        // If a different topic is missing now, restart the clock only if the topic that was missing before exists.
        // Otherwise a record that alternates between two missing topics would wait forever.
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

    /**
     * {@return the delay before the next attempt during an outage} It doubles each time, and is partly random.
     * Otherwise records that have failed together would retry together, and overload the other system again.
     */
    Duration nextDelay(BufferedRecord record) {
        Wait wait = Objects.requireNonNull(waits.get(record));
        long longest = wait.delay;
        wait.delay = Math.min(LONGEST_RETRY, 2 * longest);
        return Duration.ofNanos(random.nextLong(longest / 2, longest));
    }

    /** Notes that a record no longer waits for the end of an outage. Returns whether it was waiting for that. */
    boolean end(BufferedRecord record) {
        return record.hasFailed() && waits.remove(record) != null;
    }

    /**
     * The lane is resumed after a pause, so each record may wait the full {@code giveUpAfter} again. An operator may
     * have paused it because of the outage, and that time must not stop the processor.
     */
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
