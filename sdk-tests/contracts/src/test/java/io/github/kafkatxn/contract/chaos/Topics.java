package io.github.kafkatxn.contract.chaos;

import io.github.kafkatxn.apache.ApacheKafka;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.awaitility.Awaitility;

/** Creates, fills and reads topics with plain clients. */
final class Topics implements AutoCloseable {
    private static final Duration LIMIT = Duration.ofSeconds(60);

    private final Map<String, Object> config;
    private final Admin admin;
    private final AtomicInteger names = new AtomicInteger();

    Topics(ApacheKafka kafka) {
        this.config = kafka.adminConfig();
        this.admin = Admin.create(config);
    }

    String newName(String prefix) {
        return prefix + "-" + names.incrementAndGet();
    }

    /** Creates a topic with three partitions and the default number of replicas. */
    String create(String prefix) {
        return create(prefix, Map.of());
    }

    /** Creates a topic that rejects records of more than 1,000 bytes. */
    String createWithSizeLimit(String prefix) {
        return create(prefix, Map.of("max.message.bytes", "1000"));
    }

    private String create(String prefix, Map<String, String> configs) {
        String topic = newName(prefix);
        get(admin.createTopics(List.of(new NewTopic(topic, Optional.of(3), Optional.empty()).configs(configs)))
                .all()
                .toCompletionStage()
                .toCompletableFuture());
        return topic;
    }

    /** Waits until all replicas of a topic are in sync. */
    void awaitAllInSync(String topic) {
        Awaitility.await()
                .atMost(LIMIT)
                .until(() -> get(admin.describeTopics(List.of(topic))
                                .allTopicNames()
                                .toCompletionStage()
                                .toCompletableFuture())
                        .values()
                        .stream()
                        .flatMap(described -> described.partitions().stream())
                        .allMatch(partition ->
                                partition.isr().size() == partition.replicas().size()));
    }

    void load(String topic, List<String> values) {
        Map<String, Object> inOrder = new HashMap<>(config);
        // A new leader can reject the first batch and accept the second. It then never accepts the first one.
        inOrder.put("max.in.flight.requests.per.connection", 1);
        try (var producer = new KafkaProducer<>(inOrder, new StringSerializer(), new StringSerializer())) {
            List<Future<RecordMetadata>> sent = new ArrayList<>();
            for (String value : values) {
                sent.add(producer.send(new ProducerRecord<>(topic, value, value)));
            }
            sent.forEach(Topics::get);
        }
    }

    /** {@return all committed values} Waits until no transaction is open on the topic. */
    List<String> committedValues(String topic) {
        Map<String, Object> uncommittedConfig = new HashMap<>(config);
        // A suspended broker accepts requests but does not answer them, so the consumer must soon try another broker.
        uncommittedConfig.put("request.timeout.ms", 2_000);
        Map<String, Object> committedConfig = new HashMap<>(uncommittedConfig);
        committedConfig.put("isolation.level", "read_committed");
        List<String> values = new ArrayList<>();
        try (var consumer = new KafkaConsumer<>(committedConfig, new StringDeserializer(), new StringDeserializer());
                var uncommitted =
                        new KafkaConsumer<>(uncommittedConfig, new StringDeserializer(), new StringDeserializer())) {
            List<TopicPartition> partitions = new ArrayList<>();
            for (PartitionInfo info : consumer.partitionsFor(topic, LIMIT)) {
                partitions.add(new TopicPartition(topic, info.partition()));
            }
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            Map<TopicPartition, Long> ends = uncommitted.endOffsets(partitions, LIMIT);
            long deadline = System.nanoTime() + LIMIT.toNanos();
            while (partitions.stream().anyMatch(p -> consumer.position(p, LIMIT) < ends.getOrDefault(p, 0L))) {
                if (System.nanoTime() - deadline > 0) {
                    throw new AssertionError("a transaction is still open on " + topic + ": consumer is at "
                            + partitions.stream().map(consumer::position).toList() + " of " + ends);
                }
                for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(100))) {
                    values.add(record.value());
                }
            }
        }
        return values;
    }

    @Override
    public void close() {
        admin.close(Duration.ofSeconds(10));
    }

    private static <T> T get(Future<T> future) {
        try {
            return future.get();
        } catch (ExecutionException e) {
            throw new IllegalStateException(e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }
}
