package io.github.kafkatxn.share.internal.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.internal.client.ShareConsumerInternals.PartitionAcknowledgements;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class TakenAcknowledgementsTest {
    private static final TopicIdPartition PARTITION = new TopicIdPartition(Uuid.ONE_UUID, 0, "t");

    @Test
    void consecutiveOffsetsBecomeOneBatch() {
        SortedMap<Long, @Nullable AcknowledgeType> types = new TreeMap<>();
        types.put(3L, AcknowledgeType.ACCEPT);
        types.put(4L, AcknowledgeType.ACCEPT);
        types.put(6L, AcknowledgeType.REJECT);
        types.put(7L, null);
        types.put(8L, AcknowledgeType.RELEASE);
        types.put(Long.MAX_VALUE, null);
        ConsumerRecord<String, String> record = new ConsumerRecord<>("t", 0, 3, "", "");
        TakenAcknowledgements acknowledgements = new TakenAcknowledgements(
                Map.of(PARTITION, new PartitionAcknowledgements<>(1, types, List.of(record))),
                new Acquisitions(),
                null);

        assertThat(acknowledgements.batches())
                .containsExactly(Map.entry(
                        PARTITION,
                        List.of(
                                new AcknowledgementBatch(3, 4, bytes(1)),
                                new AcknowledgementBatch(6, 8, bytes(3, 0, 2)),
                                new AcknowledgementBatch(Long.MAX_VALUE, Long.MAX_VALUE, bytes(0)))));
        assertThat(acknowledgements.records()).isEqualTo(4);
        assertThat(acknowledgements.isEmpty()).isFalse();
    }

    @Test
    void emptyAcknowledgementsContainNoRecords() {
        TakenAcknowledgements none = new TakenAcknowledgements(Map.of(), new Acquisitions(), null);
        assertThat(none.isEmpty()).isTrue();
        assertThat(none.records()).isZero();
    }

    @Test
    void anUnreadableRecordThatArrivesAgainOutdatesItsAcknowledgement() {
        SortedMap<Long, @Nullable AcknowledgeType> types = new TreeMap<>(Map.of(3L, AcknowledgeType.REJECT));
        Acquisitions acquisitions = new Acquisitions();
        TakenAcknowledgements acknowledgements = new TakenAcknowledgements(
                Map.of(PARTITION, new PartitionAcknowledgements<>(1, types, List.of())), acquisitions, null);

        acquisitions.receivedUnreadable("t", 0, 4);
        assertThat(acknowledgements.redeliveredPartitions()).isEmpty();
        acquisitions.receivedUnreadable("t", 0, 3);
        assertThat(acknowledgements.redeliveredPartitions()).containsExactly(PARTITION.topicPartition());
    }

    private static List<Byte> bytes(int... values) {
        return Arrays.stream(values).mapToObj(value -> (byte) value).toList();
    }
}
