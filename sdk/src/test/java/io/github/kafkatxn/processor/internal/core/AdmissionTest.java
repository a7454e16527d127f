package io.github.kafkatxn.processor.internal.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.processor.TransformOrder;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class AdmissionTest extends CoreFixture {
    private static final AdmissionDecision MISPLACED = new AdmissionDecision.Misplaced("a replay");

    private final PartitionQueue queue = new PartitionQueue(
            new TopicPartition("in", 0), Uuid.ONE_UUID, PartitionRules.ofRecords(TransformOrder.KEY));
    private final Reading reading = core.input().reading();

    AdmissionTest() {
        core.input().assigned(queue);
    }

    @Test
    void aPauseDuringAPollKeepsItsRecords() {
        core.status().setPaused("in", true, now);

        admit(AdmissionDecision.INPUT, AdmissionDecision.INPUT);

        assertThat(transformAll()).isEmpty();
        core.status().setPaused("in", false, now);
        assertThat(transformAll()).extracting(record -> record.input.offset()).containsExactly(0L, 1L);
    }

    @Test
    void theCommitPassesSkippedRecordsAndEndsBeforeAMisplacedOne() {
        assertThat(admit(AdmissionDecision.INPUT, AdmissionDecision.SKIP, MISPLACED, AdmissionDecision.INPUT)
                        .skipped())
                .isOne();

        assertThat(transformAll()).hasSize(1);
        assertThat(commit().offsets())
                .isEqualTo(Map.of(queue, new OffsetAndMetadata(2)))
                .isEqualTo(reading.rewinds());
    }

    @Test
    void onlyTheMisplacedRecordThatAnOperatorReleasesReachesTheCore() {
        assertThat(admit(MISPLACED, MISPLACED).records()).isEmpty();
        reading.rewound(queue);
        assertThat(reading.withoutFetches()).containsExactly(queue);

        assertThat(core.status().releaseAsDeadLetter(queue, 0)).isTrue();

        assertThat(admit(MISPLACED, MISPLACED).records())
                .extracting(record -> record.input.offset())
                .containsExactly(0L);
    }

    /** A poll returns one record for each decision, from offset 0 on. */
    private Admission.Admitted admit(AdmissionDecision... decisions) {
        var records = IntStream.range(0, decisions.length)
                .mapToObj(offset -> new ConsumerRecord<byte[], byte[]>("in", 0, offset, null, null))
                .toList();
        Admission admission = reading.admission(now);
        Admission.Admitted admitted = admission.add(
                new Admission.Polled(queue, records, decisions.length, new OffsetAndMetadata(decisions.length)),
                record -> decisions[(int) record.offset()]);
        core.input().admit(admission, now);
        return admitted;
    }
}
