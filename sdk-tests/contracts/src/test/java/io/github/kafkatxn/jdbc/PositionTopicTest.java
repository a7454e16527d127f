package io.github.kafkatxn.jdbc;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProducerFixture;
import io.github.kafkatxn.producer.internal.SettingsAccess;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The only position record has no marker. {@link LostMarkerContract} shows what a whole outbox does then. */
@OnCluster(REFERENCE)
class PositionTopicTest extends ProducerFixture {
    private PositionTopic positions;

    @BeforeEach
    void leaveAPositionOpen() {
        var producer = ready(settings());
        positions = new PositionTopic(topic("positions"), SettingsAccess.client(producer.settings()));
        beginWithRecord(producer, positions.name(), "position");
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

    /** Ends the wait as soon as the relay has asked again. */
    private void awaitMarkerOfBatchAt(long offset) {
        FaultRule questions =
                cluster().faults().on(ApiKey.LIST_OFFSETS).everyTime().observe();
        positions.awaitMarkerOf(new OutboxBatch("id", "1", offset), 1, () -> questions.hits() > 1);
    }
}
