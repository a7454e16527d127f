package io.github.kafkatxn.bench;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;

/**
 * Copies without transactions, and commits offsets every 100 ms without waiting for the answer. After a crash, the
 * output can contain duplicates.
 */
final class AtLeastOnceCopy {
    private static final long COMMIT_INTERVAL = TimeUnit.MILLISECONDS.toNanos(100);

    /** The classic consumer needs less CPU, because it has no thread of its own for the fetches. */
    private static final Map<String, Object> CONSUMER =
            Map.of("group.protocol", "classic", "max.poll.records", 2_000, "receive.buffer.bytes", -1);

    private final KafkaProducer<byte[], byte[]> producer;
    private final KafkaConsumer<byte[], byte[]> consumer;
    private final String output;
    private long committed = System.nanoTime();

    private AtLeastOnceCopy(
            KafkaProducer<byte[], byte[]> producer, KafkaConsumer<byte[], byte[]> consumer, String output) {
        this.producer = producer;
        this.consumer = consumer;
        this.output = output;
    }

    static Copy tuned(Shape shape) {
        return (bootstrapServers, group, input, output) -> {
            var producer = Clients.producer(bootstrapServers, Clients.tunedProducer(shape));
            var consumer = Clients.consumer(bootstrapServers, group, CONSUMER);
            consumer.subscribe(List.of(input));
            var loop = BackgroundLoop.start("at-least-once", new AtLeastOnceCopy(producer, consumer, output)::step);
            return () -> {
                loop.close();
                consumer.close();
                producer.close();
            };
        };
    }

    @SuppressWarnings("FutureReturnValueIgnored") // flush() waits for the records.
    private void step() {
        Duration untilCommit = Duration.ofNanos(Math.max(0, committed + COMMIT_INTERVAL - System.nanoTime()));
        for (ConsumerRecord<byte[], byte[]> record : consumer.poll(untilCommit)) {
            producer.send(new ProducerRecord<>(output, record.key(), record.value()));
        }
        if (System.nanoTime() - committed > COMMIT_INTERVAL) {
            producer.flush();
            consumer.commitAsync();
            committed = System.nanoTime();
        }
    }
}
