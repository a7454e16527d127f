package io.github.kafkatxn.processor.internal.shell;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.github.kafkatxn.deadletter.internal.LetterHeaders;
import io.github.kafkatxn.deadletter.internal.LetterState;
import io.github.kafkatxn.processor.internal.rules.RetryOwnership;
import io.github.kafkatxn.processor.internal.settings.Settings;
import java.util.Objects;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

/**
 * A dead letter, a retry, a replay or the state of dead letters. The settings name only the processor's own topics for
 * these, so in the topics of a pattern only the record shows what it is.
 *
 * @param group the group that has written it; empty if spring-kafka has not named it
 * @param topic its original topic; null for the state of letters
 * @param ofSpring whether spring-kafka has moved it, and not this library
 */
public record MovedRecord(String group, @Nullable String topic, boolean ofSpring) {
    private static final String SPRING_DEAD_LETTER_TOPIC = "kafka_dlt-original-topic";
    private static final String SPRING_RETRY_TOPIC = "kafka_original-topic";
    private static final String SPRING_GROUP = "kafka_dlt-original-consumer-group";

    /** {@return null for an ordinary record} */
    public static @Nullable MovedRecord of(ConsumerRecord<byte[], byte[]> record) {
        String group = LetterHeaders.movedBy(record.topic(), record.headers());
        if (group != null) {
            String topic = Objects.requireNonNullElse(LetterHeaders.movedFrom(record.headers()), "");
            return new MovedRecord(group, RetryOwnership.printable(topic), false);
        }
        String owner = LetterState.groupOf(record.key());
        return owner == null ? movedBySpring(record) : new MovedRecord(owner, null, false);
    }

    /**
     * Each move can append these headers, so the first topic is the origin, and the last group has moved it here. A
     * record in its origin has not moved.
     */
    private static @Nullable MovedRecord movedBySpring(ConsumerRecord<byte[], byte[]> record) {
        String topic = null;
        String group = "";
        for (Header header : record.headers().toArray()) {
            String key = header.key();
            if (topic == null && (key.equals(SPRING_DEAD_LETTER_TOPIC) || key.equals(SPRING_RETRY_TOPIC))) {
                topic = text(header);
            } else if (key.equals(SPRING_GROUP)) {
                group = text(header);
            }
        }
        return topic == null || topic.isEmpty() || topic.equals(record.topic())
                ? null
                : new MovedRecord(group, RetryOwnership.printable(topic), true);
    }

    private static String text(Header header) {
        return header.value() == null ? "" : new String(header.value(), UTF_8);
    }

    /** {@return whether a lane skips this record of any topic because of {@code Topic.skipMovedRecords}} */
    public static boolean isSkipped(Settings settings, ConsumerRecord<byte[], byte[]> record) {
        MovedRecord moved = of(record);
        return moved != null
                && !moved.isOwn(settings)
                && moved.isRedundant(settings)
                && settings.inputs.skipsMovedRecords(record.topic());
    }

    /** {@return whether this library has written it for the group of the processor, or for a former one} */
    public boolean isOwn(Settings settings) {
        return !ofSpring && hasGroupOf(settings);
    }

    private boolean hasGroupOf(Settings settings) {
        return !group.isEmpty() && (group.equals(settings.groupId) || settings.retryOwnership.isFormer(group));
    }

    /**
     * {@return whether it has no message that the processor does not also read in its original topic} A group that has
     * migrated from spring-kafka does not read the originals of its unfinished retries again. A retry that names no
     * group may be one of them.
     */
    public boolean isRedundant(Settings settings) {
        return topic == null || (settings.inputs.contains(topic) && !group.isEmpty() && !hasGroupOf(settings));
    }

    /** {@return who has moved it, for the log} */
    public String writer() {
        return group.isEmpty() ? "another application" : "the group " + RetryOwnership.printable(group);
    }
}
