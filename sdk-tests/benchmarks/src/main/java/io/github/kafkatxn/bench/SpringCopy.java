package io.github.kafkatxn.bench;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serdes;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.BatchMessageListener;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.DeadLetterPublishingRecoverer;
import org.springframework.kafka.listener.GenericMessageListener;
import org.springframework.kafka.listener.MessageListener;
import org.springframework.kafka.support.serializer.ErrorHandlingDeserializer;
import org.springframework.kafka.transaction.KafkaTransactionManager;

/**
 * Copies with spring-kafka. A batch listener has one transaction for each poll, a record listener one for each record.
 */
final class SpringCopy {
    private SpringCopy() {}

    private interface Listeners<V> {
        GenericMessageListener<?> create(KafkaTemplate<byte[], V> template, String output);
    }

    static <V> Copy withDefaults(Serde<V> values) {
        return with(values, Map.of(), Map.of(), 1, SpringCopy::copyBatches);
    }

    static <V> Copy tuned(Shape shape, Serde<V> values) {
        return with(values, batchProducer(shape), batchConsumer(), 1, SpringCopy::copyBatches);
    }

    static <V> Copy recordListener(Shape shape, Serde<V> values) {
        return with(values, recordProducer(shape), Map.of("receive.buffer.bytes", -1), 1, (template, output) ->
                (MessageListener<byte[], V>) record -> send(template, output, record));
    }

    /** The listener publishes each dead letter itself, because an exception would abort the whole poll. */
    static Copy withDeadLetters(String deadLetterTopic) {
        Serde<byte[]> values = Serdes.serdeFrom(
                new ByteArraySerializer(),
                new ErrorHandlingDeserializer<>(Broker.rejectingSerde().deserializer()));
        return with(values, batchProducer(Shape.SIMPLE), batchConsumer(), 1, (template, output) -> {
            var deadLetters =
                    new DeadLetterPublishingRecoverer(template, (record, e) -> new TopicPartition(deadLetterTopic, -1));
            deadLetters.setFailIfSendResultIsError(false); // It would wait for each letter. The commit fails anyway.
            return (BatchMessageListener<byte[], byte[]>) records -> records.forEach(record -> {
                if (record.value() == null) {
                    deadLetters.accept(record, new SerializationException("cannot be deserialized"));
                } else {
                    send(template, output, record);
                }
            });
        });
    }

    /**
     * The listener gives the keys of a poll to its own threads. It sends the outputs itself, because its thread has the
     * transaction.
     */
    static Copy slowBatchListener(int threads) {
        Map<String, Object> consumer = Map.of("max.poll.records", 20_000, "receive.buffer.bytes", -1);
        return (bootstrapServers, group, input, topic) -> {
            ExecutorService executor = Executors.newFixedThreadPool(threads);
            Listeners<byte[]> listeners = (template, output) -> (BatchMessageListener<byte[], byte[]>) records -> {
                callForEachKey(records, executor)
                        .forEach(ofKey -> ofKey.join().forEach(record -> send(template, output, record)));
            };
            Copy.Running running = with(Serdes.ByteArray(), batchProducer(Shape.SIMPLE), consumer, 1, listeners)
                    .start(bootstrapServers, group, input, topic);
            return () -> {
                running.close();
                executor.shutdown();
            };
        };
    }

    private static <R extends ConsumerRecord<byte[], ?>> List<CompletableFuture<List<R>>> callForEachKey(
            List<R> records, ExecutorService executor) {
        return records.stream()
                .collect(Collectors.groupingBy(record -> ByteBuffer.wrap(record.key())))
                .values()
                .stream()
                .map(ofKey -> CompletableFuture.supplyAsync(
                        () -> {
                            ofKey.forEach(record -> SlowCall.make());
                            return ofKey;
                        },
                        executor))
                .toList();
    }

    /** Has one consumer for each partition, because further ones would be idle. */
    static Copy slowRecordListener() {
        Map<String, Object> consumer =
                Map.of("max.poll.records", 50, "heartbeat.interval.ms", Clients.QUICK_HEARTBEAT_MILLIS);
        return with(
                Serdes.ByteArray(),
                recordProducer(Shape.SIMPLE),
                consumer,
                Shape.SIMPLE.inputPartitions(),
                (template, output) -> (MessageListener<byte[], byte[]>) record -> {
                    SlowCall.make();
                    send(template, output, record);
                });
    }

    /** The record batches can wait until they are full, because each commit sends them at once. */
    private static Map<String, Object> batchProducer(Shape shape) {
        Map<String, Object> producer = new HashMap<>(Clients.tunedProducer(shape));
        producer.put("linger.ms", 50);
        return producer;
    }

    /** The only output of a transaction has nothing to wait for. */
    private static Map<String, Object> recordProducer(Shape shape) {
        Map<String, Object> producer = new HashMap<>(Clients.tunedProducer(shape));
        producer.put("linger.ms", 0);
        return producer;
    }

    /** A poll takes all that a large fetch has returned, so a backlog needs few transactions. */
    private static Map<String, Object> batchConsumer() {
        // In a small heap, the largest polls cost the collector more than they save in commits.
        boolean small = Clients.hasSmallHeap();
        return Map.of(
                "max.poll.records",
                small ? 20_000 : 100_000,
                "max.partition.fetch.bytes",
                small ? 1 << 20 : 12 << 20,
                "receive.buffer.bytes",
                -1);
    }

    private static <V> BatchMessageListener<byte[], V> copyBatches(KafkaTemplate<byte[], V> template, String output) {
        return records -> records.forEach(record -> send(template, output, record));
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The commit fails if a record was not sent.
    private static <V> void send(KafkaTemplate<byte[], V> template, String output, ConsumerRecord<byte[], V> record) {
        template.send(new ProducerRecord<>(output, record.key(), record.value()));
    }

    private static <V> Copy with(
            Serde<V> values,
            Map<String, Object> ofProducer,
            Map<String, Object> ofConsumer,
            int consumers,
            Listeners<V> listeners) {
        return (bootstrapServers, group, input, output) -> {
            Map<String, Object> producer = new HashMap<>(ofProducer);
            producer.put("bootstrap.servers", bootstrapServers);
            var producers = new DefaultKafkaProducerFactory<>(producer, new ByteArraySerializer(), values.serializer());
            producers.setTransactionIdPrefix(Clients.newTransactionalId(group) + "-");
            var template = new KafkaTemplate<>(producers);
            template.setMicrometerEnabled(false);
            var properties = new ContainerProperties(input);
            properties.setKafkaAwareTransactionManager(new KafkaTransactionManager<>(producers));
            properties.setMessageListener(listeners.create(template, output));
            properties.setStopImmediate(true); // Otherwise a record listener would finish its poll.
            Map<String, Object> consumer = new HashMap<>(Clients.consumerProperties(bootstrapServers, group));
            consumer.putAll(ofConsumer);
            var container = new ConcurrentMessageListenerContainer<>(
                    new DefaultKafkaConsumerFactory<>(consumer, new ByteArrayDeserializer(), values.deserializer()),
                    properties);
            container.setConcurrency(consumers);
            container.start();
            return () -> {
                container.stop();
                producers.destroy();
            };
        };
    }
}
