package io.github.kafkatxn.processor.internal.shell;

import io.github.kafkatxn.deadletter.internal.LetterHeaders;
import io.github.kafkatxn.deadletter.internal.LetterState;
import io.github.kafkatxn.processor.internal.rules.RetryOwnership;
import io.github.kafkatxn.processor.internal.settings.Settings;
import java.util.Objects;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/**
 * A dead letter, a retry, a replay or the state of dead letters. The settings name only the processor's own topics for
 * these, so in the topics of a pattern only the record shows what it is.
 *
 * @param group the group that has written it
 * @param topic its original topic; null for the state of letters
 */
public record MovedRecord(String group, @Nullable String topic) {
    /** {@return null for an ordinary record} */
    public static @Nullable MovedRecord of(ConsumerRecord<byte[], byte[]> record) {
        String group = LetterHeaders.movedBy(record.topic(), record.headers());
        if (group != null) {
            String topic = Objects.requireNonNullElse(LetterHeaders.movedFrom(record.headers()), "");
            return new MovedRecord(group, RetryOwnership.printable(topic));
        }
        String owner = LetterState.groupOf(record.key());
        return owner == null ? null : new MovedRecord(owner, null);
    }

    /** {@return whether a lane skips this record of any topic because of {@code Topic.skipMovedRecords}} */
    public static boolean isSkipped(Settings settings, ConsumerRecord<byte[], byte[]> record) {
        MovedRecord moved = of(record);
        return moved != null
                && !moved.isOwn(settings)
                && moved.isRedundant(settings)
                && settings.inputs.skipsMovedRecords(record.topic());
    }

    /** {@return whether the group of the processor, or a former one, has written it} */
    public boolean isOwn(Settings settings) {
        return group.equals(settings.groupId) || settings.retryOwnership.isFormer(group);
    }

    /** {@return whether it has no message that the processor does not also read in its original topic} */
    public boolean isRedundant(Settings settings) {
        return topic == null || settings.inputs.contains(topic);
    }
}
