package io.github.kafkatxn.jdbc;

import static io.github.kafkatxn.contract.support.Calls.retry;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProducerFixture;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.producer.internal.SettingsAccess;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How a relay finds the outcome of its batch in doubt. {@link LostMarkerContract} runs a whole outbox. */
@OnCluster(REFERENCE)
class PositionTopicTest extends ProducerFixture {
    private TransactionalProducer<String, String> producer;
    private PositionTopic positions;

    @BeforeEach
    void createTheTopic() {
        producer = ready(settings());
        positions = new PositionTopic(topic("positions"), SettingsAccess.client(producer.settings()));
    }

    @Test
    void theRelayWaitsForTheMarkerOfItsBatch() {
        assertThatThrownBy(() -> awaitMarkerOfBatchAt(0))
                .isInstanceOf(TimeoutException.class)
                .hasMessageContainingAll("offset 0 of " + positions.name(), "KAFKA-20734");
    }

    @Test
    void theRelayDoesNotWaitForTheMarkerOfAnEarlierBatch() {
        assertThatNoException().isThrownBy(() -> awaitMarkerOfBatchAt(1));
    }

    /** The offset of a batch is only a lower bound, so the position of an earlier batch can follow it. */
    @ParameterizedTest
    @CsvSource({"committed, true", "aborted, false", "never sent, false"})
    void onlyItsOwnCommittedPositionProvesTheCommitOfABatch(String id, boolean committed) {
        commitRecord(producer, positions.name(), "committed");
        retry(beginWithRecord(producer, positions.name(), "aborted")::abort).orElseThrow();
        probe().awaitNoOpenTransaction(positions.name());

        assertThat(positions.contains("relay", new OutboxBatch(id, "1", 0), 3, () -> false))
                .isEqualTo(committed);
    }

    /** The only position, at offset 0, has no marker. Ends the wait as soon as the relay has asked again. */
    private void awaitMarkerOfBatchAt(long offset) {
        beginWithRecord(producer, positions.name(), "position");
        FaultRule questions =
                cluster().faults().on(ApiKey.LIST_OFFSETS).everyTime().observe();
        positions.awaitMarkerOf(new OutboxBatch("id", "1", offset), 1, () -> questions.hits() > 1);
    }
}
