package io.github.kafkatxn.internal.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.internal.group.PartitionStart.Reason;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class PartitionStartTest {
    private static final OffsetReset LATEST = new OffsetReset("latest");

    /** The log has the offsets 10 to 19, and the topic had one partition at the first start. */
    @ParameterizedTest
    @CsvSource({
        "0, NO_OFFSET, -1, 20, true, false, skipping the offsets 10 to 19",
        "1, NO_OFFSET, -1, 10, false, false, starting at 10",
        "1, NO_OFFSET, 15, 10, false, false, starting at 10",
        "0, OUT_OF_RANGE, 0, 10, true, true, increase retention.ms",
        "0, OUT_OF_RANGE, 25, 20, false, true, unclean leader election"
    })
    void latestSkipsExistingRecordsOnlyAtTheFirstStart(
            int partition, Reason reason, long before, long offset, boolean skips, boolean isReset, String line) {
        PartitionStart start = new PartitionStart(new TopicPartition("in", partition), reason, before, 10, 20)
                .limitedTo(new FirstStart(1));

        assertThat(start.offset()).isEqualTo(offset);
        assertThat(start.skips()).isEqualTo(skips);
        assertThat(start.isReset()).isEqualTo(isReset);
        assertThat(start.needsWarning()).isEqualTo(skips || isReset);
        assertThat(start.describe("loop", LATEST)).contains(line);
    }

    @ParameterizedTest
    @EnumSource
    void onlyARecreatedTopicIgnoresTheSetting(Reason reason) {
        assertThat(reason.policy(LATEST).isEarliest()).isEqualTo(reason == Reason.RECREATED);
        assertThat(reason.policy(LATEST).isLatest()).isEqualTo(reason != Reason.RECREATED);
    }
}
