package io.github.kafkatxn.cluster;

import static io.github.kafkatxn.cluster.ShareFixture.ACCEPT;
import static io.github.kafkatxn.cluster.ShareFixture.GAP;
import static io.github.kafkatxn.cluster.ShareFixture.GROUP;
import static io.github.kafkatxn.cluster.ShareFixture.ID;
import static io.github.kafkatxn.cluster.ShareFixture.IN;
import static io.github.kafkatxn.cluster.ShareFixture.REJECT;
import static io.github.kafkatxn.cluster.ShareFixture.RELEASE;
import static io.github.kafkatxn.cluster.ShareRecord.State.ACKNOWLEDGED;
import static io.github.kafkatxn.cluster.ShareRecord.State.ACQUIRED;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ShareFixture.Member;
import io.github.kafkatxn.cluster.ShareFixture.Worker;
import io.github.kafkatxn.cluster.TransactionClient.Identity;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.internal.wire.TxnShareAcknowledgeData;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Errors of TxnShareAcknowledge (KIP-1289). */
@Timeout(120)
@Tag("exhaustive")
class TransactionalShareErrorsTest {
    @Test
    void acknowledgementWithoutALockIsRefused() throws Exception {
        try (ShareFixture fixture = new ShareFixture(1)) {
            fixture.produce(0, 3);
            Member member = fixture.join("m");
            Member other = fixture.join("other");
            Member current = fixture.refreshed(member);
            Identity producer = fixture.producer();
            fixture.acquire(current, IN, 2);
            assertThat(fixture.acknowledgeInTransaction(other, producer, IN, 0, 0, ACCEPT))
                    .isEqualTo(Errors.INVALID_RECORD_STATE);
            assertThat(fixture.acknowledge(current, IN, 0, 0, ACCEPT)).isEqualTo(Errors.NONE);
            // The record is already acknowledged. Without an error, a slow worker would commit its output twice.
            assertThat(fixture.acknowledgeInTransaction(current, producer, IN, 0, 0, ACCEPT))
                    .isEqualTo(Errors.INVALID_RECORD_STATE);
            assertThat(fixture.acknowledgeInTransaction(current, producer, IN, 0, 1, ACCEPT))
                    .isEqualTo(Errors.INVALID_RECORD_STATE);
            assertThat(fixture.states()).containsExactly(ACQUIRED);
            assertThat(fixture.acknowledgeInTransaction(current, producer, IN, 7, 7, ACCEPT))
                    .isEqualTo(Errors.INVALID_REQUEST);
            assertThat(fixture.acknowledgeInTransaction(current, producer, IN, 1, 1, 4))
                    .isEqualTo(Errors.INVALID_REQUEST);
            fixture.clock.advance(Duration.ofSeconds(30));
            assertThat(fixture.acknowledgeInTransaction(current, producer, IN, 1, 1, ACCEPT))
                    .isEqualTo(Errors.INVALID_RECORD_STATE);
        }
    }

    /** Without an error, a worker that repeats its acknowledgements would commit its output twice. */
    @ParameterizedTest
    @ValueSource(ints = {GAP, ACCEPT, RELEASE, REJECT})
    void acknowledgedRecordCannotBeAcknowledgedAgain(int type) throws Exception {
        try (ShareFixture fixture = new ShareFixture(1)) {
            fixture.produce(0, 4);
            Member member = fixture.join("m");
            Identity producer = fixture.producer();
            fixture.acquire(member, IN, 4);
            assertThat(fixture.acknowledge(member, IN, 1, 1, ACCEPT)).isEqualTo(Errors.NONE);
            assertThat(fixture.acknowledgeInTransaction(member, producer, IN, 1, 1, type))
                    .isEqualTo(Errors.INVALID_RECORD_STATE);
            assertThat(fixture.acknowledgeInTransaction(member, producer, IN, 0, 3, type))
                    .isEqualTo(Errors.INVALID_RECORD_STATE);
            assertThat(fixture.states()).containsExactly(ACQUIRED, ACKNOWLEDGED, ACQUIRED, ACQUIRED);

            assertThat(fixture.acknowledgeInTransaction(member, producer, IN, 2, 2, ACCEPT))
                    .isEqualTo(Errors.NONE);
            Identity next = fixture.end(producer, true);
            assertThat(fixture.states()).containsExactly(ACQUIRED, ACKNOWLEDGED, ACKNOWLEDGED, ACQUIRED);
            assertThat(fixture.acknowledgeInTransaction(member, next, IN, 2, 2, type))
                    .isEqualTo(Errors.INVALID_RECORD_STATE);

            assertThat(fixture.acknowledge(member, IN, 0, 0, ACCEPT)).isEqualTo(Errors.NONE);
            assertThat(fixture.states()).containsExactly(ACQUIRED);
            assertThat(fixture.acknowledgeInTransaction(member, next, IN, 0, 2, type))
                    .isEqualTo(Errors.INVALID_RECORD_STATE);
            assertThat(fixture.acknowledgeInTransaction(member, next, IN, 2, 3, type))
                    .isEqualTo(Errors.INVALID_RECORD_STATE);

            assertThat(fixture.acknowledge(member, IN, 3, 3, ACCEPT)).isEqualTo(Errors.NONE);
            assertThat(fixture.states()).isEmpty();
            assertThat(fixture.acknowledgeInTransaction(member, next, IN, 0, 3, type))
                    .isEqualTo(Errors.INVALID_RECORD_STATE);
            assertThat(fixture.acknowledgeInTransaction(member, next, IN, 3, 4, type))
                    .isEqualTo(Errors.INVALID_RECORD_STATE);
        }
    }

    @Test
    void groupCoordinatorChecksTheMember() throws Exception {
        try (ShareFixture fixture = new ShareFixture(1)) {
            Worker worker = fixture.workerWith(1);
            assertThat(fixture.acknowledgeInTransaction(new Member("unknown", 1), worker.producer(), IN, 0, 0, ACCEPT))
                    .isEqualTo(Errors.UNKNOWN_MEMBER_ID);
            assertThat(fixture.acknowledgeInTransaction(
                            new Member("m", worker.member().epoch() - 1), worker.producer(), IN, 0, 0, ACCEPT))
                    .isEqualTo(Errors.STALE_MEMBER_EPOCH);
            fixture.leave(worker.member());
            assertThat(fixture.acknowledgeInTransaction(worker, 0, 0, ACCEPT)).isEqualTo(Errors.UNKNOWN_MEMBER_ID);
            assertThat(fixture.states()).containsExactly(ACQUIRED);
        }
    }

    @Test
    void transactionCoordinatorChecksTheProducer() throws Exception {
        try (ShareFixture fixture = new ShareFixture(1)) {
            fixture.produce(0, 2);
            Member member = fixture.join("m");
            Identity old = fixture.producer();
            fixture.acquire(member, IN, 2);
            Identity producer = fixture.producer();
            assertThat(fixture.acknowledgeInTransaction(member, old, IN, 0, 0, ACCEPT))
                    .isEqualTo(Errors.INVALID_PRODUCER_EPOCH);
            assertThat(fixture.acknowledgeInTransaction(member, producer.with(99_999), IN, 0, 0, ACCEPT))
                    .isEqualTo(Errors.INVALID_PRODUCER_ID_MAPPING);
            assertThat(fixture.states()).containsExactly(ACQUIRED, ACQUIRED);

            assertThat(fixture.acknowledgeInTransaction(member, producer, IN, 0, 0, ACCEPT))
                    .isEqualTo(Errors.NONE);
            FaultRule held = fixture.cluster.faults().onTransaction(ID).holdBeforeMarkers();
            fixture.coordinator().end(5, ID, producer, true);
            held.awaitHit();
            assertThat(fixture.acknowledgeInTransactionOnce(
                            member, producer.at(producer.epoch() + 1), IN, 1, 1, ACCEPT))
                    .isEqualTo(Errors.CONCURRENT_TRANSACTIONS);
            held.release();
            fixture.coordinator().awaitMarkers(ID);
            assertThat(fixture.states()).containsExactly(ACQUIRED);
        }
    }

    /** INVALID_RECORD_STATE would make the member release a record that it still holds. */
    @Test
    void acknowledgementWaitsForTheMarkerOfItsAbortedTransaction() throws Exception {
        try (ShareFixture fixture = new ShareFixture(1)) {
            Worker worker = fixture.workerWith(1);
            assertThat(fixture.acknowledgeInTransaction(worker, 0, 0, ACCEPT)).isEqualTo(Errors.NONE);
            FaultRule held = fixture.cluster.faults().onTransaction(ID).holdBeforeMarkers();
            Identity next = fixture.coordinator().end(5, ID, worker.producer(), false);
            held.awaitHit();

            assertThat(fixture.acknowledgeInTransactionOnce(worker.member(), next, IN, 0, 0, ACCEPT))
                    .isEqualTo(Errors.CONCURRENT_TRANSACTIONS);

            held.release();
            assertThat(fixture.acknowledgeInTransaction(worker.member(), next, IN, 0, 0, ACCEPT))
                    .isEqualTo(Errors.NONE);
        }
    }

    @Test
    void acknowledgementsOfAFencedProducerAreAborted() throws Exception {
        try (ShareFixture fixture = new ShareFixture(1)) {
            Worker worker = fixture.workerWith(1);
            assertThat(fixture.acknowledgeInTransaction(worker, 0, 0, ACCEPT)).isEqualTo(Errors.NONE);
            Identity next = fixture.producer();
            assertThat(fixture.states()).containsExactly(ACQUIRED);
            assertThat(fixture.coordinator().end(5, ID, worker.producer(), true).error())
                    .isEqualTo(Errors.PRODUCER_FENCED);
            assertThat(fixture.acknowledgeInTransaction(worker, 0, 0, ACCEPT)).isEqualTo(Errors.INVALID_PRODUCER_EPOCH);
            assertThat(fixture.acknowledgeInTransaction(worker.member(), next, IN, 0, 0, ACCEPT))
                    .isEqualTo(Errors.NONE);
            fixture.end(next, true);
            assertThat(fixture.records()).isEmpty();
        }
    }

    @Test
    void unknownTopicAndWrongLeaderAreRefused() throws Exception {
        try (ShareFixture fixture = new ShareFixture(1)) {
            fixture.produce(0, 1);
            Member member = fixture.join("m");
            Identity producer = fixture.producer();
            TxnShareAcknowledgeData.Request known = fixture.request(member, producer, IN, 0, 0, ACCEPT);
            int other = (fixture.cluster.leader(IN) + 1) % 3;
            assertThat(ShareFixture.error(fixture.at(other).send(0, known, TxnShareAcknowledgeData.Response.class)))
                    .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
            TxnShareAcknowledgeData.Request unknown = new TxnShareAcknowledgeData.Request(
                    ID,
                    GROUP,
                    producer.producerId(),
                    producer.epoch(),
                    member.id(),
                    member.epoch(),
                    List.of(new TxnShareAcknowledgeData.Topic(
                            Uuid.randomUuid(), known.topics().get(0).partitions())));
            assertThat(ShareFixture.error(fixture.at(0).send(0, unknown, TxnShareAcknowledgeData.Response.class)))
                    .isEqualTo(Errors.UNKNOWN_TOPIC_ID);
        }
    }

    @Test
    void repeatedRequestHasTheSameResult() throws Exception {
        try (ShareFixture fixture = new ShareFixture(1)) {
            Worker worker = fixture.workerWith(2);
            assertThat(fixture.acknowledgeInTransaction(worker, 0, 0, ACCEPT)).isEqualTo(Errors.NONE);
            assertThat(fixture.acknowledgeInTransaction(worker, 0, 0, ACCEPT)).isEqualTo(Errors.NONE);
            assertThat(fixture.acknowledgeInTransaction(worker, 0, 0, REJECT)).isEqualTo(Errors.INVALID_RECORD_STATE);
            assertThat(fixture.acknowledgeInTransaction(worker, 0, 1, ACCEPT)).isEqualTo(Errors.NONE);
            assertThat(fixture.acknowledge(worker.member(), IN, 0, 0, ACCEPT)).isEqualTo(Errors.INVALID_RECORD_STATE);
            fixture.end(worker.producer(), true);
            assertThat(fixture.records()).isEmpty();
        }
    }

    @Test
    void defaultClusterDoesNotSupportKip1289() throws Exception {
        try (ReferenceCluster cluster = ReferenceCluster.start();
                RawClient client = RawClient.of(cluster)) {
            assertThat(client.apiVersions().apiKeys().find(TxnShareAcknowledgeData.KEY))
                    .isNull();
            assertThat(client.apiVersions()
                            .finalizedFeatures()
                            .find("share.version")
                            .maxVersionLevel())
                    .isEqualTo((short) 2);
            client.write(new TxnShareAcknowledgeData.Request("id", "g", 0, (short) 0, "m", 0, List.of()), 0);
            assertThat(client.isClosedByNode()).isTrue();
        }
    }
}
