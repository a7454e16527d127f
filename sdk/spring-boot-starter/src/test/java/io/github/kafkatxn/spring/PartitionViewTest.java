package io.github.kafkatxn.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.processor.PartitionStatus;
import io.github.kafkatxn.processor.PartitionStatus.Wait;
import io.github.kafkatxn.processor.WaitReason;
import java.time.Instant;
import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PartitionViewTest {
    @ParameterizedTest
    @CsvSource({"RATE_LIMIT,false", "PAUSED,false", "NOT_DUE,false", "RETRY,true", "OUTAGE,true"})
    void aWaitThatTheApplicationHasAskedForIsNotStuck(WaitReason reason, boolean stuck) {
        Wait wait = new Wait(7, reason, Instant.EPOCH, "", null);
        var partitions = List.of(new PartitionStatus(new TopicPartition("orders", 0), 7, 100, wait));

        assertThat(PartitionView.stuck(partitions).containsKey("orders-0")).isEqualTo(stuck);
        assertThat(PartitionView.all(partitions).get("orders-0").waiting()).isEqualTo(wait);
    }
}
