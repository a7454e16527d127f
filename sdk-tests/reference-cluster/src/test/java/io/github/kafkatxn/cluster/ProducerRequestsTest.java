package io.github.kafkatxn.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The requests that {@link KafkaProducer} sends in three cases: a transaction starts immediately after the previous
 * one, a transaction is empty, or the producer rejects the only record of a transaction.
 */
@Timeout(120)
@SuppressWarnings("FutureReturnValueIgnored") // Whether a record was delivered comes with the commit.
class ProducerRequestsTest extends SingleProducerSetup {
    @Test
    void aNodeRestartsAfterAProducerHasTriedToWriteToTheTransactionLog() {
        ReferenceCluster cluster = start(2);
        try (KafkaProducer<String, String> producer = producer(cluster)) {
            producer.beginTransaction();
            assertThat(producer.send(new ProducerRecord<>("__transaction_state", 0, null, "a")))
                    .failsWithin(Duration.ofSeconds(60));
            producer.abortTransaction();
        }
        assertThat(read(cluster)).isEmpty();

        cluster.stopNode(0);
        cluster.startNode(0);

        assertThat(read(cluster)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void nextTransactionWaitsForTheMarkersOfThePreviousOne(int transactionVersion) throws Exception {
        ReferenceCluster cluster = start(transactionVersion);
        FaultRule markers = cluster.faults().onTransaction(ID).holdBeforeMarkers();
        try (var producer = producer(cluster)) {
            producer.beginTransaction();
            send(producer, "first");
            producer.commitTransaction();
            markers.awaitHit();

            producer.beginTransaction();
            Future<RecordMetadata> second = send(producer, "second");
            Awaitility.await().atMost(Duration.ofSeconds(60)).until(() -> hasReceivedConcurrentTransactions(cluster));
            assertThat(second.isDone()).isFalse();
            markers.release();
            second.get();
            assertThat(read(cluster)).containsExactly("first");
            producer.abortTransaction();

            producer.beginTransaction();
            send(producer, "third");
            producer.commitTransaction();
        }
        assertThat(read(cluster)).containsExactly("first", "third");
        assertThat(cluster.requests().on(ApiKey.INIT_PRODUCER_ID).count()).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void producerSendsNoEndTxnForAnEmptyTransaction(int transactionVersion) throws Exception {
        ReferenceCluster cluster = start(transactionVersion);
        try (var producer = producer(cluster)) {
            producer.beginTransaction();
            producer.commitTransaction();
            producer.beginTransaction();
            producer.abortTransaction();
            assertThat(ends(cluster)).isZero();

            producer.beginTransaction();
            send(producer, "one");
            producer.commitTransaction();
            assertThat(ends(cluster)).isEqualTo(1);

            producer.beginTransaction();
            producer.abortTransaction();
            producer.beginTransaction();
            producer.commitTransaction();
            assertThat(ends(cluster)).isEqualTo(1);

            producer.beginTransaction();
            send(producer, "two");
            producer.commitTransaction();
            assertThat(ends(cluster)).isEqualTo(2);
        }
        assertThat(read(cluster)).containsExactly("one", "two");
        assertThat(cluster.requests().on(ApiKey.INIT_PRODUCER_ID).count()).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void producerSendsNoEndTxnIfTheOnlyRecordWasRejected(int transactionVersion) throws Exception {
        ReferenceCluster cluster = start(transactionVersion);
        try (var producer = producer(cluster)) {
            producer.beginTransaction();
            refuseTooLarge(producer);
            producer.abortTransaction();

            producer.beginTransaction();
            refuseTooLarge(producer);
            assertThatThrownBy(producer::commitTransaction).isInstanceOf(KafkaException.class);
            producer.abortTransaction();

            producer.beginTransaction();
            assertThatThrownBy(() -> send(producer, BAD)).isInstanceOf(SerializationException.class);
            producer.abortTransaction();

            // KafkaProducer allows this commit although send() has failed. The SDK refuses it.
            producer.beginTransaction();
            assertThatThrownBy(() -> send(producer, BAD)).isInstanceOf(SerializationException.class);
            producer.commitTransaction();
            assertThat(ends(cluster)).isZero();
            assertThat(cluster.requests().on(ApiKey.PRODUCE).count()).isZero();

            producer.beginTransaction();
            send(producer, "good");
            producer.commitTransaction();
            assertThat(ends(cluster)).isEqualTo(1);
        }
        assertThat(read(cluster)).containsExactly("good");
    }

    /** Whether the producer has received CONCURRENT_TRANSACTIONS from the coordinator or from a partition leader. */
    private static boolean hasReceivedConcurrentTransactions(ReferenceCluster cluster) {
        return cluster.requests().onAny().fromClients().answered().list().stream()
                .flatMap(request -> request.answer().stream())
                .anyMatch(answer -> (answer instanceof ProduceResponseData produced
                                && DataRequests.only(produced).errorCode() == Errors.CONCURRENT_TRANSACTIONS.code())
                        || (answer instanceof AddPartitionsToTxnResponseData added
                                && added.resultsByTopicV3AndBelow().stream()
                                        .flatMap(topic -> topic.resultsByPartition().stream())
                                        .anyMatch(partition -> partition.partitionErrorCode()
                                                == Errors.CONCURRENT_TRANSACTIONS.code())));
    }

    private static int ends(ReferenceCluster cluster) {
        return cluster.requests().on(ApiKey.END_TXN).count();
    }

    private static void refuseTooLarge(KafkaProducer<String, String> producer) {
        Future<RecordMetadata> refused = send(producer, "x".repeat(2_000));
        assertThatThrownBy(refused::get)
                .isInstanceOf(ExecutionException.class)
                .hasCauseInstanceOf(RecordTooLargeException.class);
    }
}
