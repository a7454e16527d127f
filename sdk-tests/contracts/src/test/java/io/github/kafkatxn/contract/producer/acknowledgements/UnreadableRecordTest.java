package io.github.kafkatxn.contract.producer.acknowledgements;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.share.ShareAcknowledgements;
import io.github.kafkatxn.share.TransactionalShareConsumer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.common.errors.RecordDeserializationException;
import org.apache.kafka.common.serialization.LongDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The consumer cannot deserialize a record, so the application acknowledges it by its offset. */
@WithKafka(shareVersion = 3)
@Timeout(180)
class UnreadableRecordTest {

    @Test
    void itCanBeAcknowledgedAgainAfterTakeBack(ReferenceCluster kafka) {
        kafka.createTopics("in:1");
        kafka.configureShareGroup("g");
        kafka.produce("in", null, "no long");
        Map<String, Object> properties = Map.of("bootstrap.servers", kafka.bootstrapServers(), "group.id", "g");
        ProducerSettings settings = ProducerSettings.builder()
                .bootstrapServers(kafka.bootstrapServers())
                .transactionalId("id")
                .build();
        try (var producer = TransactionalProducer.create(settings, StringSerializer::new, StringSerializer::new);
                var consumer = TransactionalShareConsumer.createStrict(
                                properties, new LongDeserializer(), new LongDeserializer())
                        .orElseThrow()) {
            consumer.subscribe(List.of("in"));
            assertThatThrownBy(() -> consumer.poll(Duration.ofSeconds(60)))
                    .isInstanceOf(RecordDeserializationException.class);
            consumer.acknowledge("in", 0, 0, AcknowledgeType.REJECT);
            ShareAcknowledgements taken =
                    consumer.acknowledgementsForTransaction().orElseThrow();

            consumer.takeBack(taken);
            consumer.acknowledge("in", 0, 0, AcknowledgeType.REJECT);
            producer.init().orElseThrow();
            var transaction = producer.beginTransaction().orElseThrow();
            transaction
                    .sendShareAcknowledgementsToTransaction(
                            consumer.acknowledgementsForTransaction().orElseThrow(),
                            consumer.shareGroupMetadata().orElseThrow())
                    .orElseThrow();
            transaction.commit().orElseThrow();

            assertThat(taken.records()).isEqualTo(1);
            kafka.awaitLagZero("g");
        }
    }
}
