package io.github.kafkatxn.contract.producer.offsets;

import static io.github.kafkatxn.contract.producer.offsets.OffsetsFixture.IN;
import static io.github.kafkatxn.contract.producer.offsets.OffsetsFixture.OTHER;
import static io.github.kafkatxn.contract.producer.offsets.OffsetsFixture.send;
import static io.github.kafkatxn.contract.producer.offsets.OffsetsFixture.sendExpectingError;
import static io.github.kafkatxn.contract.support.Calls.OWN_THREAD;
import static io.github.kafkatxn.contract.support.Calls.retry;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.internal.wire.BrokerConnections;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnResult;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.Errors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A connection fails, the coordinator moves, the thread is interrupted, or the producer is closed. */
@Timeout(180)
@WithKafka
@Tag("exhaustive")
class OffsetConnectionsTest {

    @ParameterizedTest
    @EnumSource(names = {"CLOSED_BEFORE_HANDLING", "CLOSED_AFTER_HANDLING"})
    void aClosedConnectionIsOpenedAgain(LostRequest request, ReferenceCluster cluster) {
        try (OffsetsFixture fixture = new OffsetsFixture(cluster)) {
            fixture.commit(5, IN);
            FaultRule lost = request.apply(cluster.faults().on(ApiKey.TXN_OFFSET_COMMIT));
            fixture.commit(6, IN, OTHER);

            assertThat(lost.hits()).isOne();
            assertThat(fixture.versions()).containsExactly(6, 6, 6);
        }
    }

    @ParameterizedTest
    @EnumSource(
            value = ApiKey.class,
            names = {"METADATA", "FIND_COORDINATOR", "API_VERSIONS"})
    void aLostMetadataCoordinatorOrVersionRequestIsSentAgain(ApiKey request, ReferenceCluster cluster) {
        try (OffsetsFixture fixture = new OffsetsFixture(cluster)) {
            cluster.faults().on(request).clientId("producer-id").closeBeforeHandling();

            fixture.commit(5, IN);
        }
    }

    /** The producer notices the closed connection before it sends the request, so the call needs no retry. */
    @Test
    void aConnectionClosedBetweenTwoCallsIsOpenedAgain(ReferenceCluster cluster) {
        try (OffsetsFixture fixture = new OffsetsFixture(cluster)) {
            fixture.commit(5, IN);
            cluster.stopNode(0);
            cluster.startNode(0);
            fixture.commit(6, IN);

            assertThat(fixture.versions()).containsExactly(6, 6);
            assertThat(fixture.retries()).isEmpty();
        }
    }

    /** A broker answers the requests of a connection in order, so the next request must use a new connection. */
    @ParameterizedTest
    @EnumSource(
            value = ApiKey.class,
            names = {"METADATA", "FIND_COORDINATOR", "TXN_OFFSET_COMMIT"})
    void aRequestWithoutAnswerDoesNotBlockTheNextOne(ApiKey key, ReferenceCluster cluster) {
        try (OffsetsFixture fixture = new OffsetsFixture(cluster, Duration.ofSeconds(1))) {
            FaultRule lost = cluster.faults().on(key).clientId("producer-id").dropBeforeHandling();
            Transaction<String, String> transaction = fixture.begin();
            TxnError error = sendExpectingError(transaction, IN);

            assertThat(lost.hits()).isOne();
            assertThat(error.action()).isEqualTo(Action.ABORT_AND_REPLAY);
            assertThat(error.partitions()).containsOnlyKeys(IN);
            fixture.assertAbortKeepsProducerUsable(transaction);
        }
    }

    /** An abort during an outage can also end the transaction before it, if the brokers have skipped its marker. */
    @Test
    void theOffsetsOutlastAnOutageThatIsLongerThanMaxBlockMs(ReferenceCluster cluster) {
        try (OffsetsFixture fixture =
                new OffsetsFixture(cluster, Duration.ofSeconds(60), Map.of("max.block.ms", 500))) {
            FaultRule lost =
                    cluster.faults().on(ApiKey.TXN_OFFSET_COMMIT).times(2).dropBeforeHandling();

            fixture.commit(5, IN);

            assertThat(lost.hits()).isEqualTo(2);
        }
    }

    @Test
    void aConnectionThatIsNotReadyInTimeDoesNotBlockTheNextCall(ReferenceCluster cluster) {
        try (OffsetsFixture fixture = new OffsetsFixture(cluster, Duration.ofSeconds(2))) {
            FaultRule lost = cluster.faults()
                    .on(ApiKey.API_VERSIONS)
                    .clientId("producer-id")
                    .dropBeforeHandling();
            Transaction<String, String> transaction = fixture.begin();
            sendExpectingError(transaction, IN);

            assertThat(lost.hits()).isOne();
            fixture.assertAbortKeepsProducerUsable(transaction);
        }
    }

    /** The broker may receive a request after the call has timed out and the next transaction has begun. */
    @Test
    void aDelayedRequestDoesNotChangeTheNextTransaction(ReferenceCluster cluster) {
        try (OffsetsFixture fixture = new OffsetsFixture(cluster, Duration.ofSeconds(1))) {
            fixture.commit(5, IN);
            FaultRule held = cluster.faults().on(ApiKey.TXN_OFFSET_COMMIT).hold();
            Transaction<String, String> late = fixture.begin();
            sendExpectingError(late, OTHER);
            retry(late::abort).orElseThrow();
            Transaction<String, String> next = fixture.begin();
            send(next, IN).orElseThrow();
            held.release();
            retry(next::commit).orElseThrow();

            assertThat(fixture.committed(OTHER)).isEqualTo(-1);
        }
    }

    @Test
    @WithKafka(nodes = 3)
    void theCoordinatorMovesBetweenTransactionsAndDuringOne(ReferenceCluster cluster) {
        try (OffsetsFixture fixture = new OffsetsFixture(cluster)) {
            fixture.commit(5, IN);
            int coordinator = cluster.leader(cluster.groupPartition(OffsetsFixture.GROUP));
            cluster.moveGroupCoordinator(OffsetsFixture.GROUP, (coordinator + 1) % 3);
            fixture.commit(6, IN);

            FaultRule held = cluster.faults().on(ApiKey.TXN_OFFSET_COMMIT).hold();
            CompletableFuture<Void> moved = CompletableFuture.runAsync(
                    () -> {
                        held.awaitHit();
                        cluster.moveGroupCoordinator(OffsetsFixture.GROUP, (coordinator + 2) % 3);
                        held.release();
                    },
                    OWN_THREAD);
            fixture.commit(7, IN);
            moved.join();
        }
    }

    @Test
    @WithKafka(nodes = 3)
    void theCoordinatorStopsAndAnotherBrokerReplacesIt(ReferenceCluster cluster) {
        try (OffsetsFixture fixture = new OffsetsFixture(cluster)) {
            fixture.commit(5, IN);
            int coordinator = cluster.leader(cluster.groupPartition(OffsetsFixture.GROUP));
            cluster.moveTransactionCoordinator("id", (coordinator + 1) % 3);
            cluster.stopNode(coordinator);
            fixture.commit(6, IN);
        }
    }

    @Test
    void anInterruptDoesNotEndTheCallAndItsFlagIsRestored(ReferenceCluster cluster) {
        try (OffsetsFixture fixture = new OffsetsFixture(cluster)) {
            fixture.commit(5, IN);
            FaultRule held = cluster.faults().on(ApiKey.TXN_OFFSET_COMMIT).hold();
            Thread owner = Thread.currentThread();
            CompletableFuture<Void> interrupted = CompletableFuture.runAsync(
                    () -> {
                        held.awaitHit();
                        owner.interrupt();
                        held.release();
                    },
                    OWN_THREAD);
            Transaction<String, String> transaction = fixture.begin();
            TxnResult<?> result = send(transaction, IN);
            boolean flag = Thread.interrupted();
            interrupted.join();

            assertThat(result.isSuccess()).isTrue();
            assertThat(flag).isTrue();
            retry(transaction::commit).orElseThrow();
        }
    }

    /** This call ends at its deadline without the interrupt that ends a late call of {@code KafkaProducer}. */
    @Test
    void theInterruptFlagIsRestoredIfTheDeadlinePasses(ReferenceCluster cluster) {
        Duration limit = Duration.ofSeconds(1);
        try (OffsetsFixture fixture = new OffsetsFixture(cluster, limit)) {
            cluster.faults().on(ApiKey.TXN_OFFSET_COMMIT).answerWith(Errors.CONCURRENT_TRANSACTIONS);
            fixture.whenRetried(() -> Interrupts.restoredAfter(limit.plusMillis(200)));
            Transaction<String, String> transaction = fixture.begin();
            TxnError error = sendExpectingError(transaction, IN);
            boolean flag = Thread.interrupted();

            assertThat(error.action()).isEqualTo(Action.ABORT_AND_REPLAY);
            assertThat(flag).isTrue();
            fixture.assertAbortKeepsProducerUsable(transaction);
        }
    }

    /** The network thread ends, too. */
    @Test
    void closingTheProducerEndsTheCall(ReferenceCluster cluster) {
        Map<String, Object> longLimit = Map.of("max.block.ms", 600_000);
        try (OffsetsFixture fixture = new OffsetsFixture(cluster, Duration.ofMinutes(10), longLimit)) {
            fixture.commit(5, IN);
            FaultRule held = cluster.faults().on(ApiKey.TXN_OFFSET_COMMIT).hold();
            CompletableFuture<Void> closed = CompletableFuture.runAsync(
                    () -> {
                        held.awaitHit();
                        fixture.producer.close();
                    },
                    OWN_THREAD);
            TxnError error = sendExpectingError(fixture.begin(), IN);
            closed.join();

            assertThat(error.action()).isEqualTo(Action.RECREATE);
            assertThat(error.message()).contains("closed");
            assertThat(fixture.retries()).isEmpty();
            Awaitility.await().atMost(Duration.ofSeconds(60)).until(() -> networkThreads() == 0);
        }
    }

    @Test
    void theLargestMetadataMaxIdleMsIsAccepted(ReferenceCluster cluster) {
        try (OffsetsFixture fixture =
                new OffsetsFixture(cluster, Duration.ofSeconds(10), Map.of("metadata.max.idle.ms", Long.MAX_VALUE))) {
            fixture.commit(5, IN);
            fixture.commit(6, IN);
            assertThat(networkThreads()).isOne();
        }
    }

    @Test
    void theNetworkThreadRunsFromTheFirstOffsetsUntilTheProducerIsClosed(ReferenceCluster cluster) {
        try (OffsetsFixture fixture = new OffsetsFixture(cluster)) {
            fixture.begin().commit().orElseThrow();
            assertThat(networkThreads()).isZero();
            fixture.commit(5, IN);
            fixture.commit(6, IN);
            assertThat(networkThreads()).isOne();
            fixture.producer.close();
            assertThat(networkThreads()).isZero();
        }
    }

    private static long networkThreads() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().equals(BrokerConnections.THREAD + "producer-id"))
                .count();
    }
}
