package io.github.kafkatxn.processor.internal.core.failure;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/**
 * Says where a record in a retry topic or the replay topic first came from, and when it is due. The lane reads this
 * from the headers of the record.
 *
 * @param record as its transform receives it, with the original topic, partition, offset, timestamp and headers
 * @param dueAt no transform starts before this time
 * @param problem why the record is not a valid retry of this processor; null if it is valid. An invalid record becomes
 *     a dead letter at {@code dueAt}
 * @param ownFailure the class name of the exception that has sent the record to this retry topic, if the lane then
 *     considered the record itself to be the cause; null if an outage may have been the cause. See {@link Fate.Retry}
 *     for the effect
 * @param isReplay whether the record is in the replay topic
 */
public record RetryOrigin(
        ConsumerRecord<byte[], byte[]> record,
        long dueAt,
        @Nullable String problem,
        @Nullable String ownFailure,
        boolean isReplay) {}
