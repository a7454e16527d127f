package io.github.kafkatxn.contract.failure;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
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
import io.github.kafkatxn.result.TxnResult;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * KafkaProducer drops the request for which it connects to its coordinator, if that login is refused. Each repetition
 * of the call then waits for the dropped request. The other broker, which finds the coordinator, accepts each login.
 */
@OnCluster(OWN)
class DroppedCallTest extends LoginFixture {
    private static final int OTHER = 0;
    private static final int COORDINATOR = 1;

    private ProducerSettings settings;

    @Override
    int nodes() {
        return 2;
    }

    @BeforeEach
    void separateLeaderAndCoordinator() {
        settings = producerSettings().toBuilder()
                .bootstrapServers(cluster.bootstrapServers().split(",", -1)[OTHER])
                .property("max.block.ms", 2_000)
                .callTimeout(Duration.ofSeconds(2))
                .build();
        cluster.createTopics("out");
        cluster.moveLeader(new TopicPartition("out", 0), OTHER);
        try (var first = producer()) {
            TxnResult.repeat(first::init, atMost(20)).orElseThrow();
        }
        cluster.moveTransactionCoordinator(settings.transactionalId(), COORDINATOR);
    }

    /**
     * A client that has its metadata before the init asks any broker for the coordinator. A refusal of that login fails
     * the init at once, and drops nothing. So the metadata names only the other broker.
     */
    @Test
    void aRepeatedInitSucceeds() {
        cluster.faults()
                .on(ApiKey.METADATA)
                .fromClients()
                .everyTime()
                .changeAnswer(
                        MetadataResponseData.class,
                        answer -> answer.brokers().removeIf(broker -> broker.nodeId() == COORDINATOR));
        FaultRule refusal = refuseOneLoginAt(COORDINATOR);

        try (var producer = producer()) {
            assertThat(TxnResult.repeat(producer::init, atMost(5)).error()).isEmpty();
        }
        assertThat(refusal.hits()).isOne();
    }

    @Test
    void aRepeatedCommitEndsInDoubt() {
        try (var producer = producer()) {
            var transaction = withRecord(producer);
            refuseOneLoginAt(COORDINATOR);
            cluster.faults().on(ApiKey.END_TXN).once().closeBeforeHandling();

            TxnError error =
                    TxnResult.repeat(transaction::commit, atMost(5)).error().orElseThrow();

            assertThat(error.action()).isEqualTo(Action.RECREATE);
            assertThat(error.inDoubt()).isTrue();
            assertThat(error.message()).contains("refused an authentication");
            TxnResult.repeat(producer::recreate, atMost(20)).orElseThrow();
            TxnResult.repeat(withRecord(producer)::commit, atMost(20)).orElseThrow();
        }
        eventually("the record").untilAsserted(() -> assertThat(values("out")).containsExactly("value"));
    }

    @Test
    void aCommitThatIsOnlySlowIsRepeatedAfterAnEarlierRefusal() {
        try (var producer = producer()) {
            var transaction = withRecord(producer);
            FaultRule refusal = refuseOneLoginAt(OTHER);
            cluster.faults().on(ApiKey.PRODUCE).fromClients().once().closeBeforeHandling();
            var second = transaction.send(new ProducerRecord<>("out", "second"));
            assertThat(second).succeedsWithin(TIMEOUT);
            assertThat(refusal.hits()).isOne();
            var held = cluster.faults().on(ApiKey.END_TXN).everyTime().holdAnswer();

            assertThat(transaction.commit().error().map(TxnError::action)).contains(Action.RETRY_CALL);

            held.release();
            held.remove();
            assertThat(TxnResult.repeat(transaction::commit, atMost(20)).error())
                    .isEmpty();
        }
    }

    private TransactionalProducer<String, String> producer() {
        return TransactionalProducer.create(settings, StringSerializer::new, StringSerializer::new);
    }

    private static Transaction<String, String> withRecord(TransactionalProducer<String, String> producer) {
        var transaction = TxnResult.repeat(producer::init, atMost(20))
                .orElseThrow()
                .beginTransaction()
                .orElseThrow();
        assertThat(transaction.send(new ProducerRecord<>("out", "value"))).succeedsWithin(TIMEOUT);
        return transaction;
    }

    private FaultRule refuseOneLoginAt(int node) {
        return cluster.faults()
                .on(ApiKey.SASL_AUTHENTICATE)
                .fromClients()
                .node(node)
                .once()
                .answerWith(Errors.SASL_AUTHENTICATION_FAILED);
    }

    private static BooleanSupplier atMost(int repetitions) {
        int[] left = {repetitions};
        return () -> left[0]-- > 0;
    }
}
