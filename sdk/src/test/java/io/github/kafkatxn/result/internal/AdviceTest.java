package io.github.kafkatxn.result.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.result.ErrorClassifier;
import io.github.kafkatxn.result.ErrorClassifier.Condition;
import io.github.kafkatxn.result.Operation;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.internal.Advice.Caller;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class AdviceTest {
    private static final String CREDENTIALS =
            "change the client's credentials (security.protocol, sasl.*, ssl.*) before trying again.";

    @ParameterizedTest
    @EnumSource(names = {"POOL", "PROCESSOR"})
    void aCallerWithoutAProducerOnlyLearnsWhatToChange(Caller caller) {
        assertThat(nextStep(error(Operation.SEND, expired()), caller)).isEqualTo(CREDENTIALS);
        assertThat(nextStep(error(Operation.COMMIT, expired()), caller)).isEqualTo(CREDENTIALS);
    }

    @Test
    void theCallerOfAProducerLearnsThatANewOneReadsRenewedFiles() {
        assertThat(nextStep(error(Operation.SEND, expired()), Caller.PRODUCER))
                .endsWith(CREDENTIALS + " Only a new producer reads renewed files, such as a key store.");
    }

    @Test
    void theCallerOfAPoolMayChangeARejectedRecord() {
        assertThat(nextStep(error(Operation.SEND, new RecordTooLargeException("large")), Caller.POOL))
                .startsWith("change the record, or the limits")
                .endsWith(" before trying again.");
        assertThat(nextStep(error(Operation.SEND, new InvalidRecordException("no key")), Caller.POOL))
                .startsWith("change the key of the record");
    }

    @Test
    void theCallerOfRecreateRepeatsThatCall() {
        assertThat(nextStep(error(Operation.INIT, new TimeoutException("late")), Caller.RECREATE))
                .isEqualTo("call recreate again.");
    }

    @Test
    void anErrorWithAdviceOfItsOwnKeepsIt() {
        TxnError own = ErrorBuilder.from(error(Operation.SEND, expired()))
                .nextStep("log in.")
                .build();

        assertThat(nextStep(own, Caller.PROCESSOR)).isEqualTo("log in.");
    }

    @Test
    void theAdviceAfterAFailedAbortFollowsTheExceptionOfTheAbort() {
        TxnError abort = error(Operation.ABORT, expired());
        Exception earlier = new RecordTooLargeException("large");
        earlier.addSuppressed(abort.cause());

        assertThat(nextStep(ErrorBuilder.from(abort).cause(earlier).build(), Caller.PROCESSOR))
                .isEqualTo(CREDENTIALS);
    }

    @Test
    void anErrorThatIsNoLongerInDoubtKeepsItsDetails() {
        TxnError doubt = ErrorBuilder.withDetail(error(Operation.COMMIT, expired()), "A detail.");
        assertThat(doubt.description()).contains(ErrorText.DOUBT);

        TxnError known = ErrorBuilder.notCommitted(doubt);

        assertThat(known.inDoubt()).isFalse();
        assertThat(known.description()).endsWith("SaslAuthenticationException: expired. A detail.");
        assertThat(nextStep(known, Caller.PROCESSOR)).isEqualTo(CREDENTIALS);
    }

    private static Exception expired() {
        return new SaslAuthenticationException("expired");
    }

    private static TxnError error(Operation operation, Throwable thrown) {
        return ErrorClassifier.classify(operation, thrown, Condition.USABLE);
    }

    private static String nextStep(TxnError error, Caller caller) {
        return Advice.forCaller(error, caller).nextStep();
    }
}
