package io.github.kafkatxn.examples.tour;

import static io.github.kafkatxn.result.TxnResult.repeat;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionalProducer;
import java.io.PrintStream;
import java.util.List;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringSerializer;

// With kafka-txn-cluster, import Errors from io.github.kafkatxn.shaded.kafka.common.protocol,
// and WriteTxnMarkersResponseData from io.github.kafkatxn.shaded.kafka.common.message.
/** KIP-1228: a commit marker arrives during the next transaction. A wrong result throws an AssertionError. */
@SuppressWarnings("FutureReturnValueIgnored") // If a record fails, the flush or the commit fails.
final class LateMarker {
    private static final TopicPartition PAYMENTS = new TopicPartition("payments", 0);

    private LateMarker() {}

    static void run(PrintStream out) throws InterruptedException {
        out.println(
                "KIP-1228: brokers end a transaction with a marker. A late one cannot commit the next transaction.");
        out.println("  A is committed. A late copy of its marker arrives while B is being written. Then B is aborted.");
        play(out, 1, Errors.NONE, List.of("A", "B"));
        play(out, 2, Errors.INVALID_PRODUCER_EPOCH, List.of("A"));
    }

    private static void play(PrintStream out, int version, Errors expectedAnswer, List<String> expectedPayments)
            throws InterruptedException {
        var cluster = ClusterSettings.builder().nodes(2).maxVersion(ApiKey.WRITE_TXN_MARKERS, version);
        try (var kafka = ReferenceCluster.start(cluster.build());
                var producer = producer(kafka)) {
            kafka.createTopics("payments");
            int coordinator = kafka.leader(kafka.transactionPartition("markers"));
            kafka.moveLeader(PAYMENTS, 1 - coordinator); // The markers must cross the network between the nodes.

            var hold = kafka.faults().on(ApiKey.WRITE_TXN_MARKERS).hold();
            var first = producer.beginTransaction().orElseThrow();
            first.send(new ProducerRecord<>("payments", "A"));
            repeat(first::commit, () -> true).orElseThrow();
            hold.awaitHit();
            var late = kafka.requests().on(ApiKey.WRITE_TXN_MARKERS).await();
            // The coordinator loses its connection, and sends the marker again. Do not move the coordinator instead:
            // the leader would then refuse the late marker in version 1 too, because of the coordinator's epoch.
            kafka.disconnectNodes(0, 1);
            kafka.reconnectNodes(0, 1);

            var second = producer.beginTransaction().orElseThrow();
            second.send(new ProducerRecord<>("payments", "B"));
            second.flush().orElseThrow();
            hold.release();
            while (late.answer()
                    .isEmpty()) { // No call of the producer reports this answer. Only the request log has it.
                Thread.sleep(10);
            }
            repeat(second::abort, () -> true).orElseThrow();
            while (kafka.state().lastStableOffset(PAYMENTS) < kafka.state().endOffset(PAYMENTS)) {
                Thread.sleep(10); // An abort returns before its marker is written.
            }

            var marker = ((WriteTxnMarkersResponseData) late.answer().orElseThrow())
                    .markers()
                    .getFirst();
            var error = Errors.forCode(
                    marker.topics().getFirst().partitions().getFirst().errorCode());
            var paid =
                    kafka.records("payments").stream().map(TopicRecord::value).toList();
            out.printf(
                    "  %s broker, WriteTxnMarkers v%d: %s. Committed: %s%s%n",
                    version == 2 ? "New" : "Older",
                    expect(version, (int) late.version()),
                    expect(expectedAnswer, error) == Errors.NONE
                            ? "it accepts the copy"
                            : "it refuses the copy with " + error,
                    expect(expectedPayments, paid),
                    paid.contains("B") ? ", with the aborted B!" : "");
        }
    }

    private static TransactionalProducer<String, String> producer(ReferenceCluster kafka) {
        var settings = ProducerSettings.builder()
                .bootstrapServers(kafka.bootstrapServers())
                .transactionalId("markers");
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
