package io.github.kafkatxn.result.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.github.kafkatxn.result.ErrorClassifier;
import io.github.kafkatxn.result.ErrorClassifier.Condition;
import io.github.kafkatxn.result.Operation;
import io.github.kafkatxn.result.RecreatedTopicException;
import io.github.kafkatxn.result.TxnError;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.InvalidRecordStateException;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.TransactionAbortableException;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

class AdviceTest {
    private static final String CREDENTIALS =
            "change the client's credentials (security.protocol, sasl.*, ssl.*) before trying again.";

    @ParameterizedTest
    @EnumSource(names = {"POOL", "PROCESSOR"})
    void aCallerWithoutAProducerOnlyLearnsWhatToChange(Reader reader) {
        assertThat(nextStep(error(Operation.SEND, expired()), reader)).isEqualTo(CREDENTIALS);
        assertThat(nextStep(error(Operation.COMMIT, expired()), reader)).isEqualTo(CREDENTIALS);
    }

    @Test
    void theCallerOfAProducerLearnsThatANewOneReadsRenewedFiles() {
        assertThat(nextStep(error(Operation.SEND, expired()), Reader.ANY_INPUT))
                .endsWith(CREDENTIALS + " Only a new producer reads renewed files, such as a key store.");
    }

    @Test
    void theCallerOfAPoolMayChangeARejectedRecord() {
        assertThat(nextStep(error(Operation.SEND, new RecordTooLargeException("large")), Reader.POOL))
                .startsWith("change the record, or the limits")
                .endsWith(" before trying again.");
        assertThat(nextStep(error(Operation.SEND, new InvalidRecordException("no key")), Reader.POOL))
                .startsWith("change the key of the record");
    }

    @Test
    void theCallerOfRecreateRepeatsThatCall() {
        TxnError error = ErrorBuilder.from(error(Operation.INIT, new TimeoutException("late")))
                .callName("recreate")
                .build();

        assertThat(error.description()).startsWith("recreate failed");
        assertThat(error.nextStep()).isEqualTo("call recreate again. TxnResult.repeat does that.");
    }

    static Stream<Arguments> callsOfReaders() {
        return Stream.of(
                arguments(Reader.NO_INPUT, "again", List.of("seek", "rewind", "takeBack", "lastCheckpoint", ".poll")),
                arguments(Reader.POLL, "Transaction.poll", List.of("seek", "rewind", "takeBack", "lastCheckpoint")),
                arguments(Reader.OWN_OFFSETS, "Consumers.rewind", List.of("takeBack", "lastCheckpoint", ".poll")),
                arguments(Reader.ACKNOWLEDGEMENTS, "takeBack", List.of("seek", "offset", "lastCheckpoint")),
                arguments(Reader.CHECKPOINT, "lastCheckpoint", List.of("seek", "offset", "takeBack", ".poll")));
    }

    @ParameterizedTest
    @MethodSource("callsOfReaders")
    void aStepNamesOnlyTheCallsForTheInputOfItsReader(Reader reader, String own, List<String> foreign) {
        for (TxnError error : List.of(
                error(Operation.SEND, new TransactionAbortableException("")),
                error(Operation.SEND, new ProducerFencedException("")),
                error(Operation.COMMIT, new ProducerFencedException("")))) {
            assertThat(nextStep(error, reader)).contains(own).doesNotContain(foreign);
        }
        for (TxnError doubt : List.of(
                error(Operation.COMMIT, expired()),
                ErrorClassifier.classify(Operation.CLOSE, new TimeoutException(""), Condition.COMPLETING))) {
            assertThat(doubt.inDoubt()).isTrue();
            assertThat(nextStep(doubt, reader)).doesNotContain(foreign);
        }
    }

    @Test
    void aReaderWithoutInputLooksForItsRecordsOnlyAfterADoubt() {
        TxnError doubt =
                ErrorBuilder.forReader(error(Operation.COMMIT, new ProducerFencedException("")), Reader.NO_INPUT);

        assertThat(doubt.nextStep()).startsWith("call recreate(), and look for the records");
        assertThat(ErrorBuilder.notCommitted(doubt).nextStep()).startsWith("call recreate(), and send again");
    }

    @Test
    void aSecondReaderGetsItsStepWhateverTheFirstOneWas() {
        TxnError error = error(Operation.SEND, new TransactionAbortableException(""));

        assertThat(nextStep(ErrorBuilder.forReader(error, Reader.POLL), Reader.OWN_OFFSETS))
                .isEqualTo(nextStep(error, Reader.OWN_OFFSETS));
    }

    static Stream<Arguments> calls() {
        return Stream.of(
                arguments(error(Operation.INIT, new TimeoutException("late")), "TxnResult.repeat"),
                arguments(error(Operation.SEND, new TransactionAbortableException("")), "Consumers.rewind"),
                arguments(
                        error(
                                Operation.SEND_OFFSETS,
                                new RecreatedTopicException("in", Uuid.randomUuid(), Uuid.randomUuid())),
                        "Consumers.rewind"),
                arguments(error(Operation.COMMIT, new ProducerFencedException("")), "Consumers.rewind"),
                arguments(error(Operation.INIT, new ProducerFencedException("")), "call recreate()"),
                arguments(
                        error(Operation.SEND_SHARE_ACKNOWLEDGEMENTS, new InvalidRecordStateException("")),
                        "locksLost()"));
    }

    @Test
    void onlyALostLockNamesTheLockDuration() {
        Operation acknowledge = Operation.SEND_SHARE_ACKNOWLEDGEMENTS;

        assertThat(error(acknowledge, new InvalidRecordStateException("")).message())
                .contains("share.record.lock.duration.ms");
        assertThat(error(acknowledge, new ProducerFencedException("")).message())
                .doesNotContain("lock.duration");
    }

    @ParameterizedTest
    @MethodSource("calls")
    void onlyTheCallerOfAProducerReadsTheCallOfAnAction(TxnError error, String call) {
        assertThat(error.nextStep()).contains(call);
        assertThat(nextStep(error, Reader.POOL)).doesNotContain(call);
        assertThat(nextStep(error, Reader.PROCESSOR)).doesNotContain(call);
        assertThat(nextStep(error, Reader.ACKNOWLEDGEMENTS)).doesNotContain("rewind");
    }

    @Test
    void locksAreLostExactlyIfTheNextStepSaysToRelease() {
        List<TxnError> lost = new ArrayList<>();
        for (Operation operation : Operation.values()) {
            for (Errors code : EnumSet.complementOf(EnumSet.of(Errors.NONE))) {
                TxnError error = error(operation, code.exception("text"));
                assertThat(error.locksLost())
                        .as(error.message())
                        .isEqualTo(error.nextStep().contains("RELEASE"));
                if (error.locksLost() && operation == Operation.SEND_SHARE_ACKNOWLEDGEMENTS) {
                    lost.add(error);
                }
            }
        }

        assertThat(lost)
                .map(error -> Errors.forException(error.cause()))
                .containsExactlyInAnyOrder(
                        Errors.INVALID_RECORD_STATE,
                        Errors.UNKNOWN_MEMBER_ID,
                        Errors.GROUP_ID_NOT_FOUND,
                        Errors.UNKNOWN_TOPIC_ID,
                        Errors.UNKNOWN_TOPIC_OR_PARTITION);
    }

    @Test
    void anErrorWithAdviceOfItsOwnKeepsIt() {
        TxnError own = ErrorBuilder.from(error(Operation.SEND, expired()))
                .nextStep("log in.")
                .build();

        assertThat(nextStep(own, Reader.PROCESSOR)).isEqualTo("log in.");
    }

    @Test
    void theAdviceAfterAFailedAbortFollowsTheExceptionOfTheAbort() {
        TxnError abort = error(Operation.ABORT, expired());
        Exception earlier = new RecordTooLargeException("large");
        earlier.addSuppressed(abort.cause());

        assertThat(nextStep(ErrorBuilder.from(abort).cause(earlier).build(), Reader.PROCESSOR))
                .isEqualTo(CREDENTIALS);
    }

    @Test
    void anErrorThatIsNoLongerInDoubtKeepsItsDetails() {
        TxnError doubt = ErrorBuilder.withDetail(error(Operation.COMMIT, expired()), "A detail.");
        assertThat(doubt.description()).contains(ErrorText.DOUBT);

        TxnError known = ErrorBuilder.notCommitted(doubt);

        assertThat(known.inDoubt()).isFalse();
        assertThat(known.description()).endsWith("SaslAuthenticationException: expired. A detail.");
        assertThat(nextStep(known, Reader.PROCESSOR)).isEqualTo(CREDENTIALS);
    }

    private static Exception expired() {
        return new SaslAuthenticationException("expired");
    }

    private static TxnError error(Operation operation, Throwable thrown) {
        return ErrorClassifier.classify(operation, thrown, Condition.USABLE);
    }

    private static String nextStep(TxnError error, Reader reader) {
        return ErrorBuilder.forReader(error, reader).nextStep();
    }
}
