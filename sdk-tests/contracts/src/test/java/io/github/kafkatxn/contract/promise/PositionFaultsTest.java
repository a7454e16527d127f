package io.github.kafkatxn.contract.promise;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.metrics.TransactionMetrics;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** The brokers answer a question about a position late, with an error, or with another log. */
@OnCluster(REFERENCE)
class PositionFaultsTest extends PromiseFixture {

    /** The first instance gets no start offset for one partition. The next one also subscribes to another topic. */
    @ParameterizedTest
    @ExceptPoll
    @Tag("exhaustive")
    void aStaggeredFirstStartAndANewTopicFollowTheSetting(ApplicationKind kind) {
        Topics topics = topics(2);
        Topics added = topics(1);
        feedAll(topics, 5);
        feedAll(added, 3);
        FaultRule unanswered = cluster()
                .faults()
                .on(ApiKey.LIST_OFFSETS)
                .topic(topics.in())
                .partition(1)
                .everyTime()
                .answerWith(Errors.UNKNOWN_SERVER_ERROR);
        Application first = start(latest(kind, topics).on(topics.input(), topics.copy()));
        probe().awaitCommittedOffset(topics.group(), topics.partition(0), 5);
        feed(topics, 0, 1);
        probe().awaitCommittedOffset(topics.group(), topics.partition(0), 6);
        first.close();
        unanswered.remove();
        SimpleMeterRegistry registry = new SimpleMeterRegistry();

        try (var log = new CapturedLog();
                var metrics = TransactionMetrics.create(registry)) {
            start(latest(kind, topics)
                    .listener(metrics)
                    .on(topics.input(), topics.copy())
                    .on(added.input(), topics.copy()));

            probe().awaitCommittedOffset(topics.group(), topics.partition(1), 5);
            probe().awaitCommittedOffset(topics.group(), added.partition(0), 3);
            eventually("the warnings")
                    .until(() -> log.lines("skipping the offsets 0 to ").size() == 2);
            assertThat(registry.get("kafka.txn.skipped").counter().count()).isEqualTo(8);
        }
        assertThat(probe().committedValues(topics.out())).containsExactly("0:0005");
    }

    @ParameterizedTest
    @EnumSource
    @Tag("exhaustive")
    void theApplicationWaitsForASlowResponse(ApplicationKind kind) {
        Topics topics = topics(2);
        feed(topics, 0, 3);
        ProcessorEvents events = new ProcessorEvents();
        FaultRule slow = cluster().faults().on(ApiKey.LIST_OFFSETS).everyTime().delayAnswer(Duration.ofMillis(1_500));

        start(settings(kind, topics, Protocol.CLASSIC, events).on(topics.input(), topics.copy()));

        eventually("all records").until(() -> events.processed() == 3);
        slow.remove();
        assertExactlyOnce(topics);
    }

    @ParameterizedTest
    @MethodSource("kindsExceptPollAndProtocols")
    @Tag("exhaustive")
    void aPartitionWhoseStartIsUnknownWaitsAlone(ApplicationKind kind, Protocol protocol) {
        Topics topics = topics(2);
        feedAll(topics, 3);
        ProcessorEvents events = new ProcessorEvents();
        FaultRule failing = cluster()
                .faults()
                .on(ApiKey.LIST_OFFSETS)
                .topic(topics.in())
                .partition(0)
                .everyTime()
                .answerWith(Errors.LEADER_NOT_AVAILABLE);

        // By default, a group without offsets waits until it knows that no partition has old records.
        start(settings(kind, topics, protocol, events)
                .consumerProperty("auto.offset.reset", "earliest")
                .on(topics.input(), topics.copy()));

        eventually("the records of the other partition").until(() -> events.processed() >= 3);
        assertThat(probe().committedValues(topics.out())).allMatch(value -> value.startsWith("1:"));
        failing.remove();
        assertExactlyOnce(topics);
    }

    /** The admin client finds the offset stable, but the coordinator refuses the consumer for longer than one call. */
    @Test
    @Tag("exhaustive")
    void anOffsetThatALoopCannotFetchAfterATransactionOfAPeerIsNotMissing() {
        Topics topics = withCommittedStart(topics(2));
        feedAll(topics, 3);
        try (var peer = openOffsets(topics, 2, 0)) {
            var loop = (LoopApplication) start(copy(ApplicationKind.RECORD_LOOP, topics)
                    .consumerProperty("group.protocol", "consumer")
                    .consumerProperty("client.id", topics.group()));
            whileRunning(loop, () -> probe().committedValues(topics.out()).size() == 3);
            AtomicInteger callsBefore = new AtomicInteger(Integer.MAX_VALUE);
            FaultRule refused = cluster()
                    .faults()
                    .on(ApiKey.OFFSET_FETCH)
                    .clientId(topics.group())
                    .everyTime()
                    .changeAnswer(OffsetFetchResponseData.class, answer -> {
                        var topic = answer.groups().get(0).topics().get(0);
                        var partitions = topic.partitions();
                        // Only the consumer asks by topic id. It also repeats its first request, for both partitions.
                        if (!topic.topicId().equals(Uuid.ZERO_UUID) && partitions.size() == 1) {
                            partitions.get(0).setCommittedOffset(-1).setErrorCode(Errors.UNKNOWN_TOPIC_ID.code());
                            callsBefore.compareAndSet(
                                    Integer.MAX_VALUE, loop.results().size());
                        }
                    });

            peer.commitTransaction();
            whileRunning(loop, () -> loop.results().size() > callsBefore.get());
            refused.remove();
        }

        topics.fed().removeAll(List.of("0:0000", "0:0001"));
        assertCopied(topics);
    }

    /**
     * The new leader reports that its log differs from offset 8 on. The log is in fact the same, so the outputs show
     * where the application has continued.
     */
    @ParameterizedTest
    @ExceptPoll
    void afterAnUncleanLeaderElectionOnlyReplacedRecordsAreRead(ApplicationKind kind) {
        Topics topics = topics(1);
        feedUniqueKeys(topics, 0, 10);
        ProcessorEvents events = new ProcessorEvents();
        start(copy(kind, topics).listener(events).consumerProperty("metadata.max.age.ms", 300));
        assertCopied(topics);
        // The consumer ignores an answer if its metadata has changed meanwhile, and asks again.
        FaultRule shorter = cluster()
                .faults()
                .on(ApiKey.OFFSET_FOR_LEADER_EPOCH)
                .topic(topics.in())
                .fromClients()
                .everyTime()
                .changeAnswer(
                        OffsetForLeaderEpochResponseData.class,
                        answer -> answer.topics()
                                .forEach(topic -> topic.partitions().forEach(partition -> partition.setEndOffset(8))));

        int leader = cluster().leader(topics.partition(0));
        cluster().moveLeader(topics.partition(0), (leader + 1) % 3);
        eventually("the event").until(() -> !events.resets().isEmpty());
        shorter.remove();
        awaitLagZero(topics);

        assertThat(events.resets()).containsExactly(new ProcessorEvents.Reset(topics.partition(0), 10, 8));
        List<String> outputs = new ArrayList<>(topics.fed());
        outputs.addAll(topics.fed().subList(8, 10));
        eventually("the outputs")
                .untilAsserted(
                        () -> assertThat(probe().committedValues(topics.out())).isEqualTo(outputs));
    }
}
