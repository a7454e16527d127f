package io.github.kafkatxn.contract;

import static io.github.kafkatxn.contract.Calls.createProducer;
import static io.github.kafkatxn.contract.Calls.failure;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnResult;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * A commit request is slow, so the client closes the connection and sends the request again. The coordinator handles
 * the first request only during the next transaction, and must not commit a part of that one.
 */
@Timeout(180)
class LateCommitTest {

    /** The next transaction of this producer would have the same epoch, so the action is RECREATE. */
    @Test
    @WithKafka(transactionVersion = 1)
    void version1NeedsANewProducer(ReferenceCluster cluster) {
        assertNextTransactionIsComplete(cluster, Optional.of(Action.RECREATE));
    }

    @Test
    @WithKafka(transactionVersion = 2)
    void version2ContinuesWithTheSameProducer(ReferenceCluster cluster) {
        assertNextTransactionIsComplete(cluster, Optional.empty());
    }

    @Test
    @WithKafka(transactionVersion = 1)
    void aProcessorThatNeedsANewProducerDoesNotReportAFailedCommit(ReferenceCluster cluster) {
        cluster.createTopics("in:1", "out:1");
        cluster.faults().on(ApiKey.END_TXN).closeAfterHandling();
        Topic<String, String> out = Topic.of("out", Serdes::String, Serdes::String);
        try (CapturedLog log = new CapturedLog();
                Processor processor = ExactlyOnceProcessor.builder(cluster.bootstrapServers(), "late-commit")
                        .on(
                                Topic.of("in", Serdes::String, Serdes::String),
                                (record, outputs) -> outputs.send(out, null, record.value()))
                        .build()) {
            processor.start();
            // The two producers of the lane take turns, so one of these transactions needs a new producer.
            for (String value : List.of("a", "b", "c")) {
                cluster.produce("in", null, value);
                cluster.awaitLagZero("late-commit", "in");
            }

            assertThat(log.lines("begin refused"))
                    .singleElement()
                    .asString()
                    .contains("could not begin a transaction; trying again with a new producer");
            assertThat(cluster.records("out")).extracting(TopicRecord::value).containsExactly("a", "b", "c");
        }
    }

    private static void assertNextTransactionIsComplete(ReferenceCluster cluster, Optional<Action> action) {
        FaultRule late = cluster.faults().on(ApiKey.END_TXN).hold();
        try (TransactionalProducer<String, String> producer =
                createProducer(cluster, settings -> settings.property("request.timeout.ms", 500))) {
            producer.init().orElseThrow();
            Transaction<String, String> first = producer.beginTransaction().orElseThrow();
            assertThat(failure(first.send(new ProducerRecord<>("out", "a")))).isEmpty();
            first.commit().orElseThrow();

            TxnResult<Transaction<String, String>> begun = producer.beginTransaction();
            try (TransactionalProducer<String, String> usable =
                    begun.isSuccess() ? producer : producer.recreate().orElseThrow()) {
                Transaction<String, String> next = begun.isSuccess()
                        ? begun.orElseThrow()
                        : usable.beginTransaction().orElseThrow();
                assertThat(failure(next.send(new ProducerRecord<>("out", "b")))).isEmpty();
                late.release();
                assertThat(failure(next.send(new ProducerRecord<>("out", "c")))).isEmpty();
                next.commit().orElseThrow();
            }
            assertThat(begun.action()).isEqualTo(action);
        }
    }
}
