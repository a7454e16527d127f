package io.github.kafkatxn.contract.commit;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultPlan;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProcessorFixture;
import io.github.kafkatxn.processor.Processor;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The response to a commit is a refusal, although the transaction was committed. Only the offsets show that. */
@OnCluster(REFERENCE)
class RefusedCommitTest extends ProcessorFixture {
    @AfterEach
    void clearFaults() {
        cluster().faults().clear();
    }

    @Test
    void aStopBeforeTheOffsetsAreKnownDoesNotSendTheOutputsAgain() {
        Topics topics = topics(1);
        FaultPlan faults = cluster().faults();
        Processor processor = start(withDefaults(topics).on(topics.input(), topics.copy()));
        feed(topics, 0, 1);
        assertCopied(topics);
        faults.on(ApiKey.END_TXN)
                .once()
                .changeAnswer(EndTxnResponseData.class, answer -> answer.setErrorCode(Errors.INVALID_TXN_STATE.code()));
        FaultRule question = faults.on(ApiKey.OFFSET_FETCH).everyTime().answerWith(Errors.UNKNOWN_SERVER_ERROR);
        feed(topics, 0, 1);
        question.awaitHit();

        processor.close();

        question.remove();
        assertCopied(topics);
    }
}
