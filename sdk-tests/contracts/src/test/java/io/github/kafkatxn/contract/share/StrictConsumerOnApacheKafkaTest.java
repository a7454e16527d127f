package io.github.kafkatxn.contract.share;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.APACHE_KAFKA;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A released broker lacks KIP-1289, and drops a record after its fifth delivery. */
@OnCluster(APACHE_KAFKA)
@Tag("exhaustive")
class StrictConsumerOnApacheKafkaTest extends StrictConsumerFixture {
    @Override
    protected boolean usesLedger() {
        return true;
    }

    @Test
    void tenRestartsOfEachCarelessProgramUseUpNoDelivery() {
        for (long failingOffset : new long[] {7, NEVER}) {
            for (int restarts = 0; restarts <= 10; restarts++) {
                assertThatExceptionOfType(TxnException.class)
                        .isThrownBy(() -> runCarelessly(failingOffset))
                        .withMessageContainingAll("KIP-1289", "ShareProcessor with a ledger")
                        .satisfies(e -> assertThat(e.error().action()).isEqualTo(Action.STOP));
            }
        }

        assertThat(probe().logEnd(topics.out())).isZero();
        List<Short> deliveries = new CopyOnWriteArrayList<>();
        consume(topics, job -> deliveries.add(job.deliveryCount().orElseThrow()), JOBS);
        assertThat(deliveries).hasSize(JOBS).containsOnly((short) 1);

        startShare(topics, settings(topics), topics.copy());
        awaitOutputs(topics);
        assertEachJobOnce();
    }
}
