package io.github.kafkatxn.contract.producer.acknowledgements;

import static io.github.kafkatxn.cluster.ShareRecord.State.ACQUIRED;
import static io.github.kafkatxn.cluster.ShareRecord.State.AVAILABLE;
import static io.github.kafkatxn.contract.producer.acknowledgements.ShareCluster.GROUP;
import static io.github.kafkatxn.contract.producer.acknowledgements.ShareCluster.ID;
import static io.github.kafkatxn.contract.producer.acknowledgements.ShareCluster.IN;
import static io.github.kafkatxn.contract.support.Calls.OWN_THREAD;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.fault.LoggedRequest;
import io.github.kafkatxn.contract.producer.offsets.Interrupts;
import io.github.kafkatxn.contract.producer.offsets.LostRequest;
import io.github.kafkatxn.contract.support.MisroutingProxy;
import io.github.kafkatxn.internal.wire.BrokerConnections;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidRecordStateException;
import org.apache.kafka.common.protocol.Errors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The leader of a share partition moves or stops, a response is lost, or the call is interrupted. Each acknowledgement
 * takes effect at most once.
 */
@Timeout(180)
@Tag("exhaustive")
class ShareFailoverTest {

    @ParameterizedTest
    @EnumSource
    void aLostRequestIsSentAgainAndTakesEffectOnce(LostRequest request) {
        try (ShareCluster fixture = new ShareCluster(Map.of("request.timeout.ms", 1_000));
                GroupMember member = fixture.member(GROUP)) {
            fixture.produce(IN, 2);
            GroupMember.Batch batch = member.pollRecords(2);
            FaultRule lost = request.apply(fixture.fault());
            Transaction<String, String> transaction = fixture.beginWithOutputsOf(batch);
            assertThat(member.send(transaction, batch)).isEmpty();
            transaction.commit().orElseThrow();

            assertThat(lost.hits()).isOne();
            assertThat(fixture.requests())
                    .hasSizeGreaterThan(batch.acknowledgements().size());
            assertThat(fixture.statesAfterTransaction(GROUP, IN)).isEmpty();
            assertThat(fixture.outputs()).containsExactly("in-0/0", "in-0/1");
        }
    }

    @Test
    void aConnectionThatMissesTheLeaderIsReplaced() throws IOException {
        Map<String, Object> properties = new HashMap<>();
        try (ShareCluster fixture = new ShareCluster(properties);
                MisroutingProxy proxy = new MisroutingProxy(fixture.cluster);
                GroupMember member = fixture.member(GROUP)) {
            fixture.produce(IN, 1);
            GroupMember.Batch batch = member.pollRecords(1);
            properties.put("bootstrap.servers", proxy.address(1));
            try (var producer = fixture.producer(Duration.ofSeconds(30))) {
                proxy.route(0, 1);
                fixture.whenRetried(() -> proxy.route(0, 0));
                Transaction<String, String> transaction =
                        producer.beginTransaction().orElseThrow();
                assertThat(member.send(transaction, batch)).isEmpty();
                transaction.commit().orElseThrow();
            }

            assertThat(fixture.requests())
                    .extracting(LoggedRequest::node)
                    .startsWith(1)
                    .endsWith(0);
            assertThat(fixture.statesAfterTransaction(GROUP, IN)).isEmpty();
        }
    }

    @Test
    void anErrorOfApiVersionsIsNoMissingCapability() {
        try (ShareCluster fixture = new ShareCluster();
                GroupMember member = fixture.member(GROUP)) {
            fixture.produce(IN, 1);
            GroupMember.Batch batch = member.pollRecords(1);
            // Only the connections to the leaders use this version.
            FaultRule error =
                    fixture.cluster.faults().on(ApiKey.API_VERSIONS).version(3).answerWith(Errors.UNKNOWN_SERVER_ERROR);

            assertThat(member.send(fixture.begin(), batch)).isEmpty();
            assertThat(error.hits()).isOne();
        }
    }

    /** The broker answers INVALID_RECORD_STATE while it still processes the first request, whose answer was lost. */
    @Test
    void afterALostAnswerInvalidRecordStateIsRetried() {
        try (ShareCluster fixture = new ShareCluster();
                GroupMember member = fixture.member(GROUP)) {
            fixture.produce(IN, 1);
            GroupMember.Batch batch = member.pollRecords(1);
            fixture.fault().closeAfterHandling();
            FaultRule rejected = fixture.fault().answerWith(Errors.INVALID_RECORD_STATE);
            Transaction<String, String> transaction = fixture.beginWithOutputsOf(batch);
            assertThat(member.send(transaction, batch)).isEmpty();
            transaction.commit().orElseThrow();

            assertThat(rejected.hits()).isOne();
            assertThat(fixture.statesAfterTransaction(GROUP, IN)).isEmpty();
        }
    }

    /** The retries must end, because the lock may really have expired. */
    @Test
    void afterALostAnswerAnExpiredLockIsReported() {
        try (ShareCluster fixture = new ShareCluster(Duration.ofMinutes(10));
                GroupMember member = fixture.member(GROUP)) {
            fixture.produce(IN, 1);
            GroupMember.Batch batch = member.pollRecords(1);
            FaultRule fetches = fixture.expireLocks(member, IN, Duration.ofSeconds(31));
            fixture.fault().closeBeforeHandling();
            Transaction<String, String> transaction = fixture.beginWithOutputsOf(batch);

            assertThat(member.send(transaction, batch))
                    .get()
                    .satisfies(error ->
                            assertThat(error.partitions().get(IN)).isInstanceOf(InvalidRecordStateException.class));
            fixture.assertAbortKeepsProducerUsable(transaction);
            fetches.release();
        }
    }

    @ParameterizedTest
    @EnumSource(
            value = ApiKey.class,
            names = {"METADATA", "API_VERSIONS"})
    void aLostMetadataOrVersionRequestIsSentAgain(ApiKey request) {
        try (ShareCluster fixture = new ShareCluster();
                GroupMember member = fixture.member(GROUP)) {
            fixture.produce(IN, 1);
            GroupMember.Batch batch = member.pollRecords(1);
            FaultRule lost = fixture.cluster
                    .faults()
                    .on(request)
                    .clientId("producer-" + ID)
                    .times(2)
                    .closeBeforeHandling();
            Transaction<String, String> transaction = fixture.begin();
            assertThat(member.send(transaction, batch)).isEmpty();
            assertThat(lost.hits()).isEqualTo(2);
            transaction.commit().orElseThrow();
        }
    }

    /** The new leader does not know the acquisition locks of the old one. */
    @Test
    void aNewLeaderRejectsAcknowledgementsOfEarlierRecords() {
        try (ShareCluster fixture = new ShareCluster();
                GroupMember member = fixture.member(GROUP)) {
            fixture.produce(IN, 2);
            GroupMember.Batch batch = member.pollRecords(2);
            Transaction<String, String> transaction = fixture.beginWithOutputsOf(batch);
            fixture.cluster.moveLeader(IN, 1);

            assertThat(member.send(transaction, batch))
                    .get()
                    .satisfies(error ->
                            assertThat(error.partitions().get(IN)).isInstanceOf(InvalidRecordStateException.class));
            fixture.assertAbortKeepsProducerUsable(transaction);
        }
    }

    /** The partition whose leader moves after the acknowledgements have been added to the transaction. */
    enum MovedPartition {
        SHARE_PARTITION,
        SHARE_STATE_PARTITION,
        TRANSACTION_STATE_PARTITION
    }

    @ParameterizedTest
    @EnumSource
    void acknowledgementsInATransactionSurviveALeaderChange(MovedPartition moved) {
        try (ShareCluster fixture = new ShareCluster();
                GroupMember member = fixture.member(GROUP)) {
            fixture.produce(IN, 2);
            GroupMember.Batch batch = member.pollRecords(2);
            Transaction<String, String> transaction = fixture.beginWithOutputsOf(batch);
            assertThat(member.send(transaction, batch)).isEmpty();
            TopicPartition partition = switch (moved) {
                case SHARE_PARTITION -> IN;
                case SHARE_STATE_PARTITION -> fixture.cluster.shareStatePartition(GROUP, IN);
                case TRANSACTION_STATE_PARTITION -> fixture.cluster.transactionPartition(ID);
            };
            fixture.cluster.moveLeader(partition, (fixture.cluster.leader(partition) + 1) % 3);
            // The new leader accepts the same acknowledgements again.
            assertThat(member.send(transaction, batch)).isEmpty();
            transaction.commit().orElseThrow();

            assertThat(fixture.statesAfterTransaction(GROUP, IN)).doesNotContain(ACQUIRED, AVAILABLE);
            assertThat(fixture.outputs()).containsExactly("in-0/0", "in-0/1");
        }
    }

    /** The old leader has processed the request. The new leader accepts it as well. */
    @Test
    void theLeaderStopsBeforeItAnswers() {
        try (ShareCluster fixture = new ShareCluster();
                GroupMember member = fixture.member(GROUP)) {
            fixture.produce(IN, 2);
            GroupMember.Batch batch = member.pollRecords(2);
            FaultRule held = fixture.fault().holdAnswer();
            CompletableFuture<Void> stopped = CompletableFuture.runAsync(
                    () -> {
                        held.awaitHit();
                        fixture.cluster.stopNode(0);
                    },
                    OWN_THREAD);
            Transaction<String, String> transaction = fixture.beginWithOutputsOf(batch);
            Optional<TxnError> error = member.send(transaction, batch);
            stopped.join();
            assertThat(error).isEmpty();
            transaction.commit().orElseThrow();

            assertThat(fixture.statesAfterTransaction(GROUP, IN)).doesNotContain(ACQUIRED, AVAILABLE);
            assertThat(fixture.outputs()).containsExactly("in-0/0", "in-0/1");
        }
    }

    /** The broker may receive a request after the call has timed out and the next transaction has begun. */
    @Test
    void aDelayedRequestDoesNotChangeTheNextTransaction() {
        try (ShareCluster fixture = new ShareCluster(Map.of("max.block.ms", 1_000));
                GroupMember member = fixture.member(GROUP)) {
            fixture.produce(IN, 1);
            GroupMember.Batch batch = member.pollRecords(1);
            FaultRule held = fixture.fault().everyTime().hold();
            Transaction<String, String> late = fixture.begin();
            assertThat(member.send(late, batch))
                    .get()
                    .satisfies(error -> assertThat(error.partitions()).containsOnlyKeys(IN));
            late.abort().orElseThrow();
            Transaction<String, String> next = fixture.begin();
            ShareCluster.send(next, ShareCluster.OUT, "next");
            held.remove();
            held.release();
            Awaitility.await()
                    .atMost(Duration.ofSeconds(60))
                    .until(() -> fixture.cluster
                                    .requests()
                                    .on(ApiKey.TXN_SHARE_ACKNOWLEDGE)
                                    .answered()
                                    .count()
                            > 0);
            next.commit().orElseThrow();

            assertThat(fixture.statesAfterTransaction(GROUP, IN)).startsWith(ACQUIRED);
        }
    }

    @Test
    void anInterruptDoesNotEndTheCallAndItsFlagIsRestored() {
        try (ShareCluster fixture = new ShareCluster();
                GroupMember member = fixture.member(GROUP)) {
            fixture.produce(IN, 1);
            GroupMember.Batch batch = member.pollRecords(1);
            FaultRule held = fixture.fault().hold();
            Thread owner = Thread.currentThread();
            CompletableFuture<Void> interrupted = CompletableFuture.runAsync(
                    () -> {
                        held.awaitHit();
                        owner.interrupt();
                        held.release();
                    },
                    OWN_THREAD);
            Transaction<String, String> transaction = fixture.begin();
            Optional<TxnError> error = member.send(transaction, batch);
            boolean flag = Thread.interrupted();
            interrupted.join();

            assertThat(error).isEmpty();
            assertThat(flag).isTrue();
            assertThat(fixture.requests()).hasSize(1);
            transaction.commit().orElseThrow();
        }
    }

    /** This call ends at its deadline without the interrupt that ends a late call of {@code KafkaProducer}. */
    @Test
    void theInterruptFlagIsRestoredIfTheDeadlinePasses() {
        Duration limit = Duration.ofSeconds(2);
        try (ShareCluster fixture = new ShareCluster(limit);
                GroupMember member = fixture.member(GROUP)) {
            fixture.produce(IN, 1);
            GroupMember.Batch batch = member.pollRecords(1);
            fixture.fault().answerWith(Errors.CONCURRENT_TRANSACTIONS);
            fixture.whenRetried(() -> Interrupts.restoredAfter(limit.plusMillis(200)));
            Transaction<String, String> transaction = fixture.begin();
            Optional<TxnError> error = member.send(transaction, batch);
            boolean flag = Thread.interrupted();

            assertThat(error).get().extracting(TxnError::action).isEqualTo(Action.ABORT_AND_REPLAY);
            assertThat(flag).isTrue();
            fixture.assertAbortKeepsProducerUsable(transaction);
        }
    }

    /** The call does not wait for the request timeout, and the network thread ends. */
    @Test
    void closingTheProducerEndsTheCall() {
        try (ShareCluster fixture = new ShareCluster(Duration.ofMinutes(10));
                GroupMember member = fixture.member(GROUP)) {
            fixture.produce(IN, 1);
            GroupMember.Batch batch = member.pollRecords(1);
            FaultRule held = fixture.fault().everyTime().hold();
            CompletableFuture<Void> closed = CompletableFuture.runAsync(
                    () -> {
                        held.awaitHit();
                        fixture.producer.close();
                    },
                    OWN_THREAD);
            Optional<TxnError> error = member.send(fixture.begin(), batch);
            closed.join();
            held.remove();

            assertThat(error).get().satisfies(each -> {
                assertThat(each.action()).isEqualTo(Action.RECREATE);
                assertThat(each.cause()).hasMessageContaining("the producer is closed");
            });
            Awaitility.await()
                    .atMost(Duration.ofSeconds(60))
                    .until(() -> Thread.getAllStackTraces().keySet().stream()
                            .noneMatch(thread -> thread.getName().equals(BrokerConnections.THREAD + "producer-" + ID)));
        }
    }
}
