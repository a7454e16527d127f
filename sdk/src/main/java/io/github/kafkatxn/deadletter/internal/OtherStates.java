package io.github.kafkatxn.deadletter.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.github.kafkatxn.deadletter.DeadLettersException;
import io.github.kafkatxn.internal.failure.Causes;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.internals.Topic;

/**
 * Looks for a state that the group has begun in another topic. Once the coordinator has forgotten the transactional id,
 * nothing else tells a first call from one with the wrong state topic.
 *
 * <p>An operator who forgets the flag would replay each letter again. But another group may use the default topic, and
 * an application may rename its topic before the first replay. So only the entry {@code start} of this group counts,
 * and not the existence of a topic.
 */
final class OtherStates {
    private final LetterSettings settings;
    private final LetterClients clients;
    private final LetterTopic letters;
    private final byte[] startKey;

    OtherStates(LetterSettings settings, LetterClients clients, LetterTopic letters, LetterState.Entry start) {
        this.settings = settings;
        this.clients = clients;
        this.letters = letters;
        this.startKey = start.key().getBytes(UTF_8);
    }

    /** {@return the topic with the state of the group, if the state topic of this call does not have it} */
    Optional<String> find() {
        if (hasStart(settings.stateTopic())) {
            return Optional.empty();
        }
        return candidates().stream()
                .filter(topic -> !topic.equals(settings.stateTopic()) && Topic.isValid(topic) && hasStart(topic))
                .findFirst();
    }

    /** Stops at an open transaction, which must not delay a call for an earlier letter. */
    private Set<String> candidates() {
        String topic = settings.deadLetterTopic();
        Set<String> names = new LinkedHashSet<>();
        names.add(LetterSettings.defaultStateTopic(topic));
        clients.offsets(topic, letters.starts().size(), OffsetSpec.latest(), IsolationLevel.READ_COMMITTED)
                .forEach((partition, end) -> clients.read(
                        new TopicPartition(topic, partition),
                        Objects.requireNonNull(letters.starts().get(partition)),
                        end,
                        letter -> {
                            String named = LetterHeaders.deadLetterField(letter.headers(), LetterHeaders.STATE_TOPIC);
                            if (named != null
                                    && settings.group()
                                            .equals(LetterHeaders.deadLetterField(letter.headers(), "group"))) {
                                names.add(named);
                            }
                            return true;
                        }));
        return names;
    }

    /**
     * A principal needs no ACL for a topic that it does not use, and the open transaction of another group must not
     * block it. An entry behind such a transaction is so new that the coordinator still knows its transactional id.
     */
    private boolean hasStart(String topic) {
        try {
            return clients.describe(topic) != null
                    && !clients.read(
                            new TopicPartition(topic, 0),
                            offset(topic, OffsetSpec.earliest()),
                            offset(topic, OffsetSpec.latest()),
                            entry -> !Arrays.equals(entry.key(), startKey));
        } catch (DeadLettersException e) {
            if (Causes.of(e).anyMatch(AuthorizationException.class::isInstance)) {
                return false;
            }
            throw e;
        }
    }

    private long offset(String topic, OffsetSpec spec) {
        return Objects.requireNonNull(
                clients.offsets(topic, 1, spec, IsolationLevel.READ_COMMITTED).get(0));
    }
}
