package io.github.kafkatxn.cluster;

import static io.github.kafkatxn.cluster.ShareFixture.ACCEPT;
import static io.github.kafkatxn.cluster.ShareFixture.GROUP;
import static io.github.kafkatxn.cluster.ShareFixture.ID;
import static io.github.kafkatxn.cluster.ShareFixture.IN;
import static io.github.kafkatxn.cluster.ShareFixture.OUT;
import static io.github.kafkatxn.cluster.ShareRecord.State.ACQUIRED;
import static io.github.kafkatxn.cluster.ShareRecord.State.TX_PENDING;
import static io.github.kafkatxn.cluster.TransactionClient.retryWhile;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ShareFixture.Leaders;
import io.github.kafkatxn.cluster.ShareFixture.Member;
import io.github.kafkatxn.cluster.TransactionClient.Identity;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ShareFetchResponseData.AcquiredRecords;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Leaders and coordinators move or stop during a transaction with share acknowledgements (KIP-1289), or requests and
 * responses are lost.
 */
@Timeout(120)
@Tag("exhaustive")
class TransactionalShareFailoverTest {
    /** The time of the failure in the transaction. */
    enum Step {
        BEFORE_END,
        BEFORE_MARKERS,
        BEFORE_COMPLETE
    }

    /** The partition whose leader moves or stops. */
    enum Role {
        SHARE_PARTITION,
        STATE_PARTITION,
        COORDINATOR
    }

    @AutoClose
    private ShareFixture fixture;

    private Member member;
    private Identity producer;

    /** Node 0 leads the share partition, node 1 its state, and node 2 coordinates the transaction. */
    @BeforeEach
    void acquireOneRecord() throws Exception {
        fixture = new ShareFixture(1);
        fixture.produce(0, 1);
        member = fixture.join("m");
        fixture.moveTo(new Leaders(0, 1, 2, 1));
        assertThat(fixture.cluster.leader(OUT)).isEqualTo(1);
        producer = fixture.producer();
        assertThat(fixture.acquire(member, IN, 1)).hasSize(1);
    }

    static Stream<Arguments> failures() {
        return Stream.of(Step.values())
                .flatMap(step -> Stream.of(Role.values())
                        .flatMap(role -> Stream.of("moves", "stops")
                                .flatMap(how ->
                                        Stream.of(true, false).map(commit -> Arguments.of(step, role, how, commit)))));
    }

    @ParameterizedTest(name = "{0}: leader of {1} {2}, commit: {3}")
    @MethodSource("failures")
    void transactionEndsCorrectlyIfALeaderOrCoordinatorMovesOrStops(Step step, Role role, String how, boolean commit)
            throws Exception {
        assertThat(fixture.write(producer)).isEqualTo(Errors.NONE);
        acknowledge(producer);

        Optional<FaultRule> held = hold(step);
        if (step != Step.BEFORE_END) {
            assertThat(fixture.coordinator().end(5, ID, producer, commit).error())
                    .isEqualTo(Errors.NONE);
            held.orElseThrow().awaitHit();
        }
        moveOrStop(role, how);
        if (step == Step.BEFORE_END) {
            retryWhile(() -> fixture.coordinator().end(5, ID, producer, commit).error(), error -> error != Errors.NONE);
        }
        held.ifPresent(FaultRule::release);
        fixture.await(() -> fixture.coordinator().state(ID).startsWith("Complete"));

        requireResult(commit);
    }

    private Optional<FaultRule> hold(Step step) {
        return switch (step) {
            case BEFORE_END -> Optional.empty();
            case BEFORE_MARKERS ->
                Optional.of(fixture.cluster.faults().onTransaction(ID).holdBeforeMarkers());
            case BEFORE_COMPLETE ->
                Optional.of(fixture.cluster.faults().onTransaction(ID).holdBeforeComplete());
        };
    }

    private void moveOrStop(Role role, String how) throws IOException {
        TopicPartition partition = switch (role) {
            case SHARE_PARTITION -> IN;
            case STATE_PARTITION -> fixture.cluster.shareStatePartition(GROUP, IN);
            case COORDINATOR -> fixture.cluster.transactionPartition(ID);
        };
        int node = fixture.cluster.leader(partition);
        if (how.equals("moves")) {
            fixture.cluster.moveLeader(partition, (node + 1) % 3);
        } else {
            fixture.cluster.stopNode(node);
            fixture.disconnect(node);
            fixture.cluster.startNode(node);
        }
    }

    /**
     * After a commit, no member receives the record again. After an abort, one member receives it once, after the lock
     * has timed out.
     */
    private void requireResult(boolean commit) {
        Member other = retryWhile(() -> fixture.join("other"), joined -> false);
        assertThat(fixture.states()).doesNotContain(TX_PENDING);
        // The first fetch makes the leader load the stored state. Then the lock of the first member times out.
        fixture.acquire(other, IN, 1);
        fixture.clock.advance(Duration.ofSeconds(31));
        assertThat(fixture.states()).doesNotContain(TX_PENDING);
        List<AcquiredRecords> acquired = fixture.acquire(other, IN, 1);
        assertThat(acquired).hasSize(commit ? 0 : 1);
        acquired.forEach(range -> assertThat(range.firstOffset()).isZero());
        assertThat(fixture.acquire(other, IN, 1)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void unreachableSharePartitionLeaderReceivesTheMarkerLater(boolean commit) {
        acknowledge(producer);
        fixture.cluster.disconnectNodes(0, 1);
        fixture.coordinator().end(5, ID, producer, commit);
        fixture.cluster
                .requests()
                .on(ApiKey.WRITE_TXN_MARKERS)
                .node(1)
                .answered()
                .await(2);
        assertThat(fixture.coordinator().state(ID)).startsWith("Prepare");
        assertThat(fixture.states()).containsExactly(TX_PENDING);
        fixture.cluster.reconnectNodes(0, 1);
        fixture.coordinator().awaitMarkers(ID);
        assertThat(fixture.states()).isEqualTo(commit ? List.of() : List.of(ACQUIRED));
    }

    @Test
    void duplicateMarkerHasNoEffect() {
        acknowledge(producer);
        FaultRule twice = fixture.cluster
                .faults()
                .on(ApiKey.WRITE_TXN_MARKERS)
                .topic("__share_group_state")
                .handleTwice();
        Identity next = fixture.end(producer, false);
        assertThat(twice.hits()).isEqualTo(1);
        assertThat(fixture.states()).containsExactly(ACQUIRED);
        acknowledge(next);
        fixture.cluster
                .faults()
                .on(ApiKey.WRITE_TXN_MARKERS)
                .topic("__share_group_state")
                .closeAfterHandling();
        fixture.end(next, true);
        assertThat(fixture.records()).isEmpty();
    }

    @Test
    void lateMarkerDoesNotAffectTheNextTransaction() {
        acknowledge(producer);
        FaultRule lost = fixture.cluster
                .faults()
                .on(ApiKey.WRITE_TXN_MARKERS)
                .topic("in")
                .closeAfterHandling();
        Identity next = fixture.end(producer, false);
        assertThat(lost.hits()).isEqualTo(1);
        assertThat(fixture.states()).containsExactly(ACQUIRED);
        acknowledge(next);
        assertThat(fixture.states()).containsExactly(TX_PENDING);
        // Sends the marker of the first transaction again.
        fixture.cluster.requests().on(ApiKey.WRITE_TXN_MARKERS).topic("in").list().stream()
                .limit(1)
                .forEach(request -> fixture.at(0).send(2, request.request(), WriteTxnMarkersResponseData.class));
        assertThat(fixture.states()).containsExactly(TX_PENDING);
        fixture.end(next, true);
        assertThat(fixture.records()).isEmpty();
    }

    @Test
    void acknowledgementAfterTheEndOfTheTransactionIsRefused() throws Exception {
        FaultRule late =
                fixture.cluster.faults().on(ApiKey.WRITE_SHARE_GROUP_STATE).hold();
        CompletableFuture<Errors> staged = CompletableFuture.supplyAsync(
                () -> fixture.acknowledgeInTransactionOnce(member, producer, IN, 0, 0, ACCEPT),
                Thread.ofPlatform().daemon()::start);
        late.awaitHit();
        try (TransactionClient other = TransactionClient.of(fixture.cluster, 2)) {
            other.endAndWait(5, ID, producer, false);
            other.awaitMarkers(ID);
        }
        late.release();
        assertThat(staged.get())
                .isIn(Errors.INVALID_PRODUCER_EPOCH, Errors.TRANSACTION_ABORTABLE, Errors.INVALID_TXN_STATE);
        assertThat(fixture.states()).containsExactly(ACQUIRED);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void markerMayArriveBeforeTheResponseOfTheShareCoordinator(boolean commit) throws Exception {
        FaultRule late =
                fixture.cluster.faults().on(ApiKey.WRITE_SHARE_GROUP_STATE).holdAnswer();
        CompletableFuture<Errors> staged = CompletableFuture.supplyAsync(
                () -> fixture.acknowledgeInTransactionOnce(member, producer, IN, 0, 0, ACCEPT),
                Thread.ofPlatform().daemon()::start);
        late.awaitHit();
        try (TransactionClient other = TransactionClient.of(fixture.cluster, 2)) {
            other.endAndWait(5, ID, producer, commit);
            other.awaitMarkers(ID);
        }
        late.release();
        assertThat(staged.get()).isEqualTo(Errors.NONE);
        assertThat(fixture.states()).isEqualTo(commit ? List.of() : List.of(ACQUIRED));
    }

    @Test
    void lostResponseOfTheShareCoordinatorIsRetried() {
        FaultRule lost =
                fixture.cluster.faults().on(ApiKey.WRITE_SHARE_GROUP_STATE).closeAfterHandling();
        acknowledge(producer);
        assertThat(lost.hits()).isEqualTo(1);
        fixture.end(producer, true);
        assertThat(fixture.records()).isEmpty();
    }

    @Test
    void memberKeepsAbortedRecordsUnderANewLeader() {
        acknowledge(producer);
        fixture.cluster.moveLeader(IN, 2);
        Member other = fixture.join("other");
        assertThat(fixture.acquire(other, IN, 1)).isEmpty();
        assertThat(fixture.states()).containsExactly(TX_PENDING);
        Identity next = fixture.end(producer, false);
        assertThat(fixture.states()).containsExactly(ACQUIRED);
        assertThat(fixture.acknowledgeInTransaction(fixture.refreshed(member), next, IN, 0, 0, ACCEPT))
                .isEqualTo(Errors.NONE);
        fixture.end(next, true);
        assertThat(fixture.records()).isEmpty();
    }

    private void acknowledge(Identity transaction) {
        assertThat(fixture.acknowledgeInTransaction(member, transaction, IN, 0, 0, ACCEPT))
                .isEqualTo(Errors.NONE);
    }
}
