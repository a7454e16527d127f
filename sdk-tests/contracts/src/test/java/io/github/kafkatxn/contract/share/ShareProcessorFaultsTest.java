package io.github.kafkatxn.contract.share;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.Fault;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.contract.support.ShareFaultsFixture;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.ShareProcessor;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.result.Operation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Connections, leaders, acquisition locks and commits fail while a processor of a share group adds its acknowledgements
 * to transactions (KIP-1289). Each record still has exactly one output or dead letter, and the group does not deliver
 * it again.
 */
@Tag("exhaustive")
@OnCluster(value = REFERENCE, shareVersion = 3)
class ShareProcessorFaultsTest extends ShareFaultsFixture {
    /** The partition whose leader moves or stops. */
    enum Role {
        SHARE_PARTITION,
        SHARE_STATE,
        TRANSACTION,
        GROUP,
        OUTPUT
    }

    @ParameterizedTest
    @CsvSource({
        "TXN_SHARE_ACKNOWLEDGE, false",
        "TXN_SHARE_ACKNOWLEDGE, true",
        "END_TXN, false",
        "END_TXN, true",
        "PRODUCE, false",
        "PRODUCE, true",
        "SHARE_FETCH, false",
        "SHARE_FETCH, true",
        "WRITE_TXN_MARKERS, false",
        "WRITE_TXN_MARKERS, true"
    })
    void aLostConnectionDuplicatesNoRecord(ApiKey api, boolean afterHandling) {
        Topics topics = shareTopicsWithShortLocks();
        feed(topics, 0, 40);
        Fault second = cluster().faults().on(api).once();
        FaultRule lost = afterHandling ? second.closeAfterHandling() : second.closeBeforeHandling();

        startShare(topics, settings(topics).consumerProperty("max.poll.records", 5), topics.copy());

        assertAllDone(topics);
        assertThat(lost.hits()).isEqualTo(1);
    }

    @Test
    void theWarningAboutACommitInDoubtFitsAShareGroup() {
        Topics topics = shareTopics(1);
        feed(topics, 0, 20);
        try (CapturedLog log = new CapturedLog()) {
            startWithACommitInDoubt(topics, false, topics.copy());

            eventually("the warning")
                    .until(() -> !log.lines("may have been committed; the group can deliver its records again")
                            .isEmpty());
        }
        assertAllDone(topics);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCommitInDoubtDuplicatesNoRecord(boolean committed) {
        // The locks last longer than the test. Otherwise the broker would deliver the records again after their end.
        Topics topics = shareTopics(1);
        feed(topics, 0, 20);
        Map<Long, Integer> transformed = new ConcurrentHashMap<>();
        ProcessorEvents events = startWithACommitInDoubt(topics, committed, (record, outputs) -> {
            transformed.merge(record.offset(), 1, Integer::sum);
            topics.copy().transform(record, outputs);
        });

        eventually("a new producer").until(() -> !events.recreated().isEmpty());
        assertAllDone(topics);
        if (committed) {
            // If the processor tried these records again, their outputs could exist twice.
            assertThat(transformed)
                    .as("attempts for records that may have been committed")
                    .containsEntry(0L, 1)
                    .containsEntry(9L, 1);
        }
    }

    @Test
    void fencedProducersDuplicateNoRecord() {
        Topics topics = shareTopicsWithShortLocks();
        feed(topics, 0, 20);
        ProcessorEvents events = new ProcessorEvents();
        ProcessorBuilder<ShareProcessor> settings =
                settings(topics).instance("w").listener(events);
        AtomicBoolean fenced = new AtomicBoolean();

        startShare(topics, settings, (record, outputs) -> {
            topics.copy().transform(record, outputs);
            if (record.offset() == 7 && fenced.compareAndSet(false, true)) {
                fence(topics.group() + "/w/0/0");
                fence(topics.group() + "/w/0/1");
            }
        });

        eventually("a new producer").until(() -> !events.recreated().isEmpty());
        assertAllDone(topics);
        assertThat(events.repeats()).isNotEmpty();
    }

    /** The consumer returns the records of one broker at a time. The locks of others would end in the meantime. */
    @Test
    void noRecordsOfOtherBrokersAreAcquiredDuringASlowBatch() {
        Topics topics = shareTopicsWithShortLocks(3);
        // The lock is shorter than the time to process the batches of two brokers.
        configureGroup(topics, Duration.ofSeconds(5));
        for (int partition = 0; partition < 3; partition++) {
            cluster().moveLeader(topics.partition(partition), partition);
            feed(topics, partition, 20);
        }
        List<FaultRule> slow = IntStream.range(1, 3)
                .mapToObj(node -> cluster()
                        .faults()
                        .on(ApiKey.SHARE_FETCH)
                        .node(node)
                        .everyTime()
                        .delayAnswer(Duration.ofMillis(50L * node)))
                .toList();
        Map<String, Integer> transformed = new ConcurrentHashMap<>();
        startShare(topics, settings(topics).parallelism(20), oneAtATime((record, outputs) -> {
            transformed.merge(record.value(), 1, Integer::sum);
            takeTime(Duration.ofMillis(150));
            topics.copy().transform(record, outputs);
        }));

        assertAllDone(topics);
        slow.forEach(FaultRule::remove);
        assertThat(transformed.values()).containsOnly(1);
    }

    @Test
    void locksAreRenewedDuringASlowBatch() {
        Topics topics = shareTopicsWithShortLocks();
        feed(topics, 0, 12);
        List<Boolean> renewedByTheLast = new CopyOnWriteArrayList<>();
        AtomicInteger calls = new AtomicInteger();
        startShare(topics, settings(topics).parallelism(12), oneAtATime((record, outputs) -> {
            topics.copy().transform(record, outputs);
            if (calls.incrementAndGet() < 12) {
                LockSupport.parkNanos(Duration.ofMillis(200).toNanos());
            } else {
                renewedByTheLast.add(cluster().requests().on(ApiKey.SHARE_ACKNOWLEDGE).list().stream()
                        .anyMatch(each -> ((ShareAcknowledgeRequestData) each.request()).isRenewAck()));
            }
        }));

        assertAllDone(topics);
        assertThat(renewedByTheLast).startsWith(true);
    }

    /** The processor must not commit outputs of a record that another member may have. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFailedLockRenewalDuplicatesNoRecord(boolean rejected) {
        Topics topics = shareTopicsWithShortLocks();
        feed(topics, 0, 12);
        Fault renewal = cluster().faults().on(ApiKey.SHARE_ACKNOWLEDGE).once();
        FaultRule failed = rejected ? renewal.answerWith(Errors.INVALID_RECORD_STATE) : renewal.closeBeforeHandling();

        startShare(topics, settings(topics).parallelism(12), oneAtATime((record, outputs) -> {
            topics.copy().transform(record, outputs);
            if (failed.hits() == 0) {
                LockSupport.parkNanos(Duration.ofMillis(200).toNanos());
            }
        }));

        failed.awaitHit();
        assertAllDone(topics);
    }

    @ParameterizedTest
    @EnumSource
    void aNewLeaderDuringABatchDuplicatesNoRecord(Role role) {
        Topics topics = shareTopicsWithShortLocks();
        feed(topics, 0, 20);
        AtomicBoolean moved = new AtomicBoolean();

        startShare(
                topics, settings(topics).instance("w").consumerProperty("max.poll.records", 10), (record, outputs) -> {
                    topics.copy().transform(record, outputs);
                    if (record.offset() == 4 && moved.compareAndSet(false, true)) {
                        TopicPartition partition = partition(role, topics);
                        cluster().moveLeader(partition, (cluster().leader(partition) + 1) % 3);
                    }
                });

        assertAllDone(topics);
    }

    @ParameterizedTest
    @EnumSource
    void aStoppedLeaderDuringABatchDuplicatesNoRecord(Role role) {
        Topics topics = shareTopicsWithShortLocks();
        feed(topics, 0, 20);
        List<Integer> stopped = new ArrayList<>();
        CountDownLatch down = new CountDownLatch(1);

        startShare(
                topics, settings(topics).instance("w").consumerProperty("max.poll.records", 10), (record, outputs) -> {
                    topics.copy().transform(record, outputs);
                    if (record.offset() == 4 && stopped.isEmpty()) {
                        stopped.add(cluster().leader(partition(role, topics)));
                        cluster().stopNode(stopped.get(0));
                        down.countDown();
                    }
                });
        await(down);
        try {
            awaitOutputs(topics);
        } finally {
            cluster().startNode(stopped.get(0));
        }

        assertAllDone(topics);
    }

    @ParameterizedTest
    @EnumSource(names = {"FENCED_MEMBER_EPOCH", "UNKNOWN_MEMBER_ID"})
    void aRemovedMemberJoinsAgain(Errors error) {
        Topics topics = shareTopicsWithShortLocks();
        feed(topics, 0, 10);
        ProcessorEvents events = new ProcessorEvents();
        startShare(topics, settings(topics).instance("w").listener(events), topics.copy());
        awaitOutputs(topics);
        FaultRule out = cluster()
                .faults()
                .on(ApiKey.SHARE_GROUP_HEARTBEAT)
                .clientId(topics.group() + "/w/0")
                .once()
                .answerWith(error);
        out.awaitHit();
        feed(topics, 0, 10);

        assertAllDone(topics);
    }

    /** Each fatal error of a heartbeat needs a new consumer, whose first polls end before it has joined. */
    @Test
    void repeatedHeartbeatErrorsCauseOnlyOneWarningOfEachKind() {
        Topics topics = shareTopicsWithShortLocks();
        String clientId = topics.group() + "/w/0";
        var faults = cluster().faults();
        faults.on(ApiKey.FIND_COORDINATOR).clientId(clientId).everyTime().delay(Duration.ofMillis(300));
        FaultRule heartbeats = faults.on(ApiKey.SHARE_GROUP_HEARTBEAT)
                .clientId(clientId)
                .everyTime()
                .answerWith(Errors.UNKNOWN_SERVER_ERROR);

        try (CapturedLog log = new CapturedLog()) {
            startShare(topics, settings(topics).instance("w"), topics.copy());
            eventually("four consumers").until(() -> heartbeats.hits() >= 4);

            assertThat(log.lines(clientId + ": replacing the consumer")).hasSize(1);
            assertThat(log.lines(clientId + ": trying again. Reason: poll failed"))
                    .hasSize(1);
        }
    }

    /**
     * The broker rejects the acknowledgements of a transaction. The processor sends the outputs again in a new
     * transaction. After CONCURRENT_TRANSACTIONS it only repeats the request.
     */
    @ParameterizedTest
    @EnumSource(names = {"INVALID_RECORD_STATE", "STALE_MEMBER_EPOCH", "UNKNOWN_MEMBER_ID", "CONCURRENT_TRANSACTIONS"})
    void aRejectedAcknowledgementDuplicatesNoRecord(Errors error) {
        Topics topics = error == Errors.CONCURRENT_TRANSACTIONS ? shareTopics(1) : shareTopicsWithShortLocks();
        feed(topics, 0, 20);
        ProcessorEvents events = new ProcessorEvents();
        FaultRule rejected =
                cluster().faults().on(ApiKey.TXN_SHARE_ACKNOWLEDGE).once().answerWith(error);

        startShare(
                topics,
                withLongTimeouts(settings(topics))
                        .consumerProperty("max.poll.records", 10)
                        .listener(events),
                topics.copy());

        assertAllDone(topics);
        assertThat(rejected.hits()).isEqualTo(1);
        if (error == Errors.CONCURRENT_TRANSACTIONS) {
            assertThat(events.repeatedCalls()).contains(Operation.SEND_SHARE_ACKNOWLEDGEMENTS);
            assertThat(events.repeats()).isEmpty();
        } else {
            assertThat(events.repeats()).isNotEmpty();
        }
    }

    @Test
    void aSlowTransformBetweenTwoFailedTransactionsDoesNotStopTheProcessor() {
        Topics topics = shareTopics(1);
        feed(topics, 0, 1);
        Duration giveUpAfter = Duration.ofSeconds(15);
        cluster().faults().on(ApiKey.END_TXN).once().answerWith(Errors.UNKNOWN_SERVER_ERROR);
        ProcessorEvents events = new ProcessorEvents();
        AtomicInteger calls = new AtomicInteger();

        Processor processor = startShare(
                topics,
                withLongTimeouts(settings(topics)).giveUpAfter(giveUpAfter).listener(events),
                (record, outputs) -> {
                    if (calls.incrementAndGet() == 2) {
                        takeTime(giveUpAfter);
                        cluster().faults().on(ApiKey.PRODUCE).once().answerWith(Errors.UNKNOWN_SERVER_ERROR);
                    }
                    topics.copy().transform(record, outputs);
                });
        assertAllDone(topics);
        processor.close();

        assertThat(events.repeats()).hasSizeGreaterThan(1);
        assertThat(processor.stopReason()).map(StopReason::kind).contains(StopReason.Kind.REQUESTED);
    }

    private TopicPartition partition(Role role, Topics topics) {
        return switch (role) {
            case SHARE_PARTITION -> topics.partition(0);
            case SHARE_STATE -> cluster().shareStatePartition(topics.group(), topics.partition(0));
            case TRANSACTION -> cluster().transactionPartition(topics.group() + "/w/0/0");
            case GROUP -> cluster().groupPartition(topics.group());
            case OUTPUT -> new TopicPartition(topics.out(), 0);
        };
    }
}
