package io.github.kafkatxn.contract.promise;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.contract.support.ClusterProbe;
import io.github.kafkatxn.contract.support.PassiveInterceptor;
import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.processor.StopReason;
import java.net.ConnectException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The start and the committed position of a partition. {@code latest} skips only records from before the first start.
 */
abstract class PositionsContract extends PromiseFixture {
    /** The first record arrives soon after the first start, and waits for a database until the restart. */
    @ParameterizedTest
    @ExceptPoll
    void aRestartDuringAnOutageSkipsNoRecord(ApplicationKind kind) {
        Topics topics = topics(2);
        AtomicReference<String> first = new AtomicReference<>();

        Application interrupted = start(latest(kind, topics).on(topics.input(), (record, outputs) -> {
            first.compareAndSet(null, record.value());
            throw new ConnectException("Connection refused");
        }));
        eventually("an attempt").until(() -> {
            feed(topics, 0, 1);
            return first.get() != null;
        });
        feed(topics, 0, 10);
        interrupted.close();
        start(latest(kind, topics).on(topics.input(), topics.copy()));
        eventually("an output").until(() -> {
            feed(topics, 0, 1);
            return !probe().committedValues(topics.out()).isEmpty();
        });

        assertThat(probe().committedValues(topics.out())).startsWith(first.get());
    }

    @ParameterizedTest
    @ExceptPoll
    void aPartitionThatIsAddedLaterIsReadFromItsBeginning(ApplicationKind kind) {
        Topics topics = topics(1);
        Application first = start(latest(kind, topics).on(topics.input(), topics.copy()));
        probe().awaitCommittedOffset(topics.group(), topics.partition(0), 0);
        first.close();
        ClusterProbe.get(probe().admin()
                .createPartitions(Map.of(topics.in(), NewPartitions.increaseTo(2)))
                .all());
        probe().awaitLeaders(topics.in(), 2);
        feed(topics, 1, 5);
        ProcessorEvents events = new ProcessorEvents();

        start(latest(kind, topics).listener(events).on(topics.input(), topics.copy()));

        probe().awaitCommittedOffset(topics.group(), topics.partition(1), 5);
        assertEachOnce(topics);
        assertThat(events.skips()).isEmpty();
    }

    @ParameterizedTest
    @ExceptPoll
    void aPartitionThatIsAddedToARunningGroupIsReadFromItsBeginning(ApplicationKind kind) {
        Topics topics = topics(2);
        CountDownLatch transforming = new CountDownLatch(1);
        CountDownLatch added = new CountDownLatch(1);
        start(latest(kind, topics)
                .consumerProperty("metadata.max.age.ms", 500)
                .on(topics.input(), topics.copyHeldAt("0:0000", transforming, added)));
        awaitStartOffsets(topics);
        feed(topics, 0, 1);
        await(transforming);

        get(probe().admin()
                .createPartitions(Map.of(topics.in(), NewPartitions.increaseTo(3)))
                .all());
        probe().awaitLeaders(topics.in(), 3);
        feed(topics, 2, 100);
        added.countDown();

        assertExactlyOnce(topics);
    }

    /** The last record of one partition fills a poll, so its marker arrives alone. The other one ends with an abort. */
    @ParameterizedTest
    @ExceptPoll
    void retentionThatPassesTheLastMarkerSkipsNothing(ApplicationKind kind) {
        Topics topics = topics(2);
        ProcessorEvents events = new ProcessorEvents();
        Setup setup = latest(kind, topics)
                .consumerProperty("max.poll.records", 2)
                .listener(events)
                .on(topics.input(), topics.copy());
        Application first = start(setup);
        awaitStartOffsets(topics);
        appendInTransaction(topics, 0, List.of("0:0000", "0:0001"), true);
        appendInTransaction(topics, 1, List.of("x", "y"), false);
        awaitLagZero(topics);
        first.close();

        RecordsToDelete all = RecordsToDelete.beforeOffset(3);
        get(probe().admin()
                .deleteRecords(Map.of(topics.partition(0), all, topics.partition(1), all))
                .all());
        feedAll(topics, 20);
        start(setup);

        assertExactlyOnce(topics);
        assertThat(events.skips()).isEmpty();
        assertThat(events.resets()).isEmpty();
    }

    @ParameterizedTest
    @ExceptPoll
    void aPartitionWhoseOffsetWasDeletedAfterTheFirstStartIsReadFromItsBeginning(ApplicationKind kind) {
        Topics topics = topics(2);
        Application first = start(latest(kind, topics).on(topics.input(), topics.copy()));
        probe().awaitCommittedOffset(topics.group(), topics.partition(0), 0);
        probe().awaitCommittedOffset(topics.group(), topics.partition(1), 0);
        feed(topics, 0, 1);
        assertCopied(topics);
        first.close();
        ClusterProbe.get(probe().admin()
                .deleteConsumerGroupOffsets(topics.group(), Set.of(topics.partition(1)))
                .all());
        feed(topics, 1, 4);

        start(latest(kind, topics).on(topics.input(), topics.copy()));

        assertCopied(topics);
    }

    @ParameterizedTest
    @ExceptPoll
    void afterRetentionTheMemberReadsTheRecordsThatStillExist(ApplicationKind kind) {
        Topics topics = topics(2);
        feed(topics, 0, 10);
        Admin admin = probe().admin();
        ClusterProbe.get(
                admin.alterConsumerGroupOffsets(topics.group(), Map.of(topics.partition(0), new OffsetAndMetadata(2)))
                        .all());
        ClusterProbe.get(admin.deleteRecords(Map.of(topics.partition(0), RecordsToDelete.beforeOffset(6)))
                .all());
        ProcessorEvents events = new ProcessorEvents();

        start(latest(kind, topics).listener(events).on(topics.input(), topics.copy()));

        awaitLagZero(topics);
        assertOutputsOf(topics.fed().subList(6, 10), topics, List::of);
        assertThat(events.skips()).containsExactly(new ProcessorEvents.Reset(topics.partition(0), 2, 6));
    }

    @ParameterizedTest
    @ExceptPoll
    void aCommittedOffsetThatNoLongerExistsIsReported(ApplicationKind kind) {
        Topics topics = topics(2);
        feedUniqueKeys(topics, 0, 5);
        Application first = start(copy(kind, topics));
        assertCopied(topics);
        first.close();
        feedUniqueKeys(topics, 0, 10);
        get(probe().admin()
                .deleteRecords(Map.of(topics.partition(0), RecordsToDelete.beforeOffset(8)))
                .all());

        ProcessorEvents events = new ProcessorEvents();
        try (CapturedLog log = new CapturedLog()) {
            start(copy(kind, topics).listener(events));
            awaitLagZero(topics);

            eventually("the event").until(() -> !events.resets().isEmpty());
            assertThat(events.resets()).containsExactly(new ProcessorEvents.Reset(topics.partition(0), 5, 8));
            assertThat(log.lines(topics.partition(0).toString()))
                    .singleElement()
                    .asString()
                    .contains(" WARN ", "5", "8");
        }
        List<String> fed = topics.fed();
        assertThat(probe().committedValues(topics.out()))
                .containsExactlyElementsOf(fed.stream()
                        .filter(value -> fed.indexOf(value) < 5 || fed.indexOf(value) >= 8)
                        .toList());
    }

    @ParameterizedTest
    @ExceptPoll
    void withoutAnOffsetAndAResetPolicyTheApplicationNamesAllPartitions(ApplicationKind kind) {
        Topics topics = topics(2);

        Application application = start(copy(kind, topics).consumerProperty("auto.offset.reset", "none"));

        assertThat(awaitStop(application, StopReason.Kind.CONFIGURATION))
                .contains(topics.partition(0).toString(), topics.partition(1).toString(), "--reset-offsets");
    }

    /** The group has not processed a record yet when it restarts. */
    @ParameterizedTest
    @ExceptPoll
    void aGroupThatStartsAtTheEndDoesNotSkipRecordsDuringARestart(ApplicationKind kind) {
        Topics topics = topics(2);
        feedUniqueKeys(topics, 0, 5);
        Application first = start(copy(kind, topics).consumerProperty("auto.offset.reset", "latest"));
        awaitLagZero(topics);
        first.close();
        feedUniqueKeys(topics, 0, 5);

        start(copy(kind, topics).consumerProperty("auto.offset.reset", "latest"));
        awaitLagZero(topics);

        assertThat(probe().committedValues(topics.out()))
                .containsExactlyElementsOf(topics.fed().subList(5, 10));
    }

    @ParameterizedTest
    @ExceptPoll
    void latestSkipsOnlyTheDeletedRecordsOfARunningGroup(ApplicationKind kind) {
        Topics topics = topics(2);
        feedUniqueKeys(topics, 0, 5);
        Application first = start(copy(kind, topics));
        assertCopied(topics);
        first.close();
        feedUniqueKeys(topics, 0, 10);
        get(probe().admin()
                .deleteRecords(Map.of(topics.partition(0), RecordsToDelete.beforeOffset(8)))
                .all());
        Application second = start(copy(kind, topics).consumerProperty("auto.offset.reset", "latest"));
        awaitLagZero(topics);
        second.close();
        feedUniqueKeys(topics, 0, 5);

        start(copy(kind, topics).consumerProperty("auto.offset.reset", "latest"));
        awaitLagZero(topics);

        List<String> expected = new ArrayList<>(topics.fed().subList(0, 5));
        expected.addAll(topics.fed().subList(8, 20));
        assertThat(probe().committedValues(topics.out())).containsExactlyElementsOf(expected);
    }

    /** Behind the last record there are only transaction markers and records of aborted transactions. */
    @ParameterizedTest
    @MethodSource("kindsAndProtocols")
    void lagReachesZeroBehindMarkersAndAbortedRecords(ApplicationKind kind, Protocol protocol) {
        Topics topics = topics();
        appendInTransaction(topics, 0, List.of("0:0", "0:1", "0:2"), true);
        appendInTransaction(topics, 0, List.of("x", "y", "z"), false);
        appendInTransaction(topics, 1, List.of("x"), false);
        ProcessorEvents events = new ProcessorEvents();

        start(settings(kind, topics, protocol, events).on(topics.input(), topics.copy()));
        awaitLagZero(topics);
        appendInTransaction(topics, 1, List.of("y"), false);
        awaitLagZero(topics);
        appendInTransaction(topics, 1, List.of("1:0"), true);
        assertExactlyOnce(topics);

        eventually("the events of all records").until(() -> events.processed() == 4);
    }

    @ParameterizedTest
    @MethodSource("kindsAndProtocols")
    void aConsumerInterceptorMayReplaceThePolledRecords(ApplicationKind kind, Protocol protocol) {
        Topics topics = topics();
        feedAll(topics, 30);

        start(settings(kind, topics, protocol)
                .consumerProperty("interceptor.classes", Rebuilding.class.getName())
                .on(topics.input(), topics.copy()));

        assertExactlyOnce(topics);
    }

    /** Returns new {@link ConsumerRecords} without positions, and with an empty list for a partition. */
    public static final class Rebuilding extends PassiveInterceptor {

        @Override
        public ConsumerRecords<byte[], byte[]> onConsume(ConsumerRecords<byte[], byte[]> records) {
            Map<TopicPartition, List<ConsumerRecord<byte[], byte[]>>> all = new LinkedHashMap<>();
            for (TopicPartition partition : records.partitions()) {
                all.put(new TopicPartition(partition.topic(), 1 - partition.partition()), List.of());
            }
            records.partitions().forEach(partition -> all.put(partition, records.records(partition)));
            return new ConsumerRecords<>(all, Map.of());
        }
    }

    private void awaitStartOffsets(Topics topics) {
        for (int partition = 0; partition < topics.partitions(); partition++) {
            probe().awaitCommittedOffset(topics.group(), topics.partition(partition), 0);
        }
    }
}
