package io.github.kafkatxn.examples.demo;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/** Writes the rows to the input topic, again and again. The keys of the records are 1, 2, 3 and so on. */
final class RowProducer implements AutoCloseable {

    private static final int INTERVAL_MILLIS = 50;

    /** The producer waits while this many rows have no output yet. */
    private static final int MAX_WAITING_ROWS = 20_000;

    private final List<String> lines;
    private final String topic;
    private final RecordCounts outputs;
    private final Signal signal;
    private final Producer<String, String> producer;
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private volatile int sent;
    private volatile boolean fullSpeed;
    private volatile boolean stopped;

    RowProducer(String bootstrapServers, String topic, List<String> lines, RecordCounts outputs, Signal signal) {
        this.lines = lines;
        this.topic = topic;
        this.outputs = outputs;
        this.signal = signal;
        // One request at a time. The leader of a new partition can reject the first batch and accept the second one.
        // It would then reject the first batch until the delivery timeout.
        this.producer = new KafkaProducer<>(
                Map.of(
                        "bootstrap.servers",
                        bootstrapServers,
                        "linger.ms",
                        5,
                        "batch.size",
                        131_072,
                        "max.in.flight.requests.per.connection",
                        1),
                new StringSerializer(),
                new StringSerializer());
    }

    /** Sends rows, and waits until the brokers have them. The row in the middle of each hundred is bad. */
    synchronized void sendBacklog(int rows) {
        for (int i = 0; i < rows; i++) {
            send(i % 100 == 50 ? Version.BAD_ROW : lines.get(sent % lines.size()));
        }
        producer.flush();
    }

    void start(int rowsPerSecond) {
        var _ = timer.scheduleAtFixedRate(() -> sendSome(rowsPerSecond), 0, INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** From now on, sends as many rows as the application can process. */
    void fullSpeed() {
        fullSpeed = true;
    }

    /** {@return how many records were sent; there will be no more} */
    int stop() {
        stopped = true;
        synchronized (this) {
            return sent;
        }
    }

    /** {@return how many records were sent} */
    int sent() {
        return sent;
    }

    private synchronized void sendSome(int rowsPerSecond) {
        int count = fullSpeed ? MAX_WAITING_ROWS : rowsPerSecond * INTERVAL_MILLIS / 1_000;
        int free = MAX_WAITING_ROWS - (sent - outputs.different());
        for (int i = 0; i < Math.min(count, free) && !stopped; i++) {
            send(lines.get(sent % lines.size()));
        }
    }

    synchronized void send(String row) {
        String key = Integer.toString(sent + 1);
        var _ = producer.send(new ProducerRecord<>(topic, key, row), (metadata, exception) -> {
            if (exception != null) {
                signal.fail(new DemoFailure("row " + key + " could not be written to " + topic, exception));
            }
        });
        sent++;
    }

    @Override
    public void close() {
        timer.shutdownNow();
        producer.close(Duration.ofSeconds(5));
    }
}
