package io.github.kafkatxn.contract.topic;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.contract.support.ProcessorFixture;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.RangeAssignor;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * An input topic is deleted and created again between two requests of the consumer, so that no request fails. The
 * committed offsets then point to records of the new topic that were never processed. Only the topic id differs.
 */
@Tag("exhaustive")
class RecreatedInputTopicTest {

    @Nested
    @Tag("nightly")
    @OnCluster(value = REFERENCE, transactionVersion = 1)
    class OnTransactionVersion1 extends OnReferenceCluster {}

    @Nested
    @OnCluster(value = REFERENCE, transactionVersion = 1)
    class OnlyOnTransactionVersion1 extends Fixture {
        /**
         * With this version the processor requests the topic id after each transaction. A broker returns a wrong one.
         */
        @Test
        void aStaleBrokerDoesNotResetThePosition() {
            Topics topics = topics(1);
            feed(topics, 0, 10);
            start(settings(topics, Protocol.CONSUMER).on(topics.input(), topics.copy()));
            assertExactlyOnce(topics);
            FaultRule stale = describedAs(topics, Uuid.randomUuid(), 3);
            feed(topics, 0, 10);
            stale.awaitHits(3);

            assertExactlyOnce(topics);
        }
    }

    @Nested
    @OnCluster(REFERENCE)
    class OnTransactionVersion2 extends OnReferenceCluster {
        @ParameterizedTest
        @ValueSource(booleans = {false, true})
        void anOffsetThatSurvivesTheDeletionDoesNotApplyToTheNewTopic(boolean standbyTakesOver) {
            Topics topics = topics(1);
            ExactlyOnceProcessor processor = start(withLongTimeouts(settings(topics, Protocol.CLASSIC))
                    .consumerProperty("client.id", "reader")
                    .on(topics.input(), topics.copy()));
            probe().awaitCommittedOffset(topics.group(), topics.partition(0), 0);
            if (standbyTakesOver) {
                // The only partition stays with the first member.
                start(settings(topics, Protocol.CLASSIC)
                        .consumerProperty("client.id", "standby")
                        .on(topics.input(), topics.copy()));
                eventually("a stable group with both members")
                        .until(() -> probe().members(topics.group()) == 2
                                && probe().describe(topics.group()).groupState() == GroupState.STABLE);
            }
            deleteInputDuringCommit(topics, 0, processor);
            if (standbyTakesOver) {
                processor.close();
            }

            FaultRule fetches = cluster().faults().on(ApiKey.FETCH).everyTime().hold();
            createInputAgain(topics);
            fetches.remove();

            probe().awaitCommittedOffset(topics.group(), topics.partition(0), 15);
            assertThat(probe().committedValues(topics.out())).containsExactlyElementsOf(topics.fed());
        }

        @Test
        void anOffsetThatSurvivesTheDeletionDoesNotApplyToAnAddedPartition() throws Exception {
            Topics topics = topics(2);
            ExactlyOnceProcessor processor = start(withLongTimeouts(settings(topics, Protocol.CLASSIC))
                    .consumerProperty("client.id", "reader")
                    .on(topics.input(), topics.copy()));
            // The lane can commit the two start offsets in separate transactions. The fault must hold neither of them.
            probe().awaitCommittedOffset(topics.group(), topics.partition(0), 0);
            probe().awaitCommittedOffset(topics.group(), topics.partition(1), 0);
            deleteInputDuringCommit(topics, 1, processor);
            createInputAgain(topics);
            probe().awaitCommittedOffset(topics.group(), topics.partition(0), 15);

            FaultRule fetches = cluster().faults().on(ApiKey.FETCH).everyTime().hold();
            try (Admin admin = Admin.create(target().adminConfig())) {
                admin.createPartitions(Map.of(topics.in(), NewPartitions.increaseTo(2)))
                        .all()
                        .get();
            }
            append(topics, 1, List.of("1:first", "1:second"));
            fetches.remove();

            probe().awaitCommittedOffset(topics.group(), topics.partition(1), 2);
            assertThat(probe().committedValues(topics.out())).containsExactlyInAnyOrderElementsOf(topics.fed());
        }

        /** Apache Kafka checks the topic id first, and stores the offset after it has verified the transaction. */
        private void deleteInputDuringCommit(Topics topics, int partition, ExactlyOnceProcessor processor) {
            FaultRule verification = cluster()
                    .faults()
                    .on(ApiKey.ADD_PARTITIONS_TO_TXN)
                    .topic("__consumer_offsets")
                    .hold();
            feed(topics, partition, 1);
            verification.awaitHit();
            // A rebalance would abort the commit.
            FaultRule metadata = cluster()
                    .faults()
                    .on(ApiKey.METADATA)
                    .clientId("reader")
                    .everyTime()
                    .hold();
            probe().deleteTopic(topics.in());
            eventually("the deletion of the offset")
                    .until(() -> probe().committedOffset(topics.group(), topics.partition(partition))
                            .isEmpty());
            verification.release();
            probe().awaitCommittedOffset(topics.group(), topics.partition(partition), 1);
            metadata.remove();
            eventually("the rebalance").until(() -> processor.positions().isEmpty());
        }
    }

    abstract static class Fixture extends ProcessorFixture {
        FaultRule describedAs(Topics topics, Uuid id, int times) {
            return cluster()
                    .faults()
                    .on(ApiKey.DESCRIBE_TOPIC_PARTITIONS)
                    .topic(topics.in())
                    .times(times)
                    .changeAnswer(
                            DescribeTopicPartitionsResponseData.class,
                            answer -> answer.topics().forEach(topic -> topic.setTopicId(id)));
        }
    }

    abstract static class OnReferenceCluster extends Fixture {
        /** The new topic has more records than the offset that was committed for the old one. */
        @ParameterizedTest
        @EnumSource
        void aTopicRecreatedWhileTheConsumerWaitsIsReadFromTheStart(Protocol protocol) {
            Topics topics = topics(1);
            processAll(topics, protocol);
            FaultRule fetch = fetches(topics);
            start(settings(topics, protocol).on(topics.input(), topics.copy()));
            fetch.awaitHit();
            recreateBetweenRequests(topics, protocol);

            assertEveryNewRecord(topics);
        }

        /** The processor does not know the topic id yet, so it must not process records at the committed offset. */
        @ParameterizedTest
        @EnumSource
        void aTopicRecreatedBeforeItsDescriptionIsReadFromTheStart(Protocol protocol) {
            Topics topics = topics(1);
            processAll(topics, protocol);
            FaultRule undescribed = startWithoutDescription(topics, protocol);
            recreateBetweenRequests(topics, protocol);
            undescribed.awaitHits(undescribed.hits() + 1);
            undescribed.remove();

            assertEveryNewRecord(topics);
        }

        @ParameterizedTest
        @EnumSource
        void aLateDescriptionDoesNotResetThePosition(Protocol protocol) {
            Topics topics = topics(1);
            processAll(topics, protocol);
            FaultRule undescribed = startWithoutDescription(topics, protocol);
            feed(topics, 0, 10);
            undescribed.awaitHits(undescribed.hits() + 2);
            undescribed.remove();

            assertExactlyOnce(topics);
        }

        /** The poll that assigns the partition can already return records. */
        @ParameterizedTest
        @EnumSource
        void noRecordIsProcessedBeforeTheTopicIdIsKnown(Protocol protocol) {
            Topics topics = topics(1);
            processAll(topics, protocol);
            feed(topics, 0, 10);
            FaultRule undescribed = startWithoutDescription(topics, protocol);
            undescribed.awaitHits(undescribed.hits() + 3);
            assertThat(probe().committedValues(topics.out())).hasSize(10);
            undescribed.remove();

            assertExactlyOnce(topics);
        }

        /** The first description has a wrong topic id. The processor still continues at the committed offsets. */
        @Test
        void aWrongTopicIdInTheFirstDescriptionDoesNotResetThePosition() {
            Topics topics = topics(1);
            processAll(topics, Protocol.CONSUMER);
            FaultRule stale = describedAs(topics, Uuid.randomUuid(), 1_000);
            start(settings(topics, Protocol.CONSUMER).on(topics.input(), (record, outputs) -> {
                stale.remove();
                outputs.send(topics.output(), record.key(), record.value());
            }));
            feed(topics, 0, 10);

            assertExactlyOnce(topics);
        }

        /**
         * The old record fails when the new topic exists. The new record at the same offset must not become a dead
         * letter.
         */
        @ParameterizedTest
        @EnumSource
        void aFailedRecordOfTheOldTopicDoesNotAffectTheNewTopic(Protocol protocol) {
            Topics topics = topics(1);
            CountDownLatch replaced = new CountDownLatch(1);
            CountDownLatch transforming = new CountDownLatch(1);
            append(topics, 0, List.of("bad"));
            topics.fed().clear();
            start(settings(topics, protocol).maxAttempts(1).on(topics.input(), (record, outputs) -> {
                if (record.value().equals("bad")) {
                    transforming.countDown();
                    hold(replaced);
                    throw new IllegalStateException("bad");
                }
                outputs.send(topics.output(), record.key(), record.value());
            }));
            await(transforming);
            probe().deleteTopic(topics.in());
            probe().createTopic(topics.in(), 1);
            append(topics, 0, List.of("0:good"));
            replaced.countDown();

            assertCopied(topics);
        }

        /** The first member has committed offsets of the old topic, and then has no partition for some time. */
        @Test
        void aStandbyMemberContinuesAtTheOffsetOfTheNewTopic() {
            Topics topics = topics(1);
            feed(topics, 0, 10);
            // The range assignor gives the only partition to the member whose id is the first one in order.
            ExactlyOnceProcessor standby = start(settings(topics, Protocol.CLASSIC)
                    .consumerProperty("client.id", "b")
                    .consumerProperty("partition.assignment.strategy", RangeAssignor.class.getName())
                    .on(topics.input(), topics.copy()));
            assertExactlyOnce(topics);
            ProcessorEvents events = new ProcessorEvents();
            try (var active = start(settings(topics, Protocol.CLASSIC, events)
                    .consumerProperty("client.id", "a")
                    .consumerProperty("partition.assignment.strategy", RangeAssignor.class.getName())
                    .on(topics.input(), topics.copy()))) {
                eventually("the rebalance").until(() -> standby.positions().isEmpty());
                probe().deleteTopic(topics.in());
                createInputAgain(topics);
                eventually("the records of the new topic").until(() -> events.processed() == 15);
                assertThat(active.stopReason()).isEmpty();
            }

            append(topics, 0, List.of("0:z"));

            assertEveryNewRecord(topics);
        }

        /** No lane has committed since the restart. */
        @Test
        void withTheResetPolicyLatestEachLaneReadsTheNewTopicFromTheStart() {
            Topics topics = topics(1);
            processAll(topics, Protocol.CLASSIC);
            ProcessorEvents events = new ProcessorEvents();
            FaultRule fetch = fetches(topics);
            start(settings(topics, Protocol.CLASSIC, events)
                    .lanes(2)
                    .consumerProperty("auto.offset.reset", "latest")
                    .on(topics.input(), topics.copy()));
            fetch.awaitHit();
            recreateWithRecords(topics, 2, 15, ApiKey.FETCH, ApiKey.HEARTBEAT, ApiKey.JOIN_GROUP);

            eventually("all records").until(() -> events.processed() >= 30);
            assertEachOnceInAnyOrder(topics);
        }

        /** The member keeps the old partition, with its position, when it receives the added ones. */
        @Test
        void aTopicRecreatedWithMorePartitionsIsReadFromTheStart() {
            Topics topics = topics(1);
            processAll(topics, Protocol.CLASSIC);
            ProcessorEvents events = new ProcessorEvents();
            FaultRule fetch = fetches(topics);
            start(settings(topics, Protocol.CLASSIC, events)
                    .consumerProperty("partition.assignment.strategy", CooperativeStickyAssignor.class.getName())
                    .commitInterval(Duration.ofMillis(500))
                    .on(topics.input(), (record, outputs) -> {
                        takeTime(Duration.ofMillis(10));
                        topics.copy().transform(record, outputs);
                    }));
            fetch.awaitHit();
            recreateWithRecords(topics, 8, 15, ApiKey.FETCH, ApiKey.JOIN_GROUP);

            eventually("all records").until(() -> events.processed() >= 120);
            assertEachOnceInAnyOrder(topics);
        }

        /** Recreates the topic and fills each partition, while the brokers hold these requests. */
        private void recreateWithRecords(Topics topics, int partitions, int records, ApiKey... requests) {
            List<FaultRule> held = Stream.of(requests).map(this::holdEvery).toList();
            probe().deleteTopic(topics.in());
            probe().createTopic(topics.in(), partitions);
            append(
                    topics,
                    IntStream.range(0, partitions * records)
                            .mapToObj(i -> new ProducerRecord<>(topics.in(), i % partitions, "key", "new" + i))
                            .toList());
            held.forEach(FaultRule::remove);
        }

        private void processAll(Topics topics, Protocol protocol) {
            feed(topics, 0, 10);
            try (ExactlyOnceProcessor first = start(settings(topics, protocol).on(topics.input(), topics.copy()))) {
                assertExactlyOnce(topics);
                assertThat(first.stopReason()).isEmpty();
            }
        }

        private FaultRule fetches(Topics topics) {
            return cluster().faults().on(ApiKey.FETCH).topic(topics.in()).observe();
        }

        /** Brokers describe the topic for the check at the start, but no longer when the member has its partition. */
        private FaultRule startWithoutDescription(Topics topics, Protocol protocol) {
            FaultRule joining = cluster()
                    .faults()
                    .on(protocol == Protocol.CLASSIC ? ApiKey.JOIN_GROUP : ApiKey.CONSUMER_GROUP_HEARTBEAT)
                    .group(topics.group())
                    .hold();
            start(settings(topics, protocol).on(topics.input(), topics.copy()));
            joining.awaitHit();
            FaultRule undescribed = cluster()
                    .faults()
                    .on(ApiKey.DESCRIBE_TOPIC_PARTITIONS)
                    .topic(topics.in())
                    .everyTime()
                    .answerWith(Errors.UNKNOWN_TOPIC_OR_PARTITION);
            joining.release();
            undescribed.awaitHit();
            return undescribed;
        }

        /** Recreates the topic while the brokers hold all fetches and heartbeats, so that none of them fails. */
        private void recreateBetweenRequests(Topics topics, Protocol protocol) {
            FaultRule fetches = holdEvery(ApiKey.FETCH);
            FaultRule heartbeats =
                    holdEvery(protocol == Protocol.CLASSIC ? ApiKey.HEARTBEAT : ApiKey.CONSUMER_GROUP_HEARTBEAT);
            probe().deleteTopic(topics.in());
            createInputAgain(topics);
            fetches.remove();
            heartbeats.remove();
        }

        private FaultRule holdEvery(ApiKey key) {
            return cluster().faults().on(key).everyTime().hold();
        }

        private void assertEveryNewRecord(Topics topics) {
            eventually("every record of the new topic")
                    .untilAsserted(() ->
                            assertThat(probe().committedValues(topics.out())).hasSizeGreaterThanOrEqualTo(25));
            awaitLagZero(topics);
            assertThat(probe().committedValues(topics.out())).containsExactlyElementsOf(topics.fed());
        }
    }
}
