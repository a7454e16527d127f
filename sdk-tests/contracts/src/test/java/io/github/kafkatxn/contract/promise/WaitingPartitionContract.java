package io.github.kafkatxn.contract.promise;

import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.loop.LoopListener;
import io.github.kafkatxn.processor.StopReason;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A partition of a loop waits for the transaction of a peer, or for a record that an operator then deletes. */
@Tag("exhaustive")
abstract class WaitingPartitionContract extends PromiseFixture {

    /** Peers commit partition 0, and abort 1 and 2. The group has no earlier offset for 2 and 4. */
    @ParameterizedTest
    @CsvSource({
        "RECORD_LOOP, CLASSIC, earliest",
        "LIST_LOOP, CLASSIC, latest",
        "RECORD_LOOP, CONSUMER, by_duration:PT1H"
    })
    void onlyThePartitionsInTheTransactionOfAPeerWait(ApplicationKind kind, Protocol protocol, String reset) {
        Topics topics = topics(5);
        feedAll(topics, 3);
        var one = new OffsetAndMetadata(1);
        get(probe().admin()
                .alterConsumerGroupOffsets(
                        topics.group(),
                        Map.of(topics.partition(0), one, topics.partition(1), one, topics.partition(3), one))
                .all());
        Map<Integer, Long> starts = new ConcurrentHashMap<>();

        try (var committing = openOffsets(topics, 2, 0);
                var aborting = openOffsets(topics, 2, 1, 2)) {
            Application loop = start(withLongTimeouts(settings(kind, topics, protocol))
                    .consumerProperty("auto.offset.reset", reset)
                    .loopListener(new LoopListener() {
                        @Override
                        public void onAssigned(TopicPartition partition, long offset) {
                            starts.putIfAbsent(partition.partition(), offset);
                        }
                    })
                    .on(topics.input(), topics.copy()));
            awaitOutputs(loop, topics, "3:0002", "4:0002");
            assertThat(starts).containsOnlyKeys(3, 4);

            committing.commitTransaction();
            awaitOutputs(loop, topics, "0:0002");
            assertThat(starts).containsOnlyKeys(0, 3, 4);
            aborting.abortTransaction();
        }

        topics.fed().removeAll(List.of("0:0000", "0:0001", "1:0000", "3:0000"));
        assertCopied(topics);
        assertThat(starts).isEqualTo(Map.of(0, 2L, 1, 1L, 2, 0L, 3, 1L, 4, 0L));
    }

    /** The loop has read partition 0 up to offset 5, and gets it back in a rebalance after the peer has sent 7. */
    @Test
    void aPartitionThatComesBackDoesNotContinueAtItsEarlierPosition() {
        Topics topics = topics(2);
        Application loop = startWorking(topics, copy(ApplicationKind.RECORD_LOOP, topics));

        try (var peer = openOffsets(topics, 7, 0)) {
            Application other = start(copy(ApplicationKind.RECORD_LOOP, topics));
            awaitOwners(topics, 2);
            other.close();
            awaitOwners(topics, 1);
            feedAll(topics, 3);
            awaitOutputs(loop, topics, "1:0007");
            peer.commitTransaction();
        }

        topics.fed().removeAll(List.of("0:0005", "0:0006"));
        assertCopied(topics);
    }

    @Test
    void aPartitionOfARecreatedTopicWaitsAloneToo() {
        Topics topics = topics(2);
        CountDownLatch transforming = new CountDownLatch(1);
        CountDownLatch recreated = new CountDownLatch(1);
        Application loop = start(copy(ApplicationKind.RECORD_LOOP, topics).on(topics.input(), (record, outputs) -> {
            if (record.value().equals("old")) {
                transforming.countDown();
                hold(recreated);
            } else {
                topics.copy().transform(record, outputs);
            }
        }));
        append(topics, 0, List.of("old"));
        await(transforming);
        probe().deleteTopic(topics.in());
        probe().createTopic(topics.in(), 2);
        feedAll(topics, 3);

        try (var peer = openOffsets(topics, 1, 1)) {
            recreated.countDown();
            awaitOutputs(loop, topics, "0:0002");
            peer.commitTransaction();
        }

        topics.fed().remove("1:0000");
        assertCopied(topics);
    }

    @ParameterizedTest
    @CsvSource({"RECORD_LOOP, CLASSIC, latest", "RECORD_LOOP, CONSUMER, earliest", "LIST_LOOP, CLASSIC, earliest"})
    void theDeletionOfAFailingRecordSkipsAndReportsOnlyThatRecord(
            ApplicationKind kind, Protocol protocol, String reset) {
        Topics topics = topics(1);
        ProcessorEvents events = new ProcessorEvents();

        failAtOffsetTwoAndDeleteIt(
                topics, settings(kind, topics, protocol, events).consumerProperty("auto.offset.reset", reset));

        topics.fed().remove("0:0002");
        assertCopied(topics);
        assertThat(events.skips()).containsExactly(new ProcessorEvents.Reset(topics.partition(0), 2, 3));
    }

    @Test
    void withoutAResetPolicyTheDeletionStopsTheLoop() {
        Topics topics = topics(1);

        Application loop = failAtOffsetTwoAndDeleteIt(
                topics,
                withDefaults(ApplicationKind.RECORD_LOOP, topics).consumerProperty("auto.offset.reset", "none"));

        assertThat(awaitStop(loop, StopReason.Kind.CONFIGURATION))
                .contains(topics.partition(0).toString());
        assertThat(committedRecords(topics)).isEqualTo(2);
    }

    private Application failAtOffsetTwoAndDeleteIt(Topics topics, Setup setup) {
        feed(withCommittedStart(topics), 0, 6);
        Application loop = start(withLongTimeouts(setup).on(topics.input(), (record, outputs) -> {
            if (record.offset() == 2) {
                throw new ArithmeticException();
            }
            topics.copy().transform(record, outputs);
        }));
        probe().awaitCommittedOffset(topics.group(), topics.partition(0), 2);
        get(probe().admin()
                .deleteRecords(Map.of(topics.partition(0), RecordsToDelete.beforeOffset(3)))
                .all());
        return loop;
    }

    private void awaitOutputs(Application loop, Topics topics, String... values) {
        whileRunning(loop, () -> probe().committedValues(topics.out()).containsAll(List.of(values)));
    }
}
