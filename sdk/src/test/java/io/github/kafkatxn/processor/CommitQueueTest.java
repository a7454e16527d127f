package io.github.kafkatxn.processor;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.Test;

class CommitQueueTest {
    private static final int PARTITIONS = 100;
    private static final TopicTransform<String, String> ROUTE =
            new TopicTransform<>(Topic.of("in", Serdes::String, Serdes::String), (record, outputs) -> {}, null, null);

    private final AtomicInteger lanes = new AtomicInteger(1);
    private final CommitQueue commits = new CommitQueue(Duration.ofMillis(10), lanes::get);

    private final PartitionQueue empty = add("in", 0);
    private final PartitionQueue ofOtherTopic = add("other", 0);

    /** One record of each partition needs more memory than a lane may use. */
    @Test
    void largeRecordsOfManyPartitionsFillTheMemory() throws InterruptedException {
        PartitionQueue last = addRecordToEachPartition(1 << 20);

        assertThat(commits.fullPartitions(Duration.ZERO)).contains(empty, last);
    }

    @Test
    void slowPartitionsWithLargeRecordsDoNotPauseTheOthers() throws InterruptedException {
        PartitionQueue last = addRecordToEachPartition(1 << 20);
        awaitSlow(last);

        assertThat(commits.fullPartitions(Duration.ZERO)).contains(last).doesNotContain(empty);
    }

    @Test
    void slowPartitionsThatNeedAThirdOfTheHeapPauseOnlyTheirTopic() throws InterruptedException {
        PartitionQueue last =
                addRecordToEachPartition((int) (Runtime.getRuntime().maxMemory() / PARTITIONS / 3));
        awaitSlow(last);

        assertThat(commits.fullPartitions(Duration.ZERO)).contains(empty, last).doesNotContain(ofOtherTopic);
    }

    @Test
    void slowPartitionsPauseAllTopicsBeforeTheHeapIsFull() throws InterruptedException {
        PartitionQueue last =
                addRecordToEachPartition((int) (Runtime.getRuntime().maxMemory() / PARTITIONS / 2));
        awaitSlow(last);

        assertThat(commits.fullPartitions(Duration.ZERO)).contains(empty, last, ofOtherTopic);
    }

    @Test
    void aLaneUsesLessMemoryAfterOtherProcessorsHaveStarted() throws InterruptedException {
        PartitionQueue last = addRecordToEachPartition(100_000);
        assertThat(commits.fullPartitions(Duration.ZERO)).doesNotContain(empty);

        lanes.set(1_000);

        assertThat(commits.fullPartitions(Duration.ZERO)).contains(empty, last);
    }

    @Test
    void aSmallTransactionTakesOneRecordAtATimeUntilItIsOld() throws InterruptedException {
        addBacklog();
        commits.useSmallTransactions();
        TransactionContents batch = new TransactionContents();

        assertThat(commits.take(batch)).hasSize(1);
        assertThat(commits.take(batch)).hasSize(1);
        batch.isOld = true;
        assertThat(commits.take(batch)).isEmpty();
    }

    /** The limit for the number of records does not apply to slow partitions. */
    @Test
    void smallOutputsFillTheMemoryToo() {
        Stream.generate(() -> record(empty, new byte[1])).limit(50_000).forEach(record -> record.countOutputs(900));

        assertThat(commits.hasTooManyOutputs(empty)).isTrue();
    }

    @Test
    void transactionsGrowOnlyAfterAFastFlush() {
        TransactionContents batch = new TransactionContents();
        commits.useSmallTransactions();

        batch.flushedSlowly = true;
        Collections.nCopies(10, batch).forEach(commits::committed);
        assertThat(commits.usesSmallTransactions()).isTrue();

        batch.flushedSlowly = false;
        Collections.nCopies(10, batch).forEach(commits::committed);
        assertThat(commits.usesSmallTransactions()).isFalse();
    }

    @Test
    void afterAFailureATransactionIsAtMostTwiceAsLargeAsACommittedOne() throws InterruptedException {
        List<BufferedRecord> backlog = addBacklog();
        commits.useSmallTransactions();
        TransactionContents small = new TransactionContents();
        small.records.addAll(backlog.subList(0, 10));

        Collections.nCopies(10, small).forEach(commits::committed);

        assertThat(commits.take(new TransactionContents())).hasSize(20);
    }

    /** A broker has lost records, and the reset has moved the position to the committed offset. */
    @Test
    void aStartOffsetIsCommittedEvenIfTheLaneHasCommittedItBefore() {
        empty.committed(null, new OffsetAndMetadata(7));
        commits.start(empty, 7);

        assertThat(offsetWithoutRecord(empty)).isEqualTo(new OffsetAndMetadata(7));
    }

    /** An interceptor that drops all records can also drop the position of the poll. */
    @Test
    void aStartOffsetIsCommittedAfterAPollWithoutAPosition() {
        commits.start(empty, 7);
        commits.append(empty, List.of(), null);

        assertThat(offsetWithoutRecord(empty)).isEqualTo(new OffsetAndMetadata(7));
    }

    /** Retention has deleted the next records, and older records still wait for their transform. */
    @Test
    void aResetDoesNotCommitAnOffsetBeyondUnprocessedRecords() {
        commits.append(empty, List.of(record(empty, new byte[1])), new OffsetAndMetadata(1));
        commits.start(empty, 1_000);

        assertThat(offsetWithoutRecord(empty)).isEqualTo(new OffsetAndMetadata(0));
    }

    private static OffsetAndMetadata offsetWithoutRecord(PartitionQueue queue) {
        Map<PartitionQueue, OffsetAndMetadata> offsets = new HashMap<>();
        queue.addOffsetWithoutRecord(offsets, System.nanoTime());
        return Objects.requireNonNull(offsets.get(queue));
    }

    private List<BufferedRecord> addBacklog() {
        PartitionQueue queue = add("in", 1);
        List<BufferedRecord> backlog =
                Stream.generate(() -> record(queue, new byte[1])).limit(1_000).toList();
        commits.append(queue, backlog, new OffsetAndMetadata(1_000));
        backlog.forEach(commits::transformed);
        return backlog;
    }

    private PartitionQueue addRecordToEachPartition(int size) {
        byte[] value = new byte[size];
        PartitionQueue last = empty;
        for (int partition = 1; partition <= PARTITIONS; partition++) {
            last = add("in", partition);
            commits.append(last, List.of(record(last, value)), new OffsetAndMetadata(1));
        }
        return last;
    }

    private static void awaitSlow(PartitionQueue queue) {
        while (!queue.isSlow(System.nanoTime())) {
            LockSupport.parkNanos(1_000_000);
        }
    }

    private PartitionQueue add(String topic, int partition) {
        PartitionQueue queue = new PartitionQueue(new TopicPartition(topic, partition), ROUTE);
        commits.add(queue);
        return queue;
    }

    /** Without serialized sizes, as an interceptor may create it. */
    private static BufferedRecord record(PartitionQueue queue, byte[] value) {
        return new BufferedRecord(
                queue, new ConsumerRecord<>("in", queue.partition.partition(), 0, new byte[0], value));
    }
}
