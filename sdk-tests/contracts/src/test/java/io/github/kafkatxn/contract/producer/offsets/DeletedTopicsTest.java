package io.github.kafkatxn.contract.producer.offsets;

import static io.github.kafkatxn.contract.producer.offsets.OffsetsFixture.IN;
import static io.github.kafkatxn.contract.producer.offsets.OffsetsFixture.OTHER;
import static io.github.kafkatxn.contract.producer.offsets.OffsetsFixture.sendExpectingError;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import java.time.Duration;
import java.util.Map;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** An input topic is deleted before its offsets are sent. The call ends at its deadline, and names the topic. */
@Timeout(180)
@WithKafka
@Tag("exhaustive")
class DeletedTopicsTest {

    @Test
    void offsetsOfADeletedTopicFailAtTheDeadline(ReferenceCluster cluster) {
        try (OffsetsFixture fixture = new OffsetsFixture(cluster, Duration.ofSeconds(3))) {
            fixture.commit(5, IN, OTHER);
            fixture.deleteTopic("in");
            Transaction<String, String> transaction = fixture.begin();
            TxnError error = sendExpectingError(transaction, IN, OTHER);

            assertThat(error.action()).isEqualTo(Action.ABORT_AND_REPLAY);
            assertThat(error.cause()).isInstanceOf(TimeoutException.class).hasMessageContaining("[in]");
            assertThat(error.partitions()).containsOnlyKeys(IN);
            fixture.assertAbortKeepsProducerUsable(transaction);
            assertThat(fixture.committed(OTHER)).isEqualTo(5);
        }
    }

    /** The broker has accepted the offsets of the other topic, so the error does not contain it. */
    @Test
    void offsetsOfATopicDeletedBetweenTwoAttemptsFailAtTheDeadline(ReferenceCluster cluster) {
        try (OffsetsFixture fixture = new OffsetsFixture(cluster, Duration.ofSeconds(3))) {
            Transaction<String, String> transaction = fixture.begin();
            TxnError error = fixture.sendExpectingErrorDuring(transaction, () -> fixture.deleteTopic("in"), IN, OTHER);

            assertThat(error.action()).isEqualTo(Action.ABORT_AND_REPLAY);
            assertThat(error.cause()).isInstanceOf(TimeoutException.class).hasMessageContaining("[in]");
            assertThat(error.partitions()).containsOnlyKeys(IN);
            assertThat(error.partitions().get(IN)).isInstanceOf(UnknownTopicOrPartitionException.class);
            fixture.assertAbortKeepsProducerUsable(transaction);
        }
    }

    /** The producer sends no offsets, because it cannot find the topic id. */
    @Test
    void offsetsOfAnUnknownTopicFailAtTheDeadline(ReferenceCluster cluster) {
        try (OffsetsFixture fixture = new OffsetsFixture(cluster, Duration.ofSeconds(3))) {
            fixture.deleteTopic("in");
            Transaction<String, String> transaction = fixture.begin();
            TxnError error = sendExpectingError(transaction, IN);

            assertThat(error.action()).isEqualTo(Action.ABORT_AND_REPLAY);
            assertThat(error.partitions().get(IN)).isInstanceOf(UnknownTopicOrPartitionException.class);
            assertThat(fixture.commits()).isEmpty();
            assertThat(OffsetsFixture.get(fixture.admin.listTopics().names()))
                    .as("topics after the Metadata requests")
                    .doesNotContain("in");
            fixture.assertAbortKeepsProducerUsable(transaction);
        }
    }

    /** The offsets of the other topic were not sent either, because all topic ids must be known first. */
    @Test
    void anUnknownTopicIsNotReportedForOtherPartitions(ReferenceCluster cluster) {
        try (OffsetsFixture fixture = new OffsetsFixture(cluster, Duration.ofSeconds(3))) {
            fixture.deleteTopic("in");
            Transaction<String, String> transaction = fixture.begin();
            TxnError error = sendExpectingError(transaction, IN, OTHER);

            assertThat(error.partitions()).containsOnlyKeys(IN, OTHER);
            assertThat(error.partitions().get(IN))
                    .isInstanceOf(UnknownTopicOrPartitionException.class)
                    .hasMessageContaining("topic in");
            assertThat(error.partitions().get(OTHER))
                    .isInstanceOf(TimeoutException.class)
                    .hasMessageContaining("other-0")
                    .hasMessageNotContaining("topic in");
            fixture.assertAbortKeepsProducerUsable(transaction);
        }
    }

    @Test
    void theErrorNamesTheCallTimeout(ReferenceCluster cluster) {
        try (OffsetsFixture fixture =
                new OffsetsFixture(cluster, Duration.ofSeconds(2), Map.of("max.block.ms", 1_000))) {
            fixture.deleteTopic("in");
            Transaction<String, String> transaction = fixture.begin();
            TxnError error = sendExpectingError(transaction, IN);

            assertThat(error.cause())
                    .isInstanceOf(TimeoutException.class)
                    .hasMessageContaining("[in] were not accepted within 2000 ms (callTimeout)");
            fixture.assertAbortKeepsProducerUsable(transaction);
        }
    }
}
