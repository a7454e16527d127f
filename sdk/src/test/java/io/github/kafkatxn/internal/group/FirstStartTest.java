package io.github.kafkatxn.internal.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class FirstStartTest {
    /** A sample of version 1 of the metadata. Each later version must read it. */
    private static final OffsetAndMetadata OF_THREE =
            new OffsetAndMetadata(7, Optional.of(2), "kafkatxn.first-start.v1=3");

    private static final OffsetAndMetadata UNMARKED = new OffsetAndMetadata(7, Optional.of(2), "");

    @Test
    void aTopicWithoutOffsetsHasItsFirstStart() {
        assertThat(FirstStart.of(Map.of(), 3).mark(UNMARKED)).isEqualTo(OF_THREE);
    }

    @Test
    void theFirstStartLastsUntilAllItsPartitionsHaveOffsets() {
        assertThat(FirstStart.of(Map.of(0, OF_THREE, 2, OF_THREE), 5)).isEqualTo(new FirstStart(3));
        assertThat(FirstStart.of(Map.of(0, OF_THREE, 2, UNMARKED), 5)).isEqualTo(FirstStart.COMPLETE);
        assertThat(FirstStart.of(Map.of(0, OF_THREE, 1, OF_THREE, 2, OF_THREE), 5)
                        .mark(UNMARKED))
                .isEqualTo(UNMARKED);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "other", "kafkatxn.first-start.v1=", "kafkatxn.first-start.v1=99999999999"})
    void otherOffsetsShowARunningGroup(String metadata) {
        assertThat(FirstStart.of(Map.of(0, new OffsetAndMetadata(7, metadata)), 3))
                .isEqualTo(FirstStart.COMPLETE);
    }

    @ParameterizedTest
    @CsvSource({"2, -1, 20", "3, -1, 10", "2, 5, 10", "2, 15, 15", "2, 25, 20"})
    void onlyTheFirstStartSkipsExistingRecords(int partition, long before, long start) {
        assertThat(new FirstStart(3).startOffset(partition, before, 10, 20)).isEqualTo(start);
    }

    @Test
    void aRepeatedOffsetKeepsItsMetadata() {
        FirstStart start = new FirstStart(3);
        OffsetAndMetadata committed = start.mark(new OffsetAndMetadata(5));

        assertThat(start.mark(committed)).isEqualTo(committed);
    }
}
