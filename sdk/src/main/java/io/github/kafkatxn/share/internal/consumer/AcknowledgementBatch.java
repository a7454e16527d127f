package io.github.kafkatxn.share.internal.consumer;

import java.util.List;
import org.apache.kafka.clients.consumer.AcknowledgeType;

/**
 * The acknowledgements of consecutive offsets, as a request has them.
 *
 * @param lastOffset inclusive
 * @param types the ids of {@link AcknowledgeType}, or 0 for an offset without a record (a gap). Contains one id for the
 *     whole range, or one id for each offset
 */
public record AcknowledgementBatch(long firstOffset, long lastOffset, List<Byte> types) {
    public AcknowledgementBatch {
        types = List.copyOf(types);
    }
}
