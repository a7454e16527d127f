package io.github.kafkatxn.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@WithKafka // starts a new cluster for each test
@Timeout(120)
class InDoubtCommitTest {
    @Test
    @SuppressWarnings("FutureReturnValueIgnored") // If a record fails, the commit fails.
    void aCommitWithoutAnAnswerIsRepeated(ReferenceCluster kafka) {
        kafka.createTopics("payments");
        var settings = ProducerSettings.builder()
                .bootstrapServers(kafka.bootstrapServers())
                .transactionalId("payments-1")
                .callTimeout(Duration.ofSeconds(10))
                .build();
        try (var producer = TransactionalProducer.create(settings, StringSerializer::new, StringSerializer::new)) {
            producer.init().orElseThrow();
            var transaction = producer.beginTransaction().orElseThrow();
            transaction.send(new ProducerRecord<>("payments", "42", "100 EUR"));

            // The broker commits, but holds back its response.
            FaultRule answer = kafka.faults().on(ApiKey.END_TXN).holdAnswer();
            var error = transaction.commit().error().orElseThrow();
            assertEquals(Action.RETRY_CALL, error.action());

            answer.release();
            assertTrue(transaction.commit().isSuccess());
        }

        var payments = kafka.records("payments").stream().map(TopicRecord::value);
        assertEquals(List.of("100 EUR"), payments.toList());
    }
}
