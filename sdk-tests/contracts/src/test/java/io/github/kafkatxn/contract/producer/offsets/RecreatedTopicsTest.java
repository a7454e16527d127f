package io.github.kafkatxn.contract.producer.offsets;

import static io.github.kafkatxn.contract.producer.offsets.OffsetsFixture.IN;
import static io.github.kafkatxn.contract.producer.offsets.OffsetsFixture.OTHER;
import static io.github.kafkatxn.contract.producer.offsets.OffsetsFixture.offsets;
import static io.github.kafkatxn.contract.producer.offsets.OffsetsFixture.sendExpectingError;
import static io.github.kafkatxn.contract.support.Calls.OWN_THREAD;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionListener.OffsetsPath;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.ErrorCategory;
import io.github.kafkatxn.result.RecreatedTopicException;
import io.github.kafkatxn.result.TxnError;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * An input topic is deleted and created again before or while its offsets are sent. The producer rejects the old
 * offsets.
 */
@Timeout(180)
@WithKafka
class RecreatedTopicsTest {

    @Test
    void aRecreatedTopicIsDetectedBeforeTheDeadline(ReferenceCluster cluster) {
        try (OffsetsFixture fixture = new OffsetsFixture(cluster, Duration.ofMinutes(10))) {
            fixture.commit(5, IN, OTHER);
            recreate(fixture);
            Transaction<String, String> transaction = fixture.begin();
            // The call timeout is longer than the limit of this test, so the call must end before its deadline.
            TxnError error = sendExpectingError(transaction, IN, OTHER);

            assertRecreated(error);
            fixture.assertAbortKeepsProducerUsable(transaction);
            fixture.commit(3, IN); // The error is returned only once, so this offset is for the new topic.
        }
    }

    /** The consumer outlives the producer, and still has its positions in the deleted topic. */
    @Test
    void theSuccessorOfAProducerDetectsARecreatedTopic(ReferenceCluster cluster) {
        try (OffsetsFixture fixture = new OffsetsFixture(cluster)) {
            fixture.commit(5, IN, OTHER);
            recreate(fixture);
            // The second producer sends no offsets, so it must pass on what it has inherited.
            try (var third =
                    fixture.producer.recreate().orElseThrow().recreate().orElseThrow()) {
                try (var transaction = third.beginTransaction().orElseThrow()) {
                    assertRecreated(sendExpectingError(transaction, IN, OTHER));
                }
                commitOffsets(third, IN, OTHER);
            }
        }
    }

    @Test
    void theSuccessorDoesNotReportARecreatedTopicAgain(ReferenceCluster cluster) {
        try (OffsetsFixture fixture = new OffsetsFixture(cluster)) {
            fixture.commit(9, IN, OTHER);
            recreate(fixture);
            assertRecreated(sendExpectingError(fixture.begin(), IN, OTHER));

            try (var successor = fixture.producer.recreate().orElseThrow()) {
                commitOffsets(successor, IN, OTHER);
            }
            assertThat(fixture.committed(IN)).isEqualTo(5);
        }
    }

    /** The producer reports the new topic only once. Without that report, the application would skip its records. */
    @Test
    void anOutputThatFailsDuringTheOffsetsDoesNotHideARecreatedTopic(ReferenceCluster cluster) {
        try (OffsetsFixture fixture = new OffsetsFixture(cluster)) {
            fixture.commit(5, IN);
            recreate(fixture);
            Transaction<String, String> transaction = fixture.begin();

            assertRecreated(failOutputDuringOffsets(cluster, transaction, Errors.TRANSACTION_ABORTABLE));
            fixture.assertAbortKeepsProducerUsable(transaction);
        }
    }

    @Test
    void withoutARecreatedTopicTheFailureOfTheOutputStays(ReferenceCluster cluster) {
        try (OffsetsFixture fixture = new OffsetsFixture(cluster)) {
            cluster.faults().on(ApiKey.TXN_OFFSET_COMMIT).answerWith(Errors.UNKNOWN_MEMBER_ID);

            TxnError error = failOutputDuringOffsets(cluster, fixture.begin(), Errors.INVALID_RECORD);

            assertThat(error.action()).isEqualTo(Action.STOP);
            assertThat(error.recordLevel()).isTrue();
        }
    }

    @Test
    void aFenceIsNoticedAfterTheReportOfARecreatedTopic(ReferenceCluster cluster) {
        try (OffsetsFixture fixture = new OffsetsFixture(cluster)) {
            fixture.commit(5, IN);
            recreate(fixture);
            Transaction<String, String> transaction = fixture.begin();
            OffsetsFixture.get(fixture.admin.fenceProducers(List.of("id")).all());

            assertRecreated(failOutputDuringOffsets(cluster, transaction, Errors.PRODUCER_FENCED));
            transaction.close();
            assertThat(fixture.producer.beginTransaction().action()).contains(Action.RECREATE);
        }
    }

    /** {@return the error of the commit} The output fails after the call for the offsets has begun. */
    private static TxnError failOutputDuringOffsets(
            ReferenceCluster cluster, Transaction<String, String> transaction, Errors ofOutput) {
        cluster.faults().on(ApiKey.PRODUCE).answerWith(ofOutput);
        Supplier<Optional<ConsumerGroupMetadata>> member = () -> {
            assertThat(transaction.send(new ProducerRecord<>("out", "a"))).failsWithin(Duration.ofMinutes(1));
            return Optional.of(OffsetsFixture.group());
        };
        transaction.sendOffsetsWithoutFlush(offsets(6, IN), member, Map.of());
        return transaction.commit().error().orElseThrow();
    }

    private static void commitOffsets(TransactionalProducer<String, String> producer, TopicPartition... partitions) {
        var transaction = producer.beginTransaction().orElseThrow();
        OffsetsFixture.send(transaction, partitions).orElseThrow();
        transaction.commit().orElseThrow();
    }

    /** These are the first offsets of the producer, so only the caller knows the id of the deleted topic. */
    @Test
    void aTopicRecreatedAfterItsRecordsWereReadIsDetected(ReferenceCluster cluster) {
        try (OffsetsFixture fixture = new OffsetsFixture(cluster)) {
            Map<String, Uuid> read = Map.of("in", fixture.topicId("in"));
            recreate(fixture);
            Transaction<String, String> transaction = fixture.begin();
            TxnError error = transaction
                    .sendOffsetsToTransaction(offsets(5, IN, OTHER), OffsetsFixture.group(), read)
                    .error()
                    .orElseThrow();

            assertRecreated(error);
            fixture.assertAbortKeepsProducerUsable(transaction);
        }
    }

    /** The topic id of the caller replaces the id that the producer remembers. */
    @Test
    void offsetsWithTheIdOfTheNewTopicAreCommitted(ReferenceCluster cluster) {
        try (OffsetsFixture fixture = new OffsetsFixture(cluster)) {
            fixture.commit(5, IN);
            recreate(fixture);
            Transaction<String, String> transaction = fixture.begin();
            transaction
                    .sendOffsetsToTransaction(
                            offsets(1, IN), OffsetsFixture.group(), Map.of("in", fixture.topicId("in")))
                    .orElseThrow();
            transaction.commit().orElseThrow();

            assertThat(fixture.committed(IN)).isEqualTo(1);
        }
    }

    /** The producer still compares the id that it remembers. */
    @Test
    void aZeroTopicIdIsIgnored(ReferenceCluster cluster) {
        try (OffsetsFixture fixture = new OffsetsFixture(cluster)) {
            Map<String, Uuid> zero = Map.of("in", Uuid.ZERO_UUID);
            Transaction<String, String> first = fixture.begin();
            first.sendOffsetsToTransaction(offsets(5, IN), OffsetsFixture.group(), zero)
                    .orElseThrow();
            first.commit().orElseThrow();
            assertThat(fixture.paths()).containsExactly(OffsetsPath.TOPIC_IDS);

            recreate(fixture);
            Transaction<String, String> next = fixture.begin();
            TxnError error = next.sendOffsetsToTransaction(offsets(6, IN), OffsetsFixture.group(), zero)
                    .error()
                    .orElseThrow();
            assertRecreated(error);
            fixture.assertAbortKeepsProducerUsable(next);
        }
    }

    /** The broker accepts the old offsets for the new topic, because the request contains only the name. */
    @Test
    @WithKafka(maxVersions = "TXN_OFFSET_COMMIT:5")
    void aRecreatedTopicIsDetectedAfterARequestByName(ReferenceCluster cluster) {
        try (OffsetsFixture fixture = new OffsetsFixture(cluster)) {
            fixture.commit(5, IN, OTHER);
            recreate(fixture);
            Transaction<String, String> transaction = fixture.begin();
            TxnError error = sendExpectingError(transaction, IN, OTHER);

            assertRecreated(error);
            assertThat(fixture.versions()).containsExactly(5, 5);
            fixture.assertAbortKeepsProducerUsable(transaction);
            assertThat(fixture.committed(OTHER)).isEqualTo(5);
        }
    }

    /** Before Apache Kafka 4.1, OffsetFetch has no topic ids either. */
    @Test
    @WithKafka(maxVersions = {"TXN_OFFSET_COMMIT:5", "OFFSET_FETCH:9"})
    @SuppressWarnings("JUnitMethodInvoked") // It builds on that scenario.
    void aRecreatedTopicIsDetectedWithAMetadataRequest(ReferenceCluster cluster) {
        aRecreatedTopicIsDetectedAfterARequestByName(cluster);
    }

    @Test
    @WithKafka(maxVersions = "TXN_OFFSET_COMMIT:5")
    @SuppressWarnings("JUnitMethodInvoked") // It builds on that scenario.
    void aTopicRecreatedAfterItsRecordsWereReadIsDetectedAfterARequestByName(ReferenceCluster cluster) {
        aTopicRecreatedAfterItsRecordsWereReadIsDetected(cluster);
    }

    @Test
    @WithKafka(maxVersions = "TXN_OFFSET_COMMIT:5")
    @SuppressWarnings("JUnitMethodInvoked") // It builds on that scenario.
    void aTopicRecreatedBetweenTwoRequestsByNameIsDetected(ReferenceCluster cluster) {
        aTopicRecreatedBetweenTwoRequestsIsDetected(cluster);
    }

    /** The broker has accepted the offsets by name. The producer retries until it can compare the topic ids. */
    @Test
    @WithKafka(maxVersions = "TXN_OFFSET_COMMIT:5")
    void failedMetadataRequestsDoNotPreventTheDetection(ReferenceCluster cluster) {
        try (OffsetsFixture fixture = new OffsetsFixture(cluster)) {
            fixture.commit(5, IN);
            recreate(fixture);
            FaultRule lost = cluster.faults()
                    .on(ApiKey.METADATA)
                    .topic("in")
                    .clientId("producer-id")
                    .times(2)
                    .closeBeforeHandling();
            Transaction<String, String> transaction = fixture.begin();
            TxnError error = sendExpectingError(transaction, IN);

            assertThat(lost.hits()).isEqualTo(2);
            assertRecreated(error);
            fixture.assertAbortKeepsProducerUsable(transaction);
        }
    }

    @Test
    void aTopicRecreatedBetweenTwoRequestsIsDetected(ReferenceCluster cluster) {
        try (OffsetsFixture fixture = new OffsetsFixture(cluster)) {
            Transaction<String, String> transaction = fixture.begin();
            TxnError error = fixture.sendExpectingErrorDuring(transaction, () -> recreate(fixture), IN, OTHER);

            assertRecreated(error);
            fixture.assertAbortKeepsProducerUsable(transaction);
        }
    }

    /** At first the topic does not exist, so the producer waits. */
    @Test
    void aTopicRecreatedDuringTheCallIsDetected(ReferenceCluster cluster) {
        try (OffsetsFixture fixture = new OffsetsFixture(cluster)) {
            fixture.commit(5, IN);
            fixture.deleteTopic("in");
            FaultRule requested = cluster.faults()
                    .on(ApiKey.METADATA)
                    .topic("in")
                    .clientId("producer-id")
                    .observe();
            Transaction<String, String> transaction = fixture.begin();
            CompletableFuture<Void> created = CompletableFuture.runAsync(
                    () -> {
                        requested.awaitHits(1);
                        fixture.createTopic("in", 2);
                    },
                    OWN_THREAD);
            TxnError error = sendExpectingError(transaction, IN);
            created.join();

            assertRecreated(error);
            fixture.assertAbortKeepsProducerUsable(transaction);
        }
    }

    /** A broker that does not know the new topic yet answers with the old id. The producer requests it again. */
    @Test
    void aTopicIdFromStaleMetadataIsRequestedAgain(ReferenceCluster cluster) {
        try (OffsetsFixture fixture = new OffsetsFixture(cluster)) {
            fixture.commit(5, IN);
            FaultRule stale = cluster.faults()
                    .on(ApiKey.METADATA)
                    .topic("in")
                    .clientId("producer-id")
                    .times(2)
                    .answerAsOfNow();
            recreate(fixture);
            Transaction<String, String> transaction = fixture.begin();
            TxnError error = sendExpectingError(transaction, IN);

            assertThat(stale.hits()).isEqualTo(2);
            assertRecreated(error);
            fixture.assertAbortKeepsProducerUsable(transaction);
        }
    }

    private static void recreate(OffsetsFixture fixture) {
        fixture.deleteTopic("in");
        fixture.createTopic("in", 2);
    }

    private static void assertRecreated(TxnError error) {
        assertThat(error.category()).isEqualTo(ErrorCategory.ABORTABLE);
        assertThat(error.action()).isEqualTo(Action.ABORT_AND_RESET_POSITIONS);
        assertThat(error.cause())
                .isInstanceOf(RecreatedTopicException.class)
                .hasMessageContaining("topic recreated: in");
        assertThat(error.partitions()).containsOnlyKeys(IN);
    }
}
