package io.github.kafkatxn.examples.tour;

import static io.github.kafkatxn.result.TxnResult.repeat;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.producer.Consumers;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionalProducer;
import java.io.PrintStream;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

// With kafka-txn-cluster, import Errors from io.github.kafkatxn.shaded.kafka.common.protocol,
// and the two TxnOffsetCommit classes from io.github.kafkatxn.shaded.kafka.common.message.
/** KIP-1319: an offset of a deleted topic is not committed for a new one. A wrong result throws an AssertionError. */
@SuppressWarnings("FutureReturnValueIgnored") // If a record fails, the commit fails.
final class OffsetsByTopicId {
    private static final Duration LIMIT = Duration.ofMinutes(1);

    private OffsetsByTopicId() {}

    static void run(PrintStream out) throws Exception {
        out.println("KIP-1319: offsets carry the topic id, so an old offset cannot skip records of a recreated topic.");
        out.println(
                "  A service pays order A. Then its input is deleted, with unpaid B, and created again with X, Y, Z.");
        play(out, "New broker", 6, "v6 by topic id", Errors.UNKNOWN_TOPIC_ID);
        play(out, "Older broker", 5, "v5 by name", Errors.NONE);
    }

    private static void play(PrintStream out, String broker, int version, String expectedRequest, Errors expectedAnswer)
            throws Exception {
        var cluster = ClusterSettings.builder().maxVersion(ApiKey.TXN_OFFSET_COMMIT, version);
        try (var kafka = ReferenceCluster.start(cluster.build());
                var admin = Admin.create(Map.of("bootstrap.servers", kafka.bootstrapServers()));
                var consumer = consumer(kafka);
                var producer = producer(kafka)) {
            kafka.createTopics("orders", "payments");
            consumer.subscribe(List.of("orders"));
            kafka.produce("orders", null, "A");
            expect("Success", pay(producer, consumer, consumer.poll(LIMIT))); // The producer learns the id.
            kafka.awaitLagZero("payment-service"); // An offset whose commit overlaps the deletion would survive it.

            kafka.produce("orders", null, "B");
            var stale = consumer.poll(LIMIT);
            admin.deleteTopics(List.of("orders")).all().get();
            kafka.createTopics("orders");
            // More orders than before. With fewer, the consumer would reset its position by itself.
            List.of("X", "Y", "Z").forEach(order -> kafka.produce("orders", null, order));
            String action = expect("ABORT_AND_RESET_POSITIONS", pay(producer, consumer, stale));

            var requests =
                    kafka.requests().on(ApiKey.TXN_OFFSET_COMMIT).answered().list();
            var last = requests.getLast();
            var topic = ((TxnOffsetCommitRequestData) last.request()).topics().getFirst();
            var answer = ((TxnOffsetCommitResponseData) last.answer().orElseThrow())
                    .topics()
                    .getFirst();
            var error = expect(
                    expectedAnswer,
                    Errors.forCode(answer.partitions().getFirst().errorCode()));
            String request = "v" + last.version() + (topic.name().isEmpty() ? " by topic id" : " by name");
            String outcome = error == Errors.NONE
                    ? "accepts B's offset, but the library sees the new id"
                    : "rejects B's offset with " + error;
            out.printf("  %s, TxnOffsetCommit %s: it %s.%n", broker, expect(expectedRequest, request), outcome);

            expect("Success", pay(producer, consumer, consumer.poll(LIMIT)));
            var payments = new TopicPartition("payments", 0);
            while (kafka.state().lastStableOffset(payments) < kafka.state().endOffset(payments)) {
                Thread.sleep(10); // A commit returns before its marker is written.
            }
            var paid =
                    kafka.records("payments").stream().map(TopicRecord::value).toList();
            out.printf(
                    "    commit returns %s. It aborts, seeks back, and has paid %s%n",
                    action, expect(List.of("A", "X", "Y", "Z"), paid));
        }
    }

    /** Pays the orders in one transaction. After a failure, it aborts, seeks back, and returns the action. */
    private static String pay(
            TransactionalProducer<String, String> producer,
            KafkaConsumer<String, String> consumer,
            ConsumerRecords<String, String> orders) {
        var transaction = producer.beginTransaction().orElseThrow();
        orders.forEach(order -> transaction.send(new ProducerRecord<>("payments", order.value())));
        transaction.sendOffsetsToTransaction(orders.nextOffsets(), consumer.groupMetadata());
        var result = repeat(transaction::commit, () -> true);
        result.error().ifPresent(error -> {
            repeat(transaction::abort, () -> true).orElseThrow();
            Consumers.rewind(consumer, orders, error, () -> true);
        });
        return result.fold(stats -> "Success", error -> error.action().name());
    }

    private static KafkaConsumer<String, String> consumer(ReferenceCluster kafka) {
        var properties = new HashMap<String, Object>(Map.of("bootstrap.servers", kafka.bootstrapServers()));
        properties.put("group.id", "payment-service");
        properties.put("enable.auto.commit", false);
        properties.put("isolation.level", "read_committed");
        properties.put("auto.offset.reset", "earliest");
        properties.put("fetch.max.wait.ms", 50);
        return new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer());
    }

    private static TransactionalProducer<String, String> producer(ReferenceCluster kafka) {
        var settings = ProducerSettings.builder()
                .bootstrapServers(kafka.bootstrapServers())
                .transactionalId("offsets");
        var producer = TransactionalProducer.create(settings.build(), StringSerializer::new, StringSerializer::new);
        return repeat(producer::init, () -> true).orElseThrow();
    }

    private static <T> T expect(T expected, T actual) {
        if (!expected.equals(actual)) {
            throw new AssertionError("expected " + expected + ", but got " + actual);
        }
        return actual;
    }
}
