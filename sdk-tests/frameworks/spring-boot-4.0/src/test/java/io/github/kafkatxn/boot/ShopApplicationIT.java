package io.github.kafkatxn.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.github.kafkatxn.apache.ApacheKafka;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.producer.TransactionPool;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.utils.AppInfoParser;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.health.actuate.endpoint.HealthEndpoint;
import org.springframework.boot.health.contributor.Status;
import org.springframework.kafka.core.ConsumerFactory;

/** Runs the application of the guide with an older Spring Boot and its kafka-clients. Needs the packaged cluster. */
@Tag("exhaustive")
class ShopApplicationIT {

    @Test
    void anOrderIsPaidOnTheReferenceCluster() throws Exception {
        try (ReferenceCluster kafka = ReferenceCluster.start()) {
            assertPaid(kafka.bootstrapServers());
        }
    }

    @Test
    void anOrderIsPaidOnApacheKafka() throws Exception {
        assertPaid(ApacheKafka.shared(2).bootstrapServers());
    }

    @SuppressWarnings("unchecked")
    private static void assertPaid(String servers) throws Exception {
        assertThat(SpringBootVersion.getVersion()).isEqualTo(System.getProperty("expected.boot"));
        assertThat(AppInfoParser.getVersion()).isEqualTo(System.getProperty("expected.kafka"));
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", servers))) {
            admin.createTopics(Stream.of("orders", "payments", "orders-dead")
                            .map(topic -> new NewTopic(topic, 1, (short) 1))
                            .toList())
                    .all()
                    .get();
        }
        try (var application = SpringApplication.run(
                ShopApplication.class,
                "--spring.kafka.bootstrap-servers=" + servers,
                "--spring.application.name=shop",
                "--kafka-txn.processors.payments.dead-letter-topic=orders-dead",
                "--management.endpoints.web.exposure.include=health,kafkatxn",
                "--spring.main.banner-mode=off",
                "--logging.level.root=warn")) {
            TransactionPool<String, String> pool = application.getBean(TransactionPool.class);

            var _ = pool.run(
                    Duration.ofSeconds(60), batch -> batch.send(new ProducerRecord<>("orders", "42", "100 EUR")));

            assertThat(firstPayments(servers)).extracting(ConsumerRecord::value).containsExactly("paid 100 EUR");
            assertThat(application
                            .getBean(HealthEndpoint.class)
                            .healthForPath("kafkaTxn", "payments")
                            .getStatus())
                    .isEqualTo(Status.UP);
            assertThat(application.containsBean("kafkaTxnEndpoint")).isTrue();
            ConsumerFactory<?, ?> ofListeners = application.getBean(ConsumerFactory.class);
            assertThat(ofListeners.getConfigurationProperties()).containsEntry("isolation.level", "read_committed");
        }
    }

    private static ConsumerRecords<String, String> firstPayments(String servers) {
        Map<String, Object> properties = Map.of(
                "bootstrap.servers", servers, "isolation.level", "read_committed", "auto.offset.reset", "earliest");
        try (var consumer = new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(new TopicPartition("payments", 0)));
            return await().atMost(Duration.ofSeconds(60))
                    .pollInSameThread()
                    .until(() -> consumer.poll(Duration.ofMillis(100)), records -> !records.isEmpty());
        }
    }
}
