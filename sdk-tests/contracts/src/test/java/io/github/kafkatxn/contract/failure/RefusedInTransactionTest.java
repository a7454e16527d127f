package io.github.kafkatxn.contract.failure;

import static io.github.kafkatxn.contract.support.Calls.error;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.OWN;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import java.io.IOException;
import java.time.Duration;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * A call waits long only for an outage. The timeouts of this producer outlast the test, so a call returns only if the
 * refused login ends its wait.
 */
@OnCluster(OWN)
@Execution(ExecutionMode.CONCURRENT)
@SuppressWarnings("FutureReturnValueIgnored")
class RefusedInTransactionTest extends LoginFixture {
    private static final Duration FOR_EVER = Duration.ofMinutes(15);

    @Test
    void aRefusedLoginEndsTheWaitForRecordsAndForTheirAbort() throws IOException {
        String out = topic("out", 1);
        try (var producer = patientProducer()) {
            Transaction<String, String> transaction = beginWithRecord(producer, out);
            renewAtNext(ApiKey.PRODUCE);
            transaction.send(new ProducerRecord<>(out, "second"));

            TxnError failure = error(transaction.commit());

            assertThat(failure.action()).isEqualTo(Action.ABORT_AND_REPLAY);
            assertThat(failure.message()).contains("a broker refuses the login");
            assertThat(transaction.abort().action()).contains(Action.RECREATE);
            assertContinues(producer, out);
        }
    }

    @Test
    void aRefusedLoginEndsTheWaitForACommit() throws IOException {
        String out = topic("out", 1);
        try (var producer = patientProducer()) {
            Transaction<String, String> transaction = beginWithRecord(producer, out);
            renewAtNext(ApiKey.END_TXN);

            TxnError failure = error(transaction.commit());

            assertThat(failure.action()).isEqualTo(Action.RECREATE);
            assertThat(failure.inDoubt()).isTrue();
            assertContinues(producer, out);
        }
    }

    @Test
    void aRefusedLoginEndsTheWaitForAnAbort() throws IOException {
        String out = topic("out", 1);
        try (var producer = patientProducer()) {
            Transaction<String, String> transaction = beginWithRecord(producer, out);
            renewAtNext(ApiKey.END_TXN);

            assertThat(transaction.abort().action()).contains(Action.RECREATE);
            assertContinues(producer, out);
        }
    }

    /** A broker that has just started can refuse one login. The slow responses after it are an outage. */
    @Test
    void oneRefusalEndsNoWaitForRecords() {
        String out = topic("out", 1);
        try (var producer = patientProducer()) {
            Transaction<String, String> transaction = beginWithRecord(producer, out);
            FaultRule refusal = refuseOneLoginAtNext(ApiKey.PRODUCE);
            cluster.faults().on(ApiKey.PRODUCE).fromClients().once().delay(Duration.ofSeconds(6));
            transaction.send(new ProducerRecord<>(out, "second"));

            transaction.commit().orElseThrow();

            assertThat(refusal.hits()).isOne();
            assertThat(values(out)).containsExactly("first", "second");
        }
    }

    @Test
    void aRefusalBeforeTheCommitDoesNotEndItsWait() {
        String out = topic("out", 1);
        try (var producer = patientProducer()) {
            Transaction<String, String> transaction = beginWithRecord(producer, out);
            FaultRule refusal = refuseOneLoginAtNext(ApiKey.PRODUCE);
            cluster.faults().on(ApiKey.END_TXN).once().delay(Duration.ofSeconds(6));
            transaction.send(new ProducerRecord<>(out, "second"));

            transaction.commit().orElseThrow();

            assertThat(refusal.hits()).isOne();
            assertThat(values(out)).containsExactly("first", "second");
        }
    }

    private TransactionalProducer<String, String> patientProducer() {
        ProducerSettings settings = producerSettings().toBuilder()
                .transactionTimeout(FOR_EVER)
                .callTimeout(FOR_EVER)
                .property("delivery.timeout.ms", (int) FOR_EVER.toMillis())
                .build();
        return TransactionalProducer.create(settings, StringSerializer::new, StringSerializer::new);
    }

    private static Transaction<String, String> beginWithRecord(
            TransactionalProducer<String, String> producer, String topic) {
        Transaction<String, String> transaction =
                producer.init().orElseThrow().beginTransaction().orElseThrow();
        assertThat(transaction.send(new ProducerRecord<>(topic, "first"))).succeedsWithin(TIMEOUT);
        return transaction;
    }

    /** The request loses its connection, and the broker refuses each further login with the old password. */
    private void renewAtNext(ApiKey request) throws IOException {
        write("new");
        refuseOldLogin();
        cluster.faults().on(request).fromClients().once().closeBeforeHandling();
    }

    private FaultRule refuseOneLoginAtNext(ApiKey request) {
        cluster.faults().on(request).fromClients().once().closeBeforeHandling();
        return cluster.faults().on(ApiKey.SASL_AUTHENTICATE).once().answerWith(Errors.SASL_AUTHENTICATION_FAILED);
    }

    private void assertContinues(TransactionalProducer<String, String> producer, String topic) {
        Transaction<String, String> next =
                producer.recreate().orElseThrow().beginTransaction().orElseThrow();
        next.send(new ProducerRecord<>(topic, "after"));
        next.commit().orElseThrow();
        assertThat(values(topic)).containsExactly("after");
    }
}
