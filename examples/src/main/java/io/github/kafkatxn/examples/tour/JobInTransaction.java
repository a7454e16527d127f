package io.github.kafkatxn.examples.tour;

import static io.github.kafkatxn.result.TxnResult.repeat;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.ShareRecord;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.share.TransactionalShareConsumer;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

// With kafka-txn-cluster, the imports are the same.
/** KIP-1289: a job is acknowledged exactly if its result is committed. A wrong result throws an AssertionError. */
@SuppressWarnings("FutureReturnValueIgnored") // If a record fails, the commit fails.
final class JobInTransaction {
    private JobInTransaction() {}

    static void run(PrintStream out) throws InterruptedException {
        out.println("KIP-1289 (a draft): exactly-once for queues (share groups). Each job gets exactly one result.");
        out.println(
                "  A worker puts the result of a job and its acknowledgement into one transaction: both or neither.");
        try (var kafka = ReferenceCluster.start(
                        ClusterSettings.builder().shareVersion(3).build());
                var consumer = consumer(kafka);
                var producer = producer(kafka)) {
            kafka.createTopics("jobs", "results");
            kafka.produce("jobs", null, "invoice 7");
            consumer.subscribe(List.of("jobs"));
            var job = consumer.poll(Duration.ofMinutes(1)).iterator().next();

            for (boolean commit : List.of(false, true)) {
                var transaction = producer.beginTransaction().orElseThrow();
                transaction.send(new ProducerRecord<>("results", "paid " + job.value()));
                consumer.acknowledge(job, AcknowledgeType.ACCEPT);
                var taken = consumer.acknowledgementsForTransaction().orElseThrow();
                var member = consumer.shareGroupMetadata().orElseThrow();
                transaction
                        .sendShareAcknowledgementsToTransaction(taken, member)
                        .orElseThrow();
                expect("TX_PENDING", state(kafka, member.memberId()));

                if (commit) {
                    repeat(transaction::commit, () -> true).orElseThrow();
                    awaitMarkers(kafka, member.memberId());
                    kafka.awaitLagZero("workers");
                    out.printf(
                            "  Second try, commit: the job is %s. Results: %s%n",
                            expect("done, and has left the queue", state(kafka, member.memberId())),
                            expect(List.of("paid invoice 7"), results(kafka)));
                } else {
                    repeat(transaction::abort, () -> true).orElseThrow();
                    consumer.takeBack(taken); // The next transaction acknowledges the job again.
                    awaitMarkers(kafka, member.memberId());
                    out.printf(
                            "  First try, abort:   the job is %s. Results: %s%n",
                            expect("ACQUIRED, so the worker still holds it", state(kafka, member.memberId())),
                            expect(List.of(), results(kafka)));
                }
            }
        }
    }

    /** Describes the job as the leader of its partition sees it. The leader forgets a job that is done. */
    private static String state(ReferenceCluster kafka, String worker) {
        var inFlight = kafka.shareRecords("workers", new TopicPartition("jobs", 0));
        if (inFlight.isEmpty()) {
            return "done, and has left the queue";
        }
        var job = inFlight.getFirst();
        boolean held =
                job.state() == ShareRecord.State.ACQUIRED && job.memberId().equals(worker) && job.deliveryCount() == 1;
        return job.state() + (held ? ", so the worker still holds it" : "");
    }

    /** A commit or abort returns before its markers are written. */
    private static void awaitMarkers(ReferenceCluster kafka, String worker) throws InterruptedException {
        var results = new TopicPartition("results", 0);
        while (state(kafka, worker).equals("TX_PENDING")
                || kafka.state().lastStableOffset(results) < kafka.state().endOffset(results)) {
            Thread.sleep(10);
        }
    }

    private static List<String> results(ReferenceCluster kafka) {
        return kafka.records("results").stream().map(TopicRecord::value).toList();
    }

    private static TransactionalShareConsumer<String, String> consumer(ReferenceCluster kafka) {
        kafka.configureShareGroup("workers");
        var properties = Map.of("bootstrap.servers", kafka.bootstrapServers(), "group.id", "workers");
        var strings = new StringDeserializer();
        return repeat(() -> TransactionalShareConsumer.createStrict(properties, strings, strings), () -> true)
                .orElseThrow();
    }

    private static TransactionalProducer<String, String> producer(ReferenceCluster kafka) {
        var settings = ProducerSettings.builder()
                .bootstrapServers(kafka.bootstrapServers())
                .transactionalId("worker");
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
