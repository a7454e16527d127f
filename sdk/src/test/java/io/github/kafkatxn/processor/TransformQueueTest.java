package io.github.kafkatxn.processor;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TransformQueueTest {
    private final Settings settings = Settings.of(ExactlyOnceProcessor.builder("localhost:9092", "group")
            .on(Topic.of("in", Serdes::String, Serdes::String), (record, outputs) -> {}));
    private final TransformQueue transforms = new TransformQueue(settings, new CommitQueue(Duration.ZERO, () -> 1));
    private final long anHourAgo = System.nanoTime() - Duration.ofHours(1).toNanos();

    @ParameterizedTest
    @CsvSource({"2, true", "5, false"})
    void onlyTheFirstRetriesOfASlowRecordPrecedeOtherRecords(int failedAttempts, boolean precedes)
            throws InterruptedException {
        BufferedRecord failing = record(0);
        BufferedRecord other = record(1);
        failing.failedAttempts = failedAttempts;
        failing.startedAt = anHourAgo;

        transforms.retryLater(failing, Duration.ZERO, false);
        transforms.add(List.of(other));

        assertThat(transforms.take()).containsExactly(precedes ? failing : other);
        assertThat(transforms.take()).containsExactly(precedes ? other : failing);
    }

    @Test
    void aSlowLateAttemptDoesNotDelayTheFirstRetryOfAnotherRecord() throws InterruptedException {
        BufferedRecord late = record(0);
        BufferedRecord early = record(1);
        late.failedAttempts = 5;
        late.startedAt = anHourAgo;
        early.failedAttempts = 1;

        transforms.retryLater(late, Duration.ZERO, false);
        transforms.retryLater(early, Duration.ZERO, false);
        transforms.add(List.of(record(2)));

        assertThat(transforms.take()).containsExactly(early);
    }

    @ParameterizedTest
    @CsvSource({"true", "false"})
    void resumingStartsTheWaitForAnOutageAgainOnlyAfterAPause(boolean paused) {
        transforms.setPaused(paused);
        transforms.setPaused(false);

        assertThat(transforms.waitedSince(anHourAgo).toHours() == 0).isEqualTo(paused);
    }

    @Test
    void aPartitionWaitsForEachRecordThatAnOutageHasFailed() throws InterruptedException {
        BufferedRecord first = record(0);
        BufferedRecord second = new BufferedRecord(first.queue, first.input);
        BufferedRecord ofOtherPartition = record(1);
        transforms.retryLater(first, Duration.ZERO, true);
        transforms.retryLater(second, Duration.ofHours(1), true);
        transforms.finished(transforms.take().get(0));

        transforms.add(List.of(new BufferedRecord(first.queue, first.input), ofOtherPartition));

        assertThat(transforms.take()).containsExactly(ofOtherPartition);
    }

    @Test
    void aRecordWhoseOutputWasRejectedDoesNotChangeTheOrderOfLaterRecords() throws InterruptedException {
        BufferedRecord rejected = record(0);
        BufferedRecord failing = withSameKey(rejected, 1);
        BufferedRecord ofOtherPartition = record(1);
        transforms.retryLater(rejected, Duration.ZERO, false);
        transforms.retryLater(failing, Duration.ofHours(1), false);
        transforms.finished(transforms.take().get(0));

        transforms.add(List.of(withSameKey(rejected, 2), ofOtherPartition));

        assertThat(transforms.take()).containsExactly(ofOtherPartition);
        transforms.finished(failing);
        assertThat(transforms.take()).extracting(next -> next.input.offset()).containsExactly(2L);
    }

    private static BufferedRecord withSameKey(BufferedRecord other, long offset) {
        return new BufferedRecord(other.queue, new ConsumerRecord<>("in", 0, offset, other.input.key(), new byte[0]));
    }

    private BufferedRecord record(int partition) {
        PartitionQueue queue = new PartitionQueue(new TopicPartition("in", partition), settings.route("in"));
        return new BufferedRecord(queue, new ConsumerRecord<>("in", partition, 0, new byte[0], new byte[0]));
    }
}
