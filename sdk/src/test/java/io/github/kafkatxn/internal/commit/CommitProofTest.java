package io.github.kafkatxn.internal.commit;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.internal.commit.CommitProof.Finding;
import io.github.kafkatxn.internal.commit.CommitProof.Witness;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CommitProofTest {
    private static final TopicPartition A = new TopicPartition("a", 0);
    private static final TopicPartition B = new TopicPartition("b", 0);
    private static final List<Witness> SENT =
            List.of(new Witness(A, new OffsetAndMetadata(9), 5), new Witness(B, new OffsetAndMetadata(4), -1));

    @ParameterizedTest
    @CsvSource({
        "9, 4, true, false, COMMITTED",
        "9, , true, false, COMMITTED",
        "9, 3, true, true, NOT_COMMITTED",
        "5, , true, false, NEEDS_PROBE",
        "5, , true, true, NOT_COMMITTED",
        "4, , true, true, CONTRADICTED",
        ", , true, true, CONTRADICTED",
        "9, , false, false, NOT_COMMITTED"
    })
    void theMeaningOfAnAnswer(Long a, Long b, boolean hasRecords, boolean probed, Finding finding) {
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        Optional.ofNullable(a).ifPresent(offset -> offsets.put(A, new OffsetAndMetadata(offset)));
        Optional.ofNullable(b).ifPresent(offset -> offsets.put(B, new OffsetAndMetadata(offset)));

        assertThat(new CommitProof("loop", hasRecords).judge(SENT, offsets, probed))
                .isEqualTo(finding);
    }

    @Test
    void theThirdContradictionMeansLostOffsets() {
        CommitProof proof = new CommitProof("loop", true);

        assertThat(Stream.generate(() -> proof.judge(SENT, Map.of(), true)).limit(3))
                .containsExactly(Finding.CONTRADICTED, Finding.CONTRADICTED, Finding.OFFSETS_LOST);
        assertThat(proof.lostOffsets()).contains("no offset for a-0", "this loop has committed offset 5");
    }
}
