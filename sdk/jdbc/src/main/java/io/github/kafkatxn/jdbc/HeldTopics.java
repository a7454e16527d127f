package io.github.kafkatxn.jdbc;

import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.TreeSet;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;

/**
 * The topics whose rows wait behind a rejected row, while other topics continue. A batch always takes the oldest rows
 * of a topic, so their order does not depend on this state, and the next relay does not need it.
 *
 * <p>The topics take turns to retry. Times are values of {@link System#nanoTime()}. Thread-safe.
 */
final class HeldTopics {
    private static final Duration SHORTEST_PAUSE = Duration.ofSeconds(2);

    /** The other topics wait during a retry, so the pause after it is this many times as long. */
    private static final int PAUSE_FACTOR = 5;

    private record Hold(long id, KafkaException reason) {}

    /** In the order of their next retries. */
    private final SequencedMap<String, Hold> holds = new LinkedHashMap<>();

    private @Nullable String retried;

    /** The start of the current or the next retry. */
    private long retryAt;

    /** Holds this row and the later rows of its topic. Returns false if only a retry of the row has failed. */
    synchronized boolean hold(String topic, long id, KafkaException reason, long now) {
        if (retried != null || holds.isEmpty()) {
            long spent = retried == null ? 0 : now - retryAt;
            retryAt = now + Math.max(SHORTEST_PAUSE.toNanos(), PAUSE_FACTOR * spent);
            retried = null;
        }
        Hold before = holds.putLast(topic, new Hold(id, reason));
        return before == null || before.id() != id;
    }

    /** Starts a retry if one is due. */
    synchronized void retryIfDue(long now) {
        if (retried == null && !holds.isEmpty() && now - retryAt >= 0) {
            retried = holds.sequencedKeySet().getFirst();
            retryAt = now;
        }
    }

    synchronized boolean isRetrying() {
        return retried != null;
    }

    /** Ends a retry without a result, so that an outage does not count as its duration. */
    synchronized void cancelRetry() {
        retried = null;
    }

    /** {@return for each topic that the next batch must leave out, the id from which its rows wait} */
    synchronized Map<String, Long> firstIds() {
        Map<String, Long> ids = new HashMap<>();
        holds.forEach((topic, hold) -> ids.put(topic, hold.id()));
        ids.remove(retried);
        return ids;
    }

    /** Releases the retried topic if the relay has passed its row. A person may also have deleted the row. */
    synchronized void sentUpTo(long id) {
        Hold hold = holds.get(retried);
        if (hold != null && hold.id() <= id) {
            holds.remove(retried);
            retried = null;
        }
    }

    synchronized void clear() {
        holds.clear();
        retried = null;
    }

    synchronized Optional<Throwable> failure() {
        return holds.values().stream()
                .reduce((one, other) -> one.id() < other.id() ? one : other)
                .map(oldest -> new KafkaException(
                        "Rows of the topics " + new TreeSet<>(holds.keySet()) + " wait. "
                                + oldest.reason().getMessage(),
                        oldest.reason().getCause()));
    }
}
