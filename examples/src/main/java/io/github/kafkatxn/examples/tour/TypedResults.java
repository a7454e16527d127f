package io.github.kafkatxn.examples.tour;

import static io.github.kafkatxn.result.TxnResult.repeat;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.TxnResult;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringSerializer;

// With kafka-txn-cluster, import Errors from io.github.kafkatxn.shaded.kafka.common.protocol.
/** KIP-1050: five failures, each with its action and its recovery. A wrong result throws an AssertionError. */
@SuppressWarnings("FutureReturnValueIgnored") // If a record fails, the commit fails.
final class TypedResults {
    private static final String ROW = "  %-25s %-35s %s%n";

    private TypedResults() {}

    static void run(PrintStream out) throws Exception {
        out.println(
                "KIP-1050: no guessing after an error. A failed call returns one of five types, and what to do next.");
        out.printf(ROW, "fault", "type of the result, and its action", "recovery, and its result");
        var cluster = ClusterSettings.builder().nodeProperty("auto.create.topics.enable", false);
        try (var kafka = ReferenceCluster.start(cluster.build())) {
            repeatCalls(kafka, out);
            repeatTransactions(kafka, out);

            var payments = new TopicPartition("payments", 0);
            while (kafka.state().lastStableOffset(payments) < kafka.state().endOffset(payments)) {
                Thread.sleep(10); // A commit returns before its marker is written.
            }
            var paid =
                    kafka.records("payments").stream().map(TopicRecord::value).toList();
            out.printf(
                    "  Committed: %s, each once. A commit in doubt may have succeeded, so A was not sent again.%n",
                    expect(List.of("A", "B", "C"), paid));
        }
    }

    private static void repeatCalls(ReferenceCluster kafka, PrintStream out) throws Exception {
        try (var producer = producer(kafka, Duration.ofSeconds(1))) { // Two calls wait for this timeout.
            var missing = producer.partitionsFor("payments");
            for (int i = 0; i < 10 && missing instanceof TxnResult.Retriable; i++) {
                missing = producer.partitionsFor("payments"); // On a busy machine, the broker can answer too late.
            }
            String result = expect("RefreshRetriable, RETRY_CALL", text(missing));
            kafka.createTopics("payments");
            var found = repeat(() -> producer.partitionsFor("payments"), () -> true);
            out.printf(ROW, "the topic is missing", result, "create it, call again: " + success(found));

            var transaction = producer.beginTransaction().orElseThrow();
            transaction.send(new ProducerRecord<>("payments", "A")).get();
            var answer = kafka.faults().on(ApiKey.END_TXN).holdAnswer();
            result = expect("Retriable, RETRY_CALL (in doubt)", text(transaction.commit()));
            answer.awaitHit();
            answer.release();
            var settled = repeat(transaction::commit, () -> true);
            out.printf(ROW, "no answer to commit of A", result, "repeat the commit: " + success(settled));
        }
    }

    /** None of these failures is in doubt. Only for that reason may the recovery send a record again from memory. */
    private static void repeatTransactions(ReferenceCluster kafka, PrintStream out) {
        try (var producer = producer(kafka, Duration.ofSeconds(30))) {
            kafka.faults().on(ApiKey.PRODUCE).answerWith(Errors.TRANSACTION_ABORTABLE);
            String result = expect("Abortable, ABORT_AND_REPLAY", text(pay(producer, "B")));
            out.printf(ROW, "the broker refuses B", result, "abort, send B again: " + success(pay(producer, "B")));

            kafka.faults().on(ApiKey.PRODUCE).answerWith(Errors.INVALID_PRODUCER_ID_MAPPING);
            result = expect("ApplicationRecoverable, RECREATE", text(pay(producer, "C")));
            repeat(producer::recreate, () -> true).orElseThrow();
            out.printf(ROW, "sending C: the id expires", result, "recreate, send C: " + success(pay(producer, "C")));

            kafka.faults().on(ApiKey.PRODUCE).answerWith(Errors.TOPIC_AUTHORIZATION_FAILED);
            result = expect("InvalidConfiguration, STOP", text(pay(producer, "D")));
            out.printf(ROW, "no permission to write D", result, "none: a person must add the ACL");
        }
    }

    private static TxnResult<?> pay(TransactionalProducer<String, String> producer, String payment) {
        try (var transaction = producer.beginTransaction().orElseThrow()) { // close() aborts unless it was committed.
            transaction.send(new ProducerRecord<>("payments", payment));
            return repeat(transaction::commit, () -> true);
        }
    }

    private static TransactionalProducer<String, String> producer(ReferenceCluster kafka, Duration callTimeout) {
        var settings = ProducerSettings.builder()
                .bootstrapServers(kafka.bootstrapServers())
                .transactionalId("typed-results")
                .callTimeout(callTimeout)
                .build();
        var producer = TransactionalProducer.create(settings, StringSerializer::new, StringSerializer::new);
        return repeat(producer::init, () -> true).orElseThrow();
    }

    private static String text(TxnResult<?> result) {
        return result.getClass().getSimpleName()
                + result.fold(value -> "", error -> ", " + error.action() + (error.inDoubt() ? " (in doubt)" : ""));
    }

    private static String success(TxnResult<?> result) {
        return expect("Success", text(result));
    }

    private static <T> T expect(T expected, T actual) {
        if (!expected.equals(actual)) {
            throw new AssertionError("expected " + expected + ", but got " + actual);
        }
        return actual;
    }
}
