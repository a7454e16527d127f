package io.github.kafkatxn.payments;

import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionalProducer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.actuate.endpoint.Access;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.annotation.WriteOperation;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.ProducerFactory;
import org.springframework.stereotype.Component;

/**
 * Lists dead letters, and sends them back to the topic of the orders. Each call handles at most 100 of them. If another
 * group reads the orders, use a separate retry topic, or that group processes them twice.
 *
 * <p>The offsets of a consumer group mark the dead letters that were sent back. One transaction contains the records
 * and these offsets, so no dead letter is sent back twice. If a call fails, repeat it.
 */
@Component
@Endpoint(id = "deadletters", defaultAccess = Access.READ_ONLY)
class DeadLettersEndpoint {
    /** The group id, and the transactional id of all replicas. */
    private static final String ID = "payments-dead-letters";

    private static final int LIMIT = 100;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    /** Less than {@code offsets.retention.minutes} of the brokers, which is 7 days by default. */
    private static final Duration OFFSETS_RETENTION = Duration.ofDays(6);

    record Letter(
            int partition,
            long offset,
            @Nullable String key,
            @Nullable String value,
            @Nullable String reason) {}

    private final ConsumerFactory<?, ?> consumers;
    private final ProducerFactory<?, ?> producers;
    private final String topic;

    DeadLettersEndpoint(
            ConsumerFactory<?, ?> consumers,
            ProducerFactory<?, ?> producers,
            @Value("${kafka-txn.processors.payments.dead-letter-topic}") String topic) {
        this.consumers = consumers;
        this.producers = producers;
        this.topic = topic;
    }

    @ReadOperation
    public List<Letter> list() {
        try (var consumer = newConsumer()) {
            return read(consumer).stream().map(DeadLettersEndpoint::describe).toList();
        }
    }

    @WriteOperation
    @SuppressWarnings("FutureReturnValueIgnored") // If a record cannot be sent, the commit fails.
    public synchronized List<Letter> sendBack() {
        ProducerSettings settings = ProducerSettings.builder()
                .properties(producers.getConfigurationProperties())
                .transactionalId(ID)
                .build();
        try (var producer = TransactionalProducer.<byte[], byte[]>create(
                        settings, ByteArraySerializer::new, ByteArraySerializer::new);
                var consumer = newConsumer()) {
            // This fences a call on another replica. It must happen before the consumer reads the committed offsets.
            producer.init().orElseThrow();
            List<ConsumerRecord<byte[], byte[]>> letters = read(consumer);
            if (letters.isEmpty()) {
                return List.of();
            }
            requireNotSentBefore(letters, consumer.committed(consumer.assignment()));
            var transaction = producer.beginTransaction().orElseThrow();
            Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
            for (var letter : letters) {
                transaction.send(new ProducerRecord<>(
                        PaymentsApplication.ORDERS.name(), null, letter.key(), letter.value(), letter.headers()));
                offsets.put(new TopicPartition(topic, letter.partition()), new OffsetAndMetadata(letter.offset() + 1));
            }
            transaction
                    .sendOffsetsToTransaction(offsets, consumer.groupMetadata())
                    .orElseThrow();
            transaction.commit().orElseThrow();
            return letters.stream().map(DeadLettersEndpoint::describe).toList();
        }
    }

    /** The brokers delete old offsets. Without them, an old dead letter may already have been sent back. */
    private void requireNotSentBefore(
            List<ConsumerRecord<byte[], byte[]>> letters, Map<TopicPartition, OffsetAndMetadata> committed) {
        long oldest = Instant.now().minus(OFFSETS_RETENTION).toEpochMilli();
        for (var letter : letters) {
            TopicPartition partition = new TopicPartition(topic, letter.partition());
            if (letter.timestamp() < oldest && committed.get(partition) == null) {
                throw new IllegalStateException("offset " + letter.offset() + " of " + partition
                        + " may have been sent back before. Check it, and set the offsets of the group " + ID
                        + " with kafka-consumer-groups.sh");
            }
        }
    }

    private KafkaConsumer<byte[], byte[]> newConsumer() {
        Map<String, Object> properties = new HashMap<>(consumers.getConfigurationProperties());
        properties.put(ConsumerConfig.GROUP_ID_CONFIG, ID);
        properties.put(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_committed");
        properties.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, false);
        properties.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");
        properties.put(ConsumerConfig.ALLOW_AUTO_CREATE_TOPICS_CONFIG, false);
        return new KafkaConsumer<>(properties, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    }

    /** Reads from the committed offsets to the current end of the topic. */
    private List<ConsumerRecord<byte[], byte[]>> read(KafkaConsumer<byte[], byte[]> consumer) {
        Instant deadline = Instant.now().plus(TIMEOUT);
        consumer.assign(consumer.partitionsFor(topic).stream()
                .map(info -> new TopicPartition(topic, info.partition()))
                .toList());
        Map<TopicPartition, Long> ends = consumer.endOffsets(consumer.assignment());
        List<ConsumerRecord<byte[], byte[]>> letters = new ArrayList<>();
        while (letters.size() < LIMIT
                && ends.entrySet().stream().anyMatch(end -> consumer.position(end.getKey()) < end.getValue())) {
            if (Instant.now().isAfter(deadline)) {
                throw new TimeoutException("could not read the topic " + topic + " within " + TIMEOUT);
            }
            consumer.poll(Duration.ofMillis(100)).forEach(letters::add);
        }
        return letters.subList(0, Math.min(LIMIT, letters.size()));
    }

    private static Letter describe(ConsumerRecord<byte[], byte[]> letter) {
        Header reason = letter.headers().lastHeader("kafkatxn.dead-letter.message");
        return new Letter(
                letter.partition(),
                letter.offset(),
                text(letter.key()),
                text(letter.value()),
                reason == null ? null : text(reason.value()));
    }

    private static @Nullable String text(byte @Nullable [] bytes) {
        return bytes == null ? null : new String(bytes, StandardCharsets.UTF_8);
    }
}
