package io.github.kafkatxn.loop;

import io.github.kafkatxn.internal.admin.Answer;
import io.github.kafkatxn.internal.admin.Answers;
import io.github.kafkatxn.internal.admin.ClusterAdmin;
import io.github.kafkatxn.internal.wire.Deadline;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.RecreatedTopicException;
import io.github.kafkatxn.result.TxnException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.jspecify.annotations.Nullable;

/**
 * The ids of the input topics. A consumer does not say from which topic id it has read. So the loop fetches the ids
 * before it creates a consumer. An id can then be too old, which fails a transaction, but it is never too new, which
 * would commit offsets of a deleted topic.
 */
final class InputTopicIds {
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(5);

    private final ClusterAdmin admin;
    private final List<String> topics;
    private final Map<String, Uuid> ids = new HashMap<>();
    private final Set<String> recreated = new HashSet<>();

    private Deadline nextCheck = Deadline.in(CHECK_INTERVAL);
    private @Nullable Answer<Answers<String, TopicDescription>> check;

    InputTopicIds(ClusterAdmin admin, List<String> topics) {
        this.admin = admin;
        this.topics = topics;
    }

    List<String> topics() {
        return topics;
    }

    Map<String, Uuid> ids() {
        return ids;
    }

    /** {@return whether this loop has seen an older topic with this name} */
    boolean wasRecreated(String topic) {
        return recreated.contains(topic);
    }

    /** Fetches the ids for a new consumer. Returns the topics whose id has changed. Throws if a topic is missing. */
    Set<String> refresh() {
        Map<String, Uuid> now = idsOf(describe(topics));
        Set<String> changed = new HashSet<>();
        now.forEach((topic, id) -> {
            if (isNew(topic, id)) {
                ids.put(topic, id);
                changed.add(topic);
            }
            ids.putIfAbsent(topic, id);
        });
        recreated.addAll(changed);
        check = null;
        return changed;
    }

    /** Throws if one of these topics is missing or recreated. Waits for the brokers. */
    void requireUnchanged(Collection<String> some) {
        requireUnchanged(describe(some));
    }

    /**
     * Like {@link #requireUnchanged(Collection)}, but asks only now and then, and does not wait. Without this check, a
     * consumer could wait at its old position until the new topic has grown that far.
     */
    void checkInBackground() {
        Answer<Answers<String, TopicDescription>> asked = check;
        if (asked == null && nextCheck.hasPassed()) {
            check = describe(topics).settled();
        } else if (asked != null && asked.future().isDone()) {
            check = null;
            nextCheck = Deadline.in(CHECK_INTERVAL);
            requireUnchanged(asked.future().join());
        }
    }

    private void requireUnchanged(Answers<String, TopicDescription> described) {
        idsOf(described).forEach((topic, id) -> {
            if (isNew(topic, id)) {
                throw new TxnException(LoopErrors.abortable(
                        Action.ABORT_AND_RESET_POSITIONS,
                        new RecreatedTopicException(topic, ids.getOrDefault(topic, Uuid.ZERO_UUID), id)));
            }
        });
    }

    /** A cluster without topic ids reports zero. The old id of a stale broker only costs another new consumer. */
    private boolean isNew(String topic, Uuid id) {
        Uuid known = ids.getOrDefault(topic, Uuid.ZERO_UUID);
        return !known.equals(Uuid.ZERO_UUID) && !id.equals(Uuid.ZERO_UUID) && !id.equals(known);
    }

    private Answers<String, TopicDescription> describe(Collection<String> some) {
        return admin.topics().describe(some, Deadline.in(CALL_TIMEOUT));
    }

    private static Map<String, Uuid> idsOf(Answers<String, TopicDescription> described) {
        Map<String, Uuid> found = new HashMap<>();
        described.forEach((topic, answer) -> found.put(
                topic,
                answer.unless(Answer.Kind.MISSING)
                        .orElseThrow(() -> new UnknownTopicOrPartitionException(
                                "the input topic " + topic + " does not exist. Create it, or correct the name"))
                        .topicId()));
        return found;
    }
}
