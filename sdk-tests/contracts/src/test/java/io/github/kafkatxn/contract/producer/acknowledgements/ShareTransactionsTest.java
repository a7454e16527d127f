package io.github.kafkatxn.contract.producer.acknowledgements;

import static io.github.kafkatxn.cluster.ShareRecord.State.ACQUIRED;
import static io.github.kafkatxn.cluster.ShareRecord.State.TX_PENDING;
import static io.github.kafkatxn.contract.producer.acknowledgements.ShareCluster.GROUP;
import static io.github.kafkatxn.contract.producer.acknowledgements.ShareCluster.ID;
import static io.github.kafkatxn.contract.producer.acknowledgements.ShareCluster.IN;
import static io.github.kafkatxn.contract.producer.acknowledgements.ShareCluster.IN_1;
import static io.github.kafkatxn.contract.producer.acknowledgements.ShareCluster.IN_2;
import static io.github.kafkatxn.contract.support.Calls.OWN_THREAD;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.cluster.ShareRecord;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.fault.LoggedRequest;
import io.github.kafkatxn.cluster.internal.wire.TxnShareAcknowledgeData;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.share.ShareAcknowledgements;
import io.github.kafkatxn.share.ShareGroupMetadata;
import io.github.kafkatxn.share.internal.consumer.AcknowledgementsAccess;
import io.github.kafkatxn.share.internal.consumer.ShareConsumerEngine;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.errors.WakeupException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Transactions with acknowledgements of a share consumer. An abort does not change the state of the records. */
@Timeout(180)
class ShareTransactionsTest {

    @Test
    void outputAndAcknowledgementsAreCommittedTogether() {
        try (ShareCluster fixture = new ShareCluster();
                GroupMember member = fixture.member(GROUP)) {
            fixture.produce(IN, 2);
            fixture.produce(IN_1, 2);
            GroupMember.Batch batch = member.pollRecords(4);
            Transaction<String, String> transaction = fixture.beginWithOutputsOf(batch);
            assertThat(member.send(transaction, batch)).isEmpty();
            assertThat(fixture.states(GROUP, IN)).contains(TX_PENDING).doesNotContain(ACQUIRED);
            assertThat(fixture.outputs()).isEmpty();
            transaction.commit().orElseThrow();

            assertThat(fixture.statesAfterTransaction(GROUP, IN)).isEmpty();
            assertThat(fixture.statesAfterTransaction(GROUP, IN_1)).isEmpty();
            assertThat(fixture.outputs()).containsExactlyInAnyOrder("in-0/0", "in-0/1", "in-1/0", "in-1/1");
            assertThat(fixture.acknowledgedRecords().stream()
                            .mapToInt(each -> each)
                            .sum())
                    .isEqualTo(4);
            fixture.clock.advance(Duration.ofSeconds(31));
            assertThat(member.poll(Duration.ofMillis(200))).isEmpty();
        }
    }

    /** The library sends them over its own connections, which must authenticate as {@code KafkaProducer} does. */
    @Test
    void acknowledgementsAreSentWithSaslAuthentication() {
        try (ShareCluster fixture = ShareCluster.withSasl();
                GroupMember member = fixture.member(GROUP)) {
            fixture.produce(IN, 2);
            GroupMember.Batch batch = member.pollRecords(2);
            Transaction<String, String> transaction = fixture.beginWithOutputsOf(batch);
            assertThat(member.send(transaction, batch)).isEmpty();
            transaction.commit().orElseThrow();

            assertThat(fixture.statesAfterTransaction(GROUP, IN)).isEmpty();
            assertThat(fixture.outputs()).containsExactly("in-0/0", "in-0/1");
        }
    }

    /** {@code KafkaProducer} does not know of the acknowledgements, and sends no EndTxn for an empty transaction. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aTransactionMayContainOnlyAcknowledgements(boolean commit) {
        try (ShareCluster fixture = new ShareCluster();
                GroupMember member = fixture.member(GROUP)) {
            fixture.produce(IN, 2);
            GroupMember.Batch batch = member.pollRecords(2);
            Transaction<String, String> transaction = fixture.begin();
            assertThat(member.send(transaction, batch)).isEmpty();
            (commit ? transaction.commit() : transaction.abort()).orElseThrow();

            List<ShareRecord.State> states = fixture.statesAfterTransaction(GROUP, IN);
            if (commit) {
                assertThat(states).isEmpty();
            } else {
                assertThat(states).containsOnly(ACQUIRED);
            }
        }
    }

    @Test
    void aTransactionMayContainAcknowledgementsOfSeveralMembersAndGroups() {
        try (ShareCluster fixture = new ShareCluster();
                GroupMember first = fixture.member(GROUP);
                GroupMember second = fixture.member(GROUP);
                GroupMember other = fixture.member("others")) {
            GroupMember.Batch ofFirst = new GroupMember.Batch();
            GroupMember.Batch ofSecond = new GroupMember.Batch();
            int produced = 0;
            // The broker distributes the records. Produce more until both members have some.
            while (ofFirst.size() == 0 || ofSecond.size() == 0 || ofFirst.size() + ofSecond.size() < produced) {
                if (ofFirst.size() + ofSecond.size() == produced) {
                    fixture.produce(IN, 2);
                    fixture.produce(IN_1, 2);
                    produced += 4;
                }
                first.pollInto(ofFirst);
                second.pollInto(ofSecond);
            }
            GroupMember.Batch ofOther = other.pollRecords(produced);
            Transaction<String, String> transaction = fixture.begin();
            assertThat(first.send(transaction, ofFirst)).isEmpty();
            assertThat(second.send(transaction, ofSecond)).isEmpty();
            assertThat(other.send(transaction, ofOther)).isEmpty();
            transaction.commit().orElseThrow();

            for (String group : List.of(GROUP, "others")) {
                assertThat(fixture.statesAfterTransaction(group, IN)).isEmpty();
                assertThat(fixture.statesAfterTransaction(group, IN_1)).isEmpty();
            }
        }
    }

    @Test
    void afterAnAbortTheNextTransactionCanSendTheSameAcknowledgements() {
        try (ShareCluster fixture = new ShareCluster();
                GroupMember member = fixture.member(GROUP)) {
            fixture.produce(IN, 2);
            GroupMember.Batch batch = member.pollRecords(2);
            Transaction<String, String> aborted = fixture.beginWithOutputsOf(batch);
            assertThat(member.send(aborted, batch)).isEmpty();
            aborted.abort().orElseThrow();
            assertThat(fixture.statesAfterTransaction(GROUP, IN)).containsOnly(ACQUIRED);

            Transaction<String, String> next = fixture.beginWithOutputsOf(batch);
            assertThat(member.send(next, batch)).isEmpty();
            next.commit().orElseThrow();

            assertThat(fixture.statesAfterTransaction(GROUP, IN)).isEmpty();
            assertThat(fixture.outputs()).containsExactly("in-0/0", "in-0/1");
        }
    }

    /** The member accepts one record in a transaction, and releases the other one for redelivery. */
    @Test
    void afterAnAbortTheRecordsCanBeAcknowledgedDifferently() {
        try (ShareCluster fixture = new ShareCluster();
                GroupMember member = fixture.member(GROUP)) {
            fixture.produce(IN, 2);
            GroupMember.Batch batch = member.pollRecords(2);
            Transaction<String, String> aborted = fixture.begin();
            assertThat(member.send(aborted, batch)).isEmpty();
            aborted.abort().orElseThrow();
            fixture.statesAfterTransaction(GROUP, IN);

            batch.acknowledgements().forEach(member.consumer()::takeBack);
            assertThatThrownBy(() ->
                            member.consumer().takeBack(batch.acknowledgements().get(0)))
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining("already has records of");
            ConsumerRecord<String, String> again = batch.records().get(0);
            Transaction<String, String> next = fixture.begin();
            next.sendShareAcknowledgementsToTransaction(
                            member.acknowledge(List.of(again), AcknowledgeType.ACCEPT), member.metadata())
                    .orElseThrow();
            next.commit().orElseThrow();
            member.consumer().acknowledge(batch.records().get(1), AcknowledgeType.RELEASE);
            assertThat(member.consumer().commitSync(Duration.ofSeconds(60)).values())
                    .isNotEmpty()
                    .allMatch(error -> error.isEmpty());

            GroupMember.Batch released = member.pollRecords(1);
            assertThat(released.records()).singleElement().satisfies(record -> {
                assertThat(record.value()).isEqualTo("in-0/1");
                assertThat(record.deliveryCount()).contains((short) 2);
            });
        }
    }

    @Test
    void aRenewedAcquisitionLockDoesNotExpire() {
        try (ShareCluster fixture = new ShareCluster();
                GroupMember member = fixture.member(GROUP)) {
            fixture.produce(IN, 1);
            GroupMember.Batch batch = member.pollRecords(1);
            fixture.clock.advance(Duration.ofSeconds(20));
            batch.acknowledgements().forEach(member.consumer()::takeBack);
            member.consumer().acknowledge(batch.records().get(0), AcknowledgeType.RENEW);
            assertThat(member.consumer()
                            .acknowledgementsForTransaction()
                            .orElseThrow()
                            .records())
                    .isZero();
            Map<?, Optional<KafkaException>> results = member.consumer().commitSync(Duration.ofSeconds(60));
            assertThat(results.values()).isNotEmpty().allMatch(error -> error.isEmpty());
            batch = member.pollRecords(1);
            fixture.clock.advance(Duration.ofSeconds(20));
            Transaction<String, String> transaction = fixture.begin();

            assertThat(member.send(transaction, batch)).isEmpty();
        }
    }

    @Test
    void anAcquisitionLockExpiresWithoutRenewal() {
        try (ShareCluster fixture = new ShareCluster();
                GroupMember member = fixture.member(GROUP)) {
            fixture.produce(IN, 1);
            GroupMember.Batch batch = member.pollRecords(1);
            fixture.clock.advance(Duration.ofSeconds(20));
            FaultRule fetches = fixture.expireLocks(member, IN, Duration.ofSeconds(20));
            Transaction<String, String> transaction = fixture.begin();

            assertThat(member.send(transaction, batch)).isPresent();
            fetches.release();
        }
    }

    @Test
    void aPollRevealsTheTopicIdOfItsRecords() {
        try (ShareCluster fixture = new ShareCluster();
                var consumer = ShareConsumerEngine.ofBytes(
                        Map.of("bootstrap.servers", fixture.cluster.bootstrapServers(), "group.id", GROUP))) {
            fixture.cluster.configureShareGroup(GROUP);
            fixture.produce(IN, 1);
            consumer.subscribe(List.of("in"));
            while (consumer.poll(Duration.ofMillis(100)).isEmpty()) {
                assertThat(consumer.polledPartitions()).isEmpty();
            }

            var topics =
                    ShareCluster.get(fixture.admin.describeTopics(List.of("in")).allTopicNames());
            assertThat(consumer.polledPartitions())
                    .containsExactly(new TopicIdPartition(topics.get("in").topicId(), IN));
        }
    }

    @Test
    void aWakeupEndsOnlyThePoll() {
        try (ShareCluster fixture = new ShareCluster();
                GroupMember member = fixture.member(GROUP)) {
            member.consumer().wakeup();
            assertThatThrownBy(() -> member.poll(Duration.ofSeconds(30))).isInstanceOf(WakeupException.class);

            fixture.produce(IN, 1);
            GroupMember.Batch batch = member.pollRecords(1);
            Transaction<String, String> transaction = fixture.begin();
            assertThat(member.send(transaction, batch)).isEmpty();
            transaction.commit().orElseThrow();
        }
    }

    @Test
    void requestsToSeveralLeadersAreSentInParallel() {
        try (ShareCluster fixture = new ShareCluster();
                GroupMember member = fixture.member(GROUP)) {
            fixture.produce(IN, 1);
            fixture.produce(IN_1, 1);
            fixture.produce(IN_2, 1);
            GroupMember.Batch batch = member.pollRecords(3);
            ShareAcknowledgements all = member.mergeAcknowledgements(batch);
            FaultRule held = fixture.fault().everyTime().hold();
            CompletableFuture<Void> released = CompletableFuture.runAsync(
                    () -> {
                        held.awaitHits(3);
                        held.release();
                    },
                    OWN_THREAD);
            Transaction<String, String> transaction = fixture.begin();
            transaction
                    .sendShareAcknowledgementsToTransaction(all, member.metadata())
                    .orElseThrow();
            released.join();

            assertThat(fixture.requests().stream().map(LoggedRequest::node)).containsExactlyInAnyOrder(0, 1, 2);
        }
    }

    /** Only the first transaction needs requests for API versions and metadata. */
    @Test
    void acknowledgementsNeedOneRequestForEachLeader() {
        try (ShareCluster fixture = new ShareCluster();
                GroupMember member = fixture.member(GROUP)) {
            for (int round = 0; round < 3; round++) {
                fixture.produce(IN, 2);
                fixture.cluster.requests().clear();
                GroupMember.Batch batch = member.pollRecords(2);
                Transaction<String, String> transaction = fixture.begin();
                assertThat(member.send(transaction, batch)).isEmpty();
                transaction.commit().orElseThrow();
            }

            assertThat(fixture.cluster.requests().onAny().fromClients().clientId("producer-" + ID).list().stream()
                            .map(LoggedRequest::api)
                            .filter(api -> !api.equals("EndTxn"))
                            .distinct())
                    .containsExactly(TxnShareAcknowledgeData.NAME);
        }
    }

    @Test
    void theRequestContainsTheMemberAndAllAcknowledgements() {
        try (ShareCluster fixture = new ShareCluster();
                GroupMember member = fixture.member(GROUP)) {
            fixture.produce(IN, 2);
            fixture.produce(IN, 1);
            GroupMember.Batch batch = member.pollRecords(3);
            batch.acknowledgements().forEach(member.consumer()::takeBack);
            member.consumer().acknowledge(batch.records().get(0), AcknowledgeType.ACCEPT);
            member.consumer().acknowledge(batch.records().get(1), AcknowledgeType.RELEASE);
            ShareAcknowledgements all = member.acknowledge(batch.records().subList(2, 3), AcknowledgeType.REJECT);
            Transaction<String, String> transaction = fixture.begin();
            ShareGroupMetadata metadata = member.metadata();
            transaction.sendShareAcknowledgementsToTransaction(all, metadata).orElseThrow();

            TxnShareAcknowledgeData.Request sent =
                    (TxnShareAcknowledgeData.Request) fixture.requests().get(0).request();
            assertThat(sent.transactionalId()).isEqualTo(ID);
            assertThat(sent.groupId()).isEqualTo(GROUP);
            assertThat(sent.memberId()).isEqualTo(metadata.memberId());
            assertThat(sent.memberEpoch()).isEqualTo(metadata.memberEpoch()).isPositive();
            assertThat(sent.topics()).singleElement().satisfies(topic -> {
                assertThat(topic.topicId())
                        .isEqualTo(AcknowledgementsAccess.contents(all)
                                .batches()
                                .keySet()
                                .iterator()
                                .next()
                                .topicId());
                // Type 0 is a gap: the marker of the first transaction lies between the records.
                assertThat(topic.partitions().get(0).batches().get(0).types())
                        .startsWith((byte) 1, (byte) 2, (byte) 0, (byte) 3);
            });
            assertThat(all.records()).isEqualTo(3);
        }
    }
}
