package io.github.kafkatxn.cluster;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * An application with Kafka's own clients: it creates topics, produces records and copies them in transactions. It
 * first aborts every third transaction and then repeats it.
 *
 * <p>It is public and {@link #run} has only JDK types, because {@link ClientLoader} also runs it with other versions of
 * kafka-clients.
 */
public final class CopyApplication {
    private static final String IN = "in";
    private static final String OUT = "out";
    private static final String GROUP = "copies";

    private final String servers;

    private CopyApplication(String servers) {
        this.servers = servers;
    }

    /**
     * Creates the topics, copies the records and reads the copies.
     *
     * @param servers bootstrap servers of a cluster without these topics
     * @param protocol group protocol of the consumer
     * @param count number of records
     * @return the values of the committed copies, and the number of records that were not copied
     */
    public static Map<String, Object> run(String servers, String protocol, int count) throws Exception {
        CopyApplication work = new CopyApplication(servers);
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", servers))) {
            admin.createTopics(List.of(new NewTopic(IN, 3, (short) 1), new NewTopic(OUT, 3, (short) 1)))
                    .all()
                    .get();
            work.feed(count);
            work.copy(protocol, count);
            return Map.of("copies", work.read(count), "left", count - work.committed());
        }
    }

    /** Unlike an admin client, a consumer waits for the marker of the last transaction. */
    private long committed() {
        try (KafkaConsumer<String, String> consumer = consumer("classic")) {
            return consumer.committed(partitions(consumer, IN)).values().stream()
                    .filter(Objects::nonNull)
                    .mapToLong(OffsetAndMetadata::offset)
                    .sum();
        }
    }

    private static Set<TopicPartition> partitions(KafkaConsumer<?, ?> consumer, String topic) {
        return consumer.partitionsFor(topic).stream()
                .map(info -> new TopicPartition(topic, info.partition()))
                .collect(Collectors.toSet());
    }

    private void feed(int count) {
        try (KafkaProducer<String, String> producer = new KafkaProducer<>(
                Map.of("bootstrap.servers", servers, "max.in.flight.requests.per.connection", 1),
                new StringSerializer(),
                new StringSerializer())) {
            for (int i = 0; i < count; i++) {
                var _ = producer.send(new ProducerRecord<>(IN, "key-" + i, "value-" + i));
            }
        }
    }

    private void copy(String protocol, int count) {
        Map<String, Object> producing = Map.of("bootstrap.servers", servers, "transactional.id", "copy");
        try (KafkaConsumer<String, String> consumer = consumer(protocol);
                KafkaProducer<String, String> producer =
                        new KafkaProducer<>(producing, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            consumer.subscribe(List.of(IN));
            int batch = 0;
            for (int copied = 0; copied < count; ) {
                List<ConsumerRecord<String, String>> records = new ArrayList<>();
                consumer.poll(Duration.ofSeconds(1)).forEach(records::add);
                if (records.isEmpty()) {
                    continue;
                }
                if (batch++ % 3 == 0) {
                    send(records, producer, consumer);
                    producer.abortTransaction();
                }
                send(records, producer, consumer);
                producer.commitTransaction();
                copied += records.size();
            }
        }
    }

    private static void send(
            List<ConsumerRecord<String, String>> records,
            KafkaProducer<String, String> producer,
            KafkaConsumer<String, String> consumer) {
        producer.beginTransaction();
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        for (ConsumerRecord<String, String> record : records) {
            var _ = producer.send(new ProducerRecord<>(OUT, record.key(), record.value()));
            offsets.put(
                    new TopicPartition(record.topic(), record.partition()), new OffsetAndMetadata(record.offset() + 1));
        }
        producer.sendOffsetsToTransaction(offsets, consumer.groupMetadata());
    }

    private List<String> read(int count) {
        List<String> values = new ArrayList<>();
        try (KafkaConsumer<String, String> consumer = consumer("classic")) {
            Set<TopicPartition> partitions = partitions(consumer, OUT);
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            while (values.size() < count) {
                consumer.poll(Duration.ofSeconds(1)).forEach(record -> values.add(record.value()));
            }
        }
        return values;
    }

    private KafkaConsumer<String, String> consumer(String protocol) {
        return new KafkaConsumer<>(
                Map.of(
                        "bootstrap.servers",
                        servers,
                        "group.id",
                        GROUP,
                        "group.protocol",
                        protocol,
                        "enable.auto.commit",
                        false,
                        "auto.offset.reset",
                        "earliest",
                        "isolation.level",
                        "read_committed",
                        "fetch.max.wait.ms",
                        50,
                        "max.poll.records",
                        7),
                new StringDeserializer(),
                new StringDeserializer());
    }
}
