package io.github.kafkatxn.contract.producer.poll;

import static io.github.kafkatxn.contract.producer.poll.Payer.MORE_ORDERS;
import static io.github.kafkatxn.contract.producer.poll.Payer.ORDERS;
import static io.github.kafkatxn.contract.producer.poll.Payer.POLL;
import static io.github.kafkatxn.contract.producer.poll.Payer.pay;
import static io.github.kafkatxn.contract.support.Calls.error;
import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static io.github.kafkatxn.contract.support.WithThreeNodes.REPLICAS;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.result.Action;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The commit compares the ids of the polled topics, also where the request for the offsets has no ids. */
class RecreatedInputTest extends PollFixture {
    @Test
    void aRecreatedInputIsReadFromItsBeginning() {
        assertRecreationIsNoticed();
    }

    @Test
    @WithKafka(nodes = 3, transactionVersion = 1, properties = REPLICAS)
    void withTransactionVersion1ARecreatedInputIsReadFromItsBeginning() {
        assertRecreationIsNoticed();
    }

    @Test
    @WithKafka(nodes = 3, transactionVersion = 1, maxVersions = "OFFSET_FETCH:9", properties = REPLICAS)
    void withoutIdsInOffsetFetchARecreatedInputIsReadFromItsBeginning() {
        assertRecreationIsNoticed();
    }

    @Test
    @WithKafka(nodes = 3, transactionVersion = 1, properties = REPLICAS)
    void aLostAnswerToTheComparisonFailsNoTransaction() {
        FaultRule lost =
                kafka.faults().on(ApiKey.OFFSET_FETCH).clientId("payer").closeAfterHandling();
        payer.settings.property("client.id", "payer");

        payer.start("assign").orderAndPay("a");

        payer.assertPays("a");
        assertThat(lost.hits()).isOne();
        assertThat(payer.errors).isEmpty();
    }

    @Test
    void aTopicThatWasRecreatedWhileTheConsumerHadOtherOnesFailsNoTransaction() {
        payer.start("assign").consumer.position(ORDERS);
        payer.step();
        payer.consumer.assign(List.of(MORE_ORDERS));
        payer.consumer.position(MORE_ORDERS);
        payer.step();
        get(payer.admin.deleteTopics(List.of("orders")).all());
        kafka.createTopics("orders:1");

        payer.consumer.assign(List.of(ORDERS));

        payer.assertPays();
        assertThat(payer.errors).isEmpty();
    }

    @Test
    void anInputOfWhichTheTransactionHasOnlyMarkersIsReadFromItsBeginning() {
        kafka.produceAborted("orders", null, new byte[1], Map.of());
        try (var transaction = payer.start("assign").begin()) {
            payer.repeatUntil(() -> transaction.poll(payer.consumer, POLL), () -> payer.consumer.position(ORDERS) == 2);
            recreateWith("a", "b");

            assertThat(error(transaction.commit()).action()).isEqualTo(Action.ABORT_AND_RESET_POSITIONS);
        }

        payer.assertPays("a", "b");
    }

    /** The group has the same offset as before the failure, but it belongs to the new topic. */
    @Test
    void theCommitOfAnotherOwnerInTheNewTopicStays() {
        payer.start("assign").orderAndPay("a");
        payer.order("deleted");
        try (var transaction = payer.begin()) {
            pay(transaction, payer.awaitRecords(transaction));
            recreateWith("b");
            assertThat(error(transaction.commit()).action()).isEqualTo(Action.ABORT_AND_RESET_POSITIONS);
        }

        try (var other = new Payer(kafka, "other").start("assign")) {
            other.repeatUntil(other::step, () -> other.payments().contains("b"));
        }

        payer.assertPays("a", "b");
    }

    private void recreateWith(String... orders) {
        get(payer.admin.deleteTopics(List.of("orders")).all());
        kafka.createTopics("orders:1");
        payer.order(orders);
    }

    /** The producer has never sent offsets for the topic, so only the consumer knows its old id. */
    private void assertRecreationIsNoticed() {
        payer.start("assign").order("deleted");
        try (var transaction = payer.begin()) {
            pay(transaction, payer.awaitRecords(transaction));
            recreateWith("a", "b");

            assertThat(error(transaction.commit()).action()).isEqualTo(Action.ABORT_AND_RESET_POSITIONS);
        }

        payer.assertPays("a", "b");
    }
}
