package io.github.kafkatxn.producer;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.internal.wire.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;

class BatchQueueTest {

    @Test
    void theOldestBatchAlternatesWithTheOneThatIsMostLikelyToSucceed() {
        BatchQueue queue = new BatchQueue(2, "localhost:1");
        PendingBatch repeated = tried(batch("slow"));
        PendingBatch alsoRepeated = tried(batch("slow"));
        PendingBatch untried = batch("slow");
        PendingBatch otherTopic = tried(batch("available"));
        queue.late(repeated);

        List.of(repeated, alsoRepeated, untried, otherTopic).forEach(queue::addAgain);

        assertThat(Stream.generate(() -> queue.take(Duration.ZERO)).limit(4))
                .containsExactly(otherTopic, repeated, untried, alsoRepeated);
    }

    private static PendingBatch tried(PendingBatch batch) {
        batch.startSending(ProducerSettings.builder()
                .bootstrapServers("localhost:1")
                .transactionalId("pool")
                .build());
        return batch;
    }

    private static PendingBatch batch(String topic) {
        return new PendingBatch(
                List.of(new ProducerRecord<>(topic, new byte[1])), Deadline.in(Duration.ofMinutes(1)), null);
    }
}
