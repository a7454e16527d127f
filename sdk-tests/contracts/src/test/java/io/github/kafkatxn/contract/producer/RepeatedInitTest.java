package io.github.kafkatxn.contract.producer;

import static io.github.kafkatxn.contract.support.Calls.error;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProducerFixture;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnResult;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** {@code repeat} is enough for {@code init} and {@code recreate}, and never repeats a call that cannot succeed. */
@OnCluster(REFERENCE)
class RepeatedInitTest extends ProducerFixture {
    @ParameterizedTest
    @EnumSource(names = {"PRODUCER_FENCED", "INVALID_PRODUCER_EPOCH", "TRANSACTION_ABORTABLE"})
    void anInitThatNeedsANewClientCanBeRepeated(Errors code) {
        cluster().faults().on(ApiKey.INIT_PRODUCER_ID).times(2).answerWith(code);
        var producer = create(settings());

        TxnError error = error(producer.init());

        assertThat(error.action()).isEqualTo(Action.RETRY_CALL);
        assertThat(error.nextStep()).startsWith("call init again");
        assertThat(TxnResult.repeat(producer::init, () -> true).orElseThrow()).isSameAs(producer);
        assertCanCommit(producer);
    }

    @Test
    void aRecreateThatIsFencedCanBeRepeated() {
        var producer = ready(settings());
        cluster().faults().on(ApiKey.INIT_PRODUCER_ID).times(2).answerWith(Errors.PRODUCER_FENCED);

        assertThat(error(producer.recreate()).nextStep()).startsWith("call recreate again");
        assertCanCommit(
                closeAfterTest(TxnResult.repeat(producer::recreate, () -> true).orElseThrow()));
    }

    /** A new client would fence the instance that has taken over. */
    @Test
    void anInitDoesNotReviveAProducerThatWasReadyOrIsClosed() {
        var fenced = ready(settings());
        var transaction = beginWithRecord(fenced, topic("out"), "a");
        var successor = ready(fenced.settings().toBuilder());
        assertThat(transaction.commit().action()).contains(Action.RECREATE);
        var closed = create(settings());
        closed.close();

        assertThat(fenced.init().action()).contains(Action.RECREATE);
        assertThat(closed.init().action()).contains(Action.RECREATE);
        assertCanCommit(successor);
    }
}
