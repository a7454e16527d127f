package io.github.kafkatxn.bench;

import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionalProducer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** The transaction of the producer's guide, for each kind of producer: a poll, an output for each record, a commit. */
@SuppressWarnings("FutureReturnValueIgnored") // If a record cannot be sent, the commit fails.
final class SmallTransactions {
    /** The size of the input. Each writer reads it again and again. */
    static final int ORDERS = 200_000;

    private static final Duration POLL = Duration.ofSeconds(1);

    private final String servers;
    private final String input;
    private final int recordsOfAPoll;
    private final List<TopicPartition> outputs;

    /**
     * A producer that has been initialized, with its consumer.
     *
     * @param commitOne runs one whole transaction with records, and throws if it fails
     */
    record Writer(Runnable commitOne, Runnable close) {}

    SmallTransactions(String servers, String input, int recordsOfAPoll, List<TopicPartition> outputs) {
        this.servers = servers;
        this.input = input;
        this.recordsOfAPoll = recordsOfAPoll;
        this.outputs = outputs;
    }

    /** {@return a {@link TransactionalProducer} with its defaults} The name is its transactional id and its group. */
    Writer ofLibrary(String name) {
        ProducerSettings settings = ProducerSettings.builder()
                .bootstrapServers(servers)
                .transactionalId(name)
                .build();
        TransactionalProducer<byte[], byte[]> producer =
                TransactionalProducer.create(settings, ByteArraySerializer::new, ByteArraySerializer::new);
        producer.init().orElseThrow();
        return writer(name, producer::close, consumer -> {
            try (var transaction = producer.beginTransaction().orElseThrow()) {
                var orders = transaction.poll(consumer, POLL);
                send(orders, transaction::send);
                transaction.commit().orElseThrow();
                return orders.count();
            }
        });
    }

    /** {@return a {@link KafkaProducer} with these properties} It sends its offsets beside its records. */
    Writer ofKafka(String name, Map<String, Object> properties) {
        Map<String, Object> all = new HashMap<>(properties);
        all.put("transactional.id", name);
        KafkaProducer<byte[], byte[]> producer = Clients.producer(servers, all);
        producer.initTransactions();
        return writer(name, producer::close, consumer -> {
            var orders = consumer.poll(POLL);
            if (!orders.isEmpty()) {
                producer.beginTransaction();
                send(orders, producer::send);
                producer.sendOffsetsToTransaction(orders.nextOffsets(), consumer.groupMetadata());
                producer.commitTransaction();
            }
            return orders.count();
        });
    }

    private Writer writer(String group, Runnable closeProducer, ToIntFunction<KafkaConsumer<byte[], byte[]>> transact) {
        var consumer = Clients.consumer(
                servers, group, Map.of("group.protocol", "classic", "max.poll.records", recordsOfAPoll));
        consumer.subscribe(List.of(input));
        int[] read = {0};
        Runnable commitOne = () -> {
            int before = read[0];
            while (read[0] == before) {
                read[0] += transact.applyAsInt(consumer);
            }
            if (read[0] > ORDERS / 10 * 9) {
                consumer.assignment().forEach(partition -> consumer.seek(partition, 0));
                read[0] = 0;
            }
        };
        return new Writer(commitOne, () -> {
            closeProducer.run();
            consumer.close();
        });
    }

    private void send(ConsumerRecords<byte[], byte[]> orders, Consumer<ProducerRecord<byte[], byte[]>> send) {
        for (ConsumerRecord<byte[], byte[]> order : orders) {
            TopicPartition output = outputs.get((int) (order.offset() % outputs.size()));
            send.accept(new ProducerRecord<>(output.topic(), output.partition(), order.key(), order.value()));
        }
    }
}
