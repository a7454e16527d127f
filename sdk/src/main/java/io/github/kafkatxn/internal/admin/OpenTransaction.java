package io.github.kafkatxn.internal.admin;

import java.time.Instant;
import java.util.Map;
import org.apache.kafka.clients.admin.ProducerState;
import org.jspecify.annotations.Nullable;

/**
 * An open transaction in one partition.
 *
 * @param offset its first offset there
 * @param lastWrite the timestamp of its last record there, or null
 * @param transactionalId null if the principal may not describe it, or if no coordinator has named it
 */
public record OpenTransaction(
        long offset,
        long producerId,
        @Nullable Instant lastWrite,
        @Nullable String transactionalId) {

    static OpenTransaction of(ProducerState producer, Map<Long, String> transactionalIds) {
        return new OpenTransaction(
                producer.currentTransactionStartOffset().orElseThrow(),
                producer.producerId(),
                producer.lastTimestamp() < 0 ? null : Instant.ofEpochMilli(producer.lastTimestamp()),
                transactionalIds.get(producer.producerId()));
    }
}
