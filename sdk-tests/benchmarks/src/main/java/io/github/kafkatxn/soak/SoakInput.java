package io.github.kafkatxn.soak;

import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.IntegerSerializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.jspecify.annotations.Nullable;

/** Writes the input records at a constant rate, with a plain idempotent producer that retries for an hour. */
final class SoakInput implements Runnable {
    private static final int HOUR_MILLIS = 3_600_000;
    private static final int TICK_MILLIS = 20;

    private final String bootstrapServers;
    private final String topic;
    private final int records;
    private final int recordsPerSecond;
    private final AtomicReference<@Nullable Exception> failure = new AtomicReference<>();
    private volatile int sent;

    SoakInput(String bootstrapServers, String topic, int records, int recordsPerSecond) {
        this.bootstrapServers = bootstrapServers;
        this.topic = topic;
        this.records = records;
        this.recordsPerSecond = recordsPerSecond;
    }

    @Override
    public void run() {
        Map<String, Object> properties = Map.of(
                "bootstrap.servers",
                bootstrapServers,
                "linger.ms",
                TICK_MILLIS,
                "delivery.timeout.ms",
                HOUR_MILLIS,
                "max.block.ms",
                HOUR_MILLIS);
        try (var producer = new KafkaProducer<>(properties, new StringSerializer(), new IntegerSerializer())) {
            for (int next = 0; next < records; ) {
                int end = Math.min(records, next + recordsPerSecond * TICK_MILLIS / 1000);
                while (next < end) {
                    send(producer, new SoakRecord(next++));
                }
                sent = next;
                Thread.sleep(TICK_MILLIS);
            }
        } catch (InterruptedException e) {
            failure.set(e);
        }
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The callback reports a failure.
    private void send(KafkaProducer<String, Integer> producer, SoakRecord record) {
        producer.send(new ProducerRecord<>(topic, record.key(), record.number()), (metadata, e) -> {
            if (e != null) {
                failure.set(e);
            }
        });
    }

    /**
     * {@return the number of records that were sent so far}
     *
     * @throws IllegalStateException if a record could not be written
     */
    int sent() {
        Exception e = failure.get();
        if (e != null) {
            throw new IllegalStateException("could not write the input", e);
        }
        return sent;
    }
}
