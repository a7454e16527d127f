package io.github.kafkatxn.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import java.time.Duration;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The broker does not answer a commit in time. The guide about testing shows this test. */
@Timeout(120)
class InDoubtCommitTest {

    // The commit fails if the record was not delivered.
    @SuppressWarnings("FutureReturnValueIgnored")
    @Test
    @WithKafka
    void aCommitWithoutAnAnswerIsRepeated(ReferenceCluster kafka) {
        var settings = ProducerSettings.builder()
                .bootstrapServers(kafka.bootstrapServers())
                .transactionalId("payments-1")
                .callTimeout(Duration.ofSeconds(10))
                .build();
        try (var producer = TransactionalProducer.create(settings, StringSerializer::new, StringSerializer::new)) {
            producer.init().orElseThrow();
            var transaction = producer.beginTransaction().orElseThrow();
            transaction.send(new ProducerRecord<>("payments", "42", "100 EUR"));
            FaultRule answer = kafka.faults().on(ApiKey.END_TXN).holdAnswer();
            assertEquals(
                    Action.RETRY_CALL,
                    transaction.commit().error().orElseThrow().action());
            answer.release();
            assertTrue(transaction.commit().isSuccess());
        }
    }
}
