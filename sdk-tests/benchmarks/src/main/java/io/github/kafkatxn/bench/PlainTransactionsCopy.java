package io.github.kafkatxn.bench;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;

/** Copies with plain clients and one transaction for each poll. A failed transaction fails the benchmark. */
final class PlainTransactionsCopy {
    private PlainTransactionsCopy() {}

    static Copy withClientProperties(Map<String, Object> properties) {
        return (bootstrapServers, group, input, output) -> {
            Map<String, Object> transactional = new HashMap<>(properties);
            transactional.put("transactional.id", group);
            var producer = Clients.producer(bootstrapServers, transactional);
            producer.initTransactions();
            var consumer = Clients.consumer(bootstrapServers, group, properties);
            consumer.subscribe(List.of(input));
            BackgroundLoop loop = BackgroundLoop.start("transactional loop", () -> step(consumer, producer, output));
            return () -> {
                try (producer;
                        consumer) {
                    loop.close();
                }
            };
        };
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The commit fails if a record was not sent.
    private static void step(
            KafkaConsumer<byte[], byte[]> consumer, KafkaProducer<byte[], byte[]> producer, String output) {
        ConsumerRecords<byte[], byte[]> records = consumer.poll(Duration.ofMillis(100));
        if (records.isEmpty()) {
            return;
        }
        producer.beginTransaction();
        for (ConsumerRecord<byte[], byte[]> record : records) {
            producer.send(new ProducerRecord<>(output, record.key(), record.value()));
        }
        producer.sendOffsetsToTransaction(records.nextOffsets(), consumer.groupMetadata());
        producer.commitTransaction();
    }
}
