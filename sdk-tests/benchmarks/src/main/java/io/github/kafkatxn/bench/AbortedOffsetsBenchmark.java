package io.github.kafkatxn.bench;

import io.github.kafkatxn.apache.ApacheKafka;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionalProducer;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Apache Kafka rejects a record while the offsets of two partitions are on their way. After the abort, the next
 * transaction commits an offset of the first partition. The second partition must then have none.
 */
@SuppressWarnings({"removal", "FutureReturnValueIgnored"}) // The group has no members. A failed send fails the commit.
final class AbortedOffsetsBenchmark {
    private static final int TRIES = 20;
    private static final TopicPartition FIRST = new TopicPartition("orders", 0);
    private static final TopicPartition SECOND = new TopicPartition("orders", 1);
    private static final Map<TopicPartition, OffsetAndMetadata> ABORTED =
            Map.of(FIRST, new OffsetAndMetadata(5), SECOND, new OffsetAndMetadata(5));
    private static final Map<TopicPartition, OffsetAndMetadata> NEXT = Map.of(FIRST, new OffsetAndMetadata(1));
    private static final ProducerRecord<String, String> BAD = new ProducerRecord<>("compacted", "no key");
    private static final ProducerRecord<String, String> GOOD = new ProducerRecord<>("compacted", "key", "value");

    private interface TwoTransactions {
        void run(String servers, ConsumerGroupMetadata group, int workMillis) throws InterruptedException;
    }

    private AbortedOffsetsBenchmark() {}

    /** The producers run in another process, where the jar {@code bench.client} can replace kafka-clients. */
    static void run() throws Exception {
        String classPath = Pattern.compile(File.pathSeparator)
                .splitAsStream(System.getProperty("java.class.path"))
                .map(jar -> new File(jar).getName().startsWith("kafka-clients-")
                        ? System.getProperty("bench.client", jar)
                        : jar)
                .collect(Collectors.joining(File.pathSeparator));
        try (Broker broker = Broker.of(
                ApacheKafka.builder().quickStart().longBrokerSessionTimeout().start())) {
            String java =
                    Path.of(System.getProperty("java.home"), "bin", "java").toString();
            var command = List.of(
                    java,
                    "-XX:TieredStopAtLevel=1",
                    "-cp",
                    classPath,
                    AbortedOffsetsBenchmark.class.getName(),
                    broker.bootstrapServers());
            if (new ProcessBuilder(command).inheritIO().start().waitFor() != 0) {
                throw new IllegalStateException("The process of the producers has failed");
            }
        }
    }

    public static void main(String[] args) throws Exception {
        String servers = args[0];
        Report report = new Report("aborted-offsets");
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", servers))) {
            NewTopic compacted = new NewTopic("compacted", 1, (short) 1).configs(Map.of("cleanup.policy", "compact"));
            admin.createTopics(List.of(new NewTopic("orders", 2, (short) 1), compacted))
                    .all()
                    .get();
            report.add("TransactionalProducer %s", count(admin, servers, AbortedOffsetsBenchmark::withSdk));
            report.add("KafkaProducer %s", count(admin, servers, AbortedOffsetsBenchmark::withKafkaProducer));
        }
        report.print();
    }

    private static Map<String, Integer> count(Admin admin, String servers, TwoTransactions transactions)
            throws Exception {
        Map<String, Integer> results = new TreeMap<>();
        for (int i = 0; i < TRIES; i++) {
            String group = UUID.randomUUID().toString();
            try {
                transactions.run(servers, new ConsumerGroupMetadata(group), 3 + i % 8); // Around the default linger.ms.
                var offsets = admin.listConsumerGroupOffsets(
                                group, new ListConsumerGroupOffsetsOptions().requireStable(true))
                        .partitionsToOffsetAndMetadata()
                        .get();
                results.merge(offsets.get(SECOND) == null ? "right" : "aborted offset committed", 1, Integer::sum);
            } catch (TimeoutException e) {
                results.merge("timed out", 1, Integer::sum);
            }
        }
        return results;
    }

    private static void withKafkaProducer(String servers, ConsumerGroupMetadata group, int workMillis)
            throws InterruptedException {
        Map<String, Object> config =
                Map.of("bootstrap.servers", servers, "transactional.id", group.groupId(), "max.block.ms", 6_000);
        var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
        try {
            producer.initTransactions();
            producer.beginTransaction();
            try {
                producer.send(BAD);
                Thread.sleep(workMillis);
                producer.sendOffsetsToTransaction(ABORTED, group);
                producer.commitTransaction();
                throw new IllegalStateException("The broker has accepted a record without a key");
            } catch (KafkaException rejected) {
                producer.abortTransaction();
            }
            producer.beginTransaction();
            producer.send(GOOD);
            producer.sendOffsetsToTransaction(NEXT, group);
            producer.commitTransaction();
        } finally {
            producer.close(Duration.ZERO);
        }
    }

    private static void withSdk(String servers, ConsumerGroupMetadata group, int workMillis)
            throws InterruptedException {
        var settings = ProducerSettings.builder()
                .bootstrapServers(servers)
                .transactionalId(group.groupId())
                .build();
        try (var producer = TransactionalProducer.create(settings, StringSerializer::new, StringSerializer::new)) {
            producer.init().orElseThrow();
            try (var first = producer.beginTransaction().orElseThrow()) {
                first.send(BAD);
                Thread.sleep(workMillis);
                if (first.sendOffsetsToTransaction(ABORTED, group).isSuccess()
                        && first.commit().isSuccess()) {
                    throw new IllegalStateException("The broker has accepted a record without a key");
                }
            }
            try (var next = producer.beginTransaction().orElseThrow()) {
                next.send(GOOD);
                next.sendOffsetsToTransaction(NEXT, group).orElseThrow();
                next.commit().orElseThrow();
            }
        }
    }
}
