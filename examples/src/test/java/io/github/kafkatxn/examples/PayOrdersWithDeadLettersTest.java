package io.github.kafkatxn.examples;

import static io.github.kafkatxn.result.TxnResult.repeat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.TxnException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The guide {@code bad-records.md}. The producer refuses a record above 1,000 bytes. */
@Timeout(120)
@WithKafka
class PayOrdersWithDeadLettersTest {
    private ReferenceCluster kafka;
    private KafkaConsumer<String, String> consumer;
    private TransactionalProducer<String, String> producer;
    private PayOrdersWithDeadLetters orders;

    @BeforeEach
    void connect(ReferenceCluster cluster) {
        kafka = cluster;
        kafka.createTopics("orders:1", "payments:1", "orders-dead:1");
        Map<String, Object> properties = new HashMap<>(Map.of("bootstrap.servers", kafka.bootstrapServers()));
        var settings = ProducerSettings.builder()
                .properties(properties)
                .transactionalId("payment-service-a")
                .property("linger.ms", 1_000)
                .property("max.request.size", 1_000);
        producer = TransactionalProducer.create(settings.build(), StringSerializer::new, StringSerializer::new);
        repeat(producer::init, () -> true).orElseThrow();
        properties.putAll(Map.of("group.id", "payment-service", "enable.auto.commit", false));
        properties.putAll(Map.of("isolation.level", "read_committed", "auto.offset.reset", "earliest"));
        properties.put("fetch.max.wait.ms", 20);
        consumer = new KafkaConsumer<>(properties, new StringDeserializer(), (topic, data) -> {
            if (data.length == 0) {
                throw new SerializationException("no order");
            }
            return new String(data, StandardCharsets.UTF_8);
        });
        consumer.assign(List.of(new TopicPartition("orders", 0)));
        orders = new PayOrdersWithDeadLetters(consumer, producer, () -> true);
    }

    @AfterEach
    void close() {
        consumer.close();
        producer.close();
    }

    @Test
    void eachBadOrderGetsOneLetterAndATooLargeLetterOnlyNamesItsInput() {
        for (int order = 0; order < 100; order++) {
            kafka.produce(
                    "orders", order == 30 ? "k".repeat(2_000) : "key", order == 60 ? "v".repeat(2_000) : "" + order);
        }

        payUntil(98);

        assertThat(kafka.records("payments"))
                .map(TopicRecord::value)
                .isEqualTo(IntStream.range(0, 100)
                        .filter(order -> order != 30 && order != 60)
                        .mapToObj(order -> "paid " + order)
                        .toList());
        assertThat(kafka.records("orders-dead"))
                .map(letter -> letter.key() + ": " + letter.value())
                .containsExactly("orders-0@30: 30", "orders-0@60: see the input");
        assertThat(orders.refusals).isEmpty();
    }

    @Test
    void anUnreadableOrderGetsOneLetter() {
        List.of("a", "", "b").forEach(order -> kafka.produce("orders", "key", order));

        payUntil(2);

        assertThat(kafka.records("payments")).map(TopicRecord::value).containsExactly("paid a", "paid b");
        assertThat(kafka.records("orders-dead")).map(TopicRecord::key).containsExactly("orders-0@1");
    }

    @Test
    void aBrokerThatRefusesABatchWithoutNamingARecordCausesNoLetter() {
        List.of("a", "b", "c").forEach(order -> kafka.produce("orders", "key", order));
        kafka.faults().on(ApiKey.PRODUCE).topic("payments").answerWith(Errors.INVALID_RECORD);

        assertThatExceptionOfType(TxnException.class)
                .isThrownBy(() -> payUntil(3))
                .matches(e -> e.error().recordLevel());
        assertThat(orders.refusals).isEmpty();
    }

    private void payUntil(int payments) {
        await().atMost(Duration.ofMinutes(1)).pollInSameThread().until(() -> {
            orders.pay();
            return kafka.records("payments").size() >= payments;
        });
    }
}
