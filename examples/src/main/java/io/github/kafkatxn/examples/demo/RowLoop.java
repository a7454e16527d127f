package io.github.kafkatxn.examples.demo;

import io.github.kafkatxn.examples.RowsToEvents;
import io.github.kafkatxn.loop.Committed;
import io.github.kafkatxn.loop.LoopOutputs;
import io.github.kafkatxn.loop.TransactionalLoop;
import io.github.kafkatxn.metrics.TransactionMetrics;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.producer.ProducerSettings;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Turns rows into events with a {@link TransactionalLoop}. A loop has no dead letters, and repeats a row whose code
 * throws. So this code itself sends a malformed row to the dead-letter topic, in the transaction of its offset.
 */
final class RowLoop {
    private static final Duration POLL = Duration.ofMillis(200);

    private record Malformed(ConsumerRecord<String, String> row, RejectedRecordException cause) {}

    private final Resources resources;
    private final RowsToEvents transform;
    private final TransactionMetrics metrics;

    /** The malformed rows of the current transaction. */
    private final List<Malformed> malformed = new ArrayList<>();

    RowLoop(Resources resources, RowsToEvents transform, TransactionMetrics metrics) {
        this.resources = resources;
        this.transform = transform;
        this.metrics = metrics;
    }

    /** Runs the loop, and calls {@code report} after each transaction or empty poll. */
    void run(String servers, String instance, BooleanSupplier running, Runnable report) {
        ProducerSettings settings = ProducerSettings.builder()
                .bootstrapServers(servers)
                .transactionalId(resources.group() + "-" + instance)
                // The open transaction of a paused instance blocks the consumers for this time.
                .transactionTimeout(Duration.ofSeconds(10))
                .listener(metrics)
                .build();
        List<String> topics = List.of(resources.rows().name());
        try (var loop = TransactionalLoop.builder(settings, StringSerializer::new, StringSerializer::new)
                .consumerProperty("session.timeout.ms", Instance.SESSION_MILLIS)
                .consumerProperty("heartbeat.interval.ms", Instance.HEARTBEAT_MILLIS)
                .consume(resources.group(), topics, StringDeserializer::new, StringDeserializer::new)) {
            while (running.getAsBoolean()) {
                malformed.clear();
                var result = loop.transact(POLL, (rows, outputs) -> rows.forEach(row -> convert(row, outputs)));
                if (result.isSuccess()) {
                    count(result.orElseThrow());
                } else {
                    System.err.println(result);
                }
                report.run();
            }
        }
    }

    private void convert(ConsumerRecord<String, String> row, LoopOutputs<String, String> outputs) {
        try {
            outputs.send(transform.event(row));
        } catch (RejectedRecordException e) {
            var letter = new ProducerRecord<>(resources.deadLetters().name(), row.key(), row.value());
            letter.headers().add("reason", String.valueOf(e.getMessage()).getBytes(StandardCharsets.UTF_8));
            outputs.send(letter);
            malformed.add(new Malformed(row, e));
        }
    }

    /** Uses the meters of a processor, because the demo reports those. */
    private void count(Committed committed) {
        metrics.onProcessed(0, committed.inputs() - malformed.size());
        for (Malformed each : malformed) {
            var partition = new TopicPartition(each.row().topic(), each.row().partition());
            metrics.onDeadLetter(0, partition, each.row().offset(), each.cause());
        }
    }
}
