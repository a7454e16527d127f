package io.github.kafkatxn.processor;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class TransformWorkerTest {
    /** The test acts as a commit thread: a broker rejects an output before the worker has finished with the record. */
    @Test
    void aRecordThatIsRejectedImmediatelyStillBlocksItsKey() throws InterruptedException {
        BlockingQueue<String> transformed = new LinkedBlockingQueue<>();
        try (Processor processor = ExactlyOnceProcessor.builder("localhost:9092", "group")
                .on(
                        Topic.of("in", Serdes::String, Serdes::String),
                        (record, outputs) -> transformed.add(record.partition() + "@" + record.offset()))
                .build()) {
            Lane lane = processor.lanes.get(0);
            PartitionQueue queue = queue(lane, 0);
            BufferedRecord rejected = record(queue, 0);
            Thread producer = start(() -> lane.commits.awaitTurn(0));
            await(() -> producer.getState() == Thread.State.TIMED_WAITING);
            try {
                // The worker needs this monitor to wake the producer.
                synchronized (lane.commits) {
                    lane.transforms.add(List.of(rejected));
                    start(() -> {
                        new TransformWorker(lane).run();
                        return true;
                    });
                    await(() -> rejected.transformed);
                    lane.transforms.retryLater(rejected, Duration.ofHours(1), false);
                    lane.transforms.add(List.of(record(queue, 1), record(queue(lane, 1), 0)));
                }

                assertThat(List.of(transformed.take(), transformed.take())).containsExactly("0@0", "1@0");
            } finally {
                lane.transforms.close();
                lane.commits.close();
            }
        }
    }

    private static void await(BooleanSupplier condition) {
        while (!condition.getAsBoolean()) {
            assertThat(Thread.interrupted()).as("the timeout of the test").isFalse();
            Thread.onSpinWait();
        }
    }

    private static Thread start(Callable<Boolean> task) {
        return Lane.daemon("test", new FutureTask<>(task));
    }

    private static PartitionQueue queue(Lane lane, int partition) {
        return new PartitionQueue(new TopicPartition("in", partition), lane.settings.route("in"));
    }

    private static BufferedRecord record(PartitionQueue queue, long offset) {
        return new BufferedRecord(
                queue, new ConsumerRecord<>("in", queue.partition.partition(), offset, new byte[0], new byte[0]));
    }
}
