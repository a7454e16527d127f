package io.github.kafkatxn.contract.failure;

import static io.github.kafkatxn.contract.support.Calls.error;
import static io.github.kafkatxn.contract.support.Calls.retry;
import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.Fault;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.producer.internal.core.BareProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;

/**
 * A call waits long only for an outage. The timeouts of this producer outlast the test, so a call returns only if the
 * refused login ends its wait.
 */
@Timeout(value = 120, threadMode = ThreadMode.SEPARATE_THREAD)
@SuppressWarnings("FutureReturnValueIgnored")
class RefusedInTransactionTest {
    private static final Duration FOR_EVER = Duration.ofMinutes(15);
    private static final String OUT = "out";
    private static final int LEADER = 0;
    private static final int COORDINATOR = 1;

    @AutoClose
    private final ReferenceCluster cluster = ReferenceCluster.start(
            ClusterSettings.builder().nodes(2).superUser("app", "app-secret").build());

    /** A loop or a processor then creates a new client, which may have a renewed password. */
    @Test
    void aRefusedLoginEndsTheWaitOfAnEngineForRecordsAndForTheirAbort() {
        try (var producer = BareProducer.create(patientSettings(), StringSerializer::new, StringSerializer::new)) {
            var transaction = producer.init().orElseThrow().beginTransaction().orElseThrow();
            assertThat(transaction.send(new ProducerRecord<>(OUT, "first"), null, false))
                    .succeedsWithin(FOR_EVER);
            refuseAtLeader();
            transaction.send(new ProducerRecord<>(OUT, "second"), null, false);

            TxnError failure = error(transaction.commit());

            assertThat(failure.action()).isEqualTo(Action.ABORT_AND_REPLAY);
            assertThat(failure.message()).contains("a broker refuses the authentication");
            assertThat(transaction.abort().action()).contains(Action.RECREATE);
        }
    }

    /** The password is valid, but the directory of the brokers is away for longer than an engine would wait. */
    @Test
    @Tag("exhaustive")
    void theRecordsOfAnApplicationOutlastRefusedLogins() {
        try (var producer = patientProducer()) {
            Transaction<String, String> transaction = beginWithRecord(producer);
            FaultRule refusals = refuseAtLeader();
            transaction.send(new ProducerRecord<>(OUT, "second"));
            refusals.awaitHit();
            CompletableFuture.delayedExecutor(9, TimeUnit.SECONDS).execute(refusals::remove);

            transaction.commit().orElseThrow();

            assertThat(cluster.records(OUT)).extracting(TopicRecord::value).containsExactly("first", "second");
            assertThat(producer.beginTransaction().orElseThrow().abort().error())
                    .isEmpty();
        }
    }

    /** The password was renewed. The connection to the coordinator is still open, so each abort succeeds. */
    @Test
    @Tag("exhaustive")
    void anApplicationGetsANewClientAfterRefusedLoginsHaveOutlastedItsRecords() {
        ProducerSettings settings = patientSettings().toBuilder()
                .property("request.timeout.ms", 5_000)
                .property("delivery.timeout.ms", 9_000)
                .build();
        try (var producer = TransactionalProducer.create(settings, StringSerializer::new, StringSerializer::new)) {
            beginWithRecord(producer).abort().orElseThrow();
            FaultRule refusals = refuseAtLeader();

            TxnError failure = eventually("an action other than a replay")
                    .pollInSameThread()
                    .until(() -> failToCommit(producer), error -> error.action() != Action.ABORT_AND_REPLAY);

            assertThat(failure.action()).isEqualTo(Action.RECREATE);
            assertThat(failure.message()).contains("a broker refuses the authentication");
            refusals.remove();
            assertContinues(producer);
        }
    }

    @Test
    @Tag("exhaustive")
    void anApplicationLearnsOfRefusedLoginsAtItsCallTimeout() {
        ProducerSettings settings = patientSettings().toBuilder()
                .callTimeout(Duration.ofSeconds(2))
                .closeTimeout(Duration.ofMillis(100))
                .build();
        try (var producer = TransactionalProducer.create(settings, StringSerializer::new, StringSerializer::new)) {
            Transaction<String, String> transaction = beginWithRecord(producer);
            FaultRule refusals = refuseAtLeader();
            transaction.send(new ProducerRecord<>(OUT, "second"));
            refusals.awaitHit();

            assertThat(error(transaction.commit()).message()).contains("a broker refuses the authentication");
        }
    }

    @Test
    void aRefusedLoginEndsTheWaitForACommit() {
        try (var producer = patientProducer()) {
            Transaction<String, String> transaction = beginWithRecord(producer);
            refuseAtCoordinator();

            TxnError failure = error(transaction.commit());

            assertThat(failure.action()).isEqualTo(Action.RECREATE);
            assertThat(failure.inDoubt()).isTrue();
            assertContinues(producer);
        }
    }

    @Test
    void aRefusedLoginEndsTheWaitForAnAbort() {
        try (var producer = patientProducer()) {
            Transaction<String, String> transaction = beginWithRecord(producer);
            refuseAtCoordinator();

            assertThat(transaction.abort().action()).contains(Action.RECREATE);
            assertContinues(producer);
        }
    }

    @Test
    void aRefusalBeforeTheCommitDoesNotEndItsWait() {
        try (var producer = patientProducer()) {
            Transaction<String, String> transaction = beginWithRecord(producer);
            FaultRule refusal = refuseOneLoginAtNext(ApiKey.PRODUCE);
            cluster.faults().on(ApiKey.END_TXN).once().delay(Duration.ofSeconds(6));
            transaction.send(new ProducerRecord<>(OUT, "second"));

            transaction.commit().orElseThrow();

            assertThat(refusal.hits()).isOne();
            assertThat(cluster.records(OUT)).extracting(TopicRecord::value).containsExactly("first", "second");
        }
    }

    private TransactionalProducer<String, String> patientProducer() {
        return TransactionalProducer.create(patientSettings(), StringSerializer::new, StringSerializer::new);
    }

    private ProducerSettings patientSettings() {
        ProducerSettings settings = ProducerSettings.builder()
                .transactionalId("id")
                .property("security.protocol", "SASL_PLAINTEXT")
                .property("sasl.mechanism", "PLAIN")
                .property("sasl.jaas.config", LoginFixture.login("app"))
                .transactionTimeout(FOR_EVER)
                .callTimeout(FOR_EVER)
                .property("delivery.timeout.ms", (int) FOR_EVER.toMillis())
                .bootstrapServers(cluster.bootstrapServers().split(",", -1)[LEADER])
                .build();
        cluster.createTopics(OUT);
        cluster.moveLeader(new TopicPartition(OUT, 0), LEADER);
        try (var first = TransactionalProducer.create(settings, StringSerializer::new, StringSerializer::new)) {
            first.init().orElseThrow(); // creates __transaction_state
        }
        cluster.moveTransactionCoordinator(settings.transactionalId(), COORDINATOR);
        return settings;
    }

    private static Transaction<String, String> beginWithRecord(TransactionalProducer<String, String> producer) {
        Transaction<String, String> transaction =
                retry(producer::init).orElseThrow().beginTransaction().orElseThrow();
        assertThat(transaction.send(new ProducerRecord<>(OUT, "first"))).succeedsWithin(FOR_EVER);
        return transaction;
    }

    private static TxnError failToCommit(TransactionalProducer<String, String> producer) {
        return producer.beginTransaction()
                .fold(
                        transaction -> {
                            try (transaction) {
                                transaction.send(new ProducerRecord<>(OUT, "refused"));
                                return error(transaction.commit());
                            }
                        },
                        refusal -> refusal);
    }

    private FaultRule refuseAtLeader() {
        cluster.faults().on(ApiKey.PRODUCE).fromClients().once().closeBeforeHandling();
        return logins(LEADER).everyTime().answerWith(Errors.SASL_AUTHENTICATION_FAILED);
    }

    /** KafkaProducer finds its coordinator through the other node, and drops the request at the refusal. */
    private void refuseAtCoordinator() {
        cluster.faults().on(ApiKey.END_TXN).once().closeBeforeHandling();
        logins(COORDINATOR).once().answerWith(Errors.SASL_AUTHENTICATION_FAILED);
    }

    private FaultRule refuseOneLoginAtNext(ApiKey request) {
        cluster.faults().on(request).fromClients().once().closeBeforeHandling();
        return logins(LEADER).once().answerWith(Errors.SASL_AUTHENTICATION_FAILED);
    }

    private void assertContinues(TransactionalProducer<String, String> producer) {
        Transaction<String, String> next =
                producer.recreate().orElseThrow().beginTransaction().orElseThrow();
        next.send(new ProducerRecord<>(OUT, "after"));
        next.commit().orElseThrow();
        assertThat(cluster.records(OUT)).extracting(TopicRecord::value).containsExactly("after");
    }

    private Fault logins(int node) {
        return cluster.faults().on(ApiKey.SASL_AUTHENTICATE).fromClients().node(node);
    }
}
