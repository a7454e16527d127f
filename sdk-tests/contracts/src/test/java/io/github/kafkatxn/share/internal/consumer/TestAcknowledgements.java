package io.github.kafkatxn.share.internal.consumer;

import io.github.kafkatxn.internal.client.ShareConsumerInternals.PartitionAcknowledgements;
import io.github.kafkatxn.share.ShareAcknowledgements;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.common.TopicIdPartition;

/** Creates acknowledgements without a share consumer. */
public final class TestAcknowledgements {
    private TestAcknowledgements() {}

    /** {@return the acceptance of the record with offset 0} */
    public static ShareAcknowledgements acceptFirstRecord(TopicIdPartition partition) {
        return AcknowledgementsAccess.wrap(new TakenAcknowledgements(
                Map.of(
                        partition,
                        new PartitionAcknowledgements<>(
                                0, new TreeMap<>(Map.of(0L, AcknowledgeType.ACCEPT)), List.of())),
                new Acquisitions(),
                null));
    }
}
