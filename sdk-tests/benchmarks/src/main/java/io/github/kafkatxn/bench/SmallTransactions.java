package io.github.kafkatxn.bench;

import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionalProducer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** The same transaction for each kind of producer: begin, eight records, the offset of one partition, and commit. */
@SuppressWarnings("FutureReturnValueIgnored") // If a record cannot be sent, the commit fails.
final class SmallTransactions {
    private static final int RECORDS = 8;
    private static final byte[] VALUE = new byte[100];

    private final TopicPartition input;
    private final List<TopicPartition> outputs;
    private final ConsumerGroupMetadata group;
    private final AtomicLong offset = new AtomicLong();

    /**
     * A producer that has been initialized.
     *
     * @param commitOne runs one whole transaction, and throws if it fails
     */
    record Writer(Runnable commitOne, Runnable close) {}

    SmallTransactions(TopicPartition input, List<TopicPartition> outputs, ConsumerGroupMetadata group) {
        this.input = input;
        this.outputs = outputs;
        this.group = group;
    }

    /**
     * {@return a {@link TransactionalProducer} with its defaults}
     *
     * @param flushes whether it waits for the records before it sends the offsets
     */
    Writer ofLibrary(String servers, String transactionalId, boolean flushes) {
        ProducerSettings settings = ProducerSettings.builder()
                .bootstrapServers(servers)
                .transactionalId(transactionalId)
                .build();
        TransactionalProducer<byte[], byte[]> producer =
                TransactionalProducer.create(settings, ByteArraySerializer::new, ByteArraySerializer::new);
        producer.init().orElseThrow();
        return new Writer(() -> commit(producer, flushes), producer::close);
    }

    /**
     * {@return a {@link KafkaProducer} with these properties}
     *
     * @param flushes whether it waits for the records before it sends the offsets
     */
    Writer ofKafka(String servers, String transactionalId, Map<String, Object> properties, boolean flushes) {
        Map<String, Object> all = new HashMap<>(properties);
        all.put("transactional.id", transactionalId);
        KafkaProducer<byte[], byte[]> producer = Clients.producer(servers, all);
        producer.initTransactions();
        return new Writer(() -> commit(producer, flushes), producer::close);
    }

    private void commit(TransactionalProducer<byte[], byte[]> producer, boolean flushes) {
        Transaction<byte[], byte[]> transaction = producer.beginTransaction().orElseThrow();
        sendRecords(transaction::send);
        if (flushes) {
            transaction.sendOffsetsToTransaction(nextOffsets(), group).orElseThrow();
        } else {
            transaction
                    .sendOffsetsWithoutFlush(nextOffsets(), () -> Optional.of(group), Map.of())
                    .orElseThrow();
        }
        transaction.commit().orElseThrow();
    }

    private void commit(KafkaProducer<byte[], byte[]> producer, boolean flushes) {
        producer.beginTransaction();
        sendRecords(producer::send);
        if (flushes) {
            producer.flush();
        }
        producer.sendOffsetsToTransaction(nextOffsets(), group);
        producer.commitTransaction();
    }

    private void sendRecords(Consumer<ProducerRecord<byte[], byte[]>> send) {
        for (int i = 0; i < RECORDS; i++) {
            TopicPartition output = outputs.get(i % outputs.size());
            send.accept(new ProducerRecord<>(output.topic(), output.partition(), null, VALUE));
        }
    }

    private Map<TopicPartition, OffsetAndMetadata> nextOffsets() {
        return Map.of(input, new OffsetAndMetadata(offset.addAndGet(RECORDS)));
    }
}
