package io.github.kafkatxn.producer;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.internal.wire.Deadline;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;

class BatchQueueTest {

    @Test
    void aNewBatchForASlowTopicDoesNotWaitForRepeatedBatches() {
        BatchQueue queue = new BatchQueue(2, "localhost:1");
        PendingBatch repeated = batch();
        repeated.startSending(ProducerSettings.builder()
                .bootstrapServers("localhost:1")
                .transactionalId("pool")
                .build());
        PendingBatch untried = batch();
        queue.addAgain(repeated);
        queue.addAgain(untried);

        assertThat(queue.take()).isSameAs(untried);
        assertThat(queue.take()).isSameAs(repeated);
    }

    private static PendingBatch batch() {
        return new PendingBatch(
                List.of(new ProducerRecord<>("orders", new byte[1])), Deadline.in(Duration.ofMinutes(1)), null);
    }
}
