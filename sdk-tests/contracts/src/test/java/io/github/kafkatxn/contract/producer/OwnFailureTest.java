package io.github.kafkatxn.contract.producer;

import static io.github.kafkatxn.contract.support.Calls.OWN_THREAD;
import static io.github.kafkatxn.contract.support.Calls.error;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProducerFixture;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.ErrorCategory;
import io.github.kafkatxn.result.ErrorClassifier;
import io.github.kafkatxn.result.ErrorClassifier.Condition;
import io.github.kafkatxn.result.Operation;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnException;
import java.net.ConnectException;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.WakeupException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The application fails its transaction with {@code Transaction.fail}. */
@OnCluster(REFERENCE)
class OwnFailureTest extends ProducerFixture {
    private final Exception ownFailure = new SQLException("the database is down");

    private TransactionalProducer<String, String> producer;
    private String out;

    @BeforeEach
    void connect() {
        out = topic("out");
        producer = ready(settings());
    }

    /** No commit is sent, so neither a doubt nor the action of another call may pass into the result. */
    @Test
    void theCommitAsksForAReplayWhateverTheReasonSaysOfOtherCalls() {
        var fenced = new ProducerFencedException("of another producer");
        var doubt = new TxnException(ErrorClassifier.classify(Operation.COMMIT, fenced, Condition.COMPLETING));
        var outageOfALoop = new TxnException(new TxnError(
                Operation.TRANSFORM,
                ErrorCategory.RETRIABLE,
                Action.RETRY_CALL,
                doubt,
                Map.of(),
                false,
                false,
                "",
                ""));

        for (Throwable reason : List.of(
                ownFailure,
                new IllegalArgumentException(),
                new TimeoutException(),
                new WakeupException(),
                fenced,
                doubt,
                new CompletionException(doubt),
                outageOfALoop)) {
            TxnError error = commitAfterFail(reason);

            assertThat(error.action()).as("%s", reason).isEqualTo(Action.ABORT_AND_REPLAY);
            assertThat(error.inDoubt()).as("%s", reason).isFalse();
        }
        assertThat(commitAfterFail(ownFailure).cause()).isSameAs(ownFailure);
        commitRecord(producer, out, "committed");
        assertThat(probe().committedValues(out)).containsExactly("committed");
    }

    @Test
    void aReasonThatCallsARecordInvalidStops() {
        for (Throwable reason :
                List.of(new SerializationException("no amount"), new RejectedRecordException("no amount"))) {
            TxnError error = commitAfterFail(reason);

            assertThat(error.action()).as("%s", reason).isEqualTo(Action.STOP);
            assertThat(error.recordLevel()).isTrue();
            assertThat(error.message()).contains("no amount", "dead letter").doesNotContain("serializer");
        }
    }

    @Test
    void aSerializerThatCannotReachItsRegistryDoesNotCallTheRecordInvalid() {
        TxnError error = commitAfterFail(new SerializationException("no schema", new ConnectException("refused")));

        assertThat(error.action()).isEqualTo(Action.ABORT_AND_REPLAY);
        assertThat(error.recordLevel()).isFalse();
    }

    @Test
    void anEarlierFailureStays() {
        try (var transaction = producer.beginTransaction().orElseThrow()) {
            var _ = transaction.send(new ProducerRecord<>(out, "x".repeat(2_000_000)));
            transaction.fail(ownFailure);

            assertThat(error(transaction.commit()).cause()).isInstanceOf(RecordTooLargeException.class);
        }
    }

    /** The commit waits for the records first, and then for the coordinator. */
    @ParameterizedTest
    @EnumSource(names = {"PRODUCE", "END_TXN"})
    void anotherThreadCanFailTheTransactionUntilTheCommitIsSent(ApiKey awaited) {
        FaultRule held = cluster().faults().on(awaited).holdAnswer();
        try (var transaction = producer.beginTransaction().orElseThrow()) {
            var watchdog = CompletableFuture.runAsync(
                    () -> {
                        held.awaitHit();
                        transaction.fail(ownFailure);
                        held.release();
                    },
                    OWN_THREAD);
            var _ = transaction.send(new ProducerRecord<>(out, "a"));

            assertThat(transaction.commit().isSuccess()).isEqualTo(awaited == ApiKey.END_TXN);
            assertThat(transaction.failure().isEmpty()).isEqualTo(awaited == ApiKey.END_TXN);
            watchdog.join();
        }
        assertThat(probe().committedValues(out)).hasSize(awaited == ApiKey.END_TXN ? 1 : 0);
    }

    @Test
    void aCallAfterTheEndDoesNotHarmTheNextTransaction() {
        var first = beginWithRecord(producer, out, "a");
        first.commit().orElseThrow();
        var second = beginWithRecord(producer, out, "b");

        first.fail(ownFailure);

        assertThat(first.failure()).isEmpty();
        assertThat(second.commit().error()).isEmpty();
    }

    private TxnError commitAfterFail(Throwable reason) {
        try (var transaction = beginWithRecord(producer, out, "failed")) {
            transaction.fail(reason);
            return error(transaction.commit());
        }
    }
}
