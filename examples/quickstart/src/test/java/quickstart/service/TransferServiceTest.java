package quickstart.service;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.junit.WithKafka;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

@WithKafka
class TransferServiceTest {
    @Test
    void eachOrderIsBookedOnceOrIsADeadLetter(ReferenceCluster kafka) throws IOException {
        kafka.createTopics("orders", "debits", "credits", "orders-dead");
        kafka.produce("orders", "order-1", "{\"from\": \"A-1\", \"to\": \"B-1\", \"cents\": 100}");
        kafka.produce("orders", "order-2", "no JSON");
        kafka.produce("orders", "order-3", "{\"from\": \"A-3\", \"cents\": 300}");
        kafka.produce("orders", "order-4", "{\"from\": \"A-4\", \"to\": \"B-4\", \"cents\": 400}");
        kafka.faults().on(ApiKey.PRODUCE).topic("credits").once().answerWith(Errors.TRANSACTION_ABORTABLE);
        kafka.faults().on(ApiKey.END_TXN).onCall(2).closeAfterHandling(); // the commit after the abort
        var properties = TransferService.read(Path.of("service.properties"));
        properties.setProperty("bootstrap.servers", kafka.bootstrapServers());
        properties.setProperty("monitoring.port", "0");

        try (var service = new TransferService(properties, "0")) {
            var running = CompletableFuture.runAsync(service::run);
            try {
                kafka.awaitLagZero("transfers", "orders");
            } finally {
                service.stop();
                running.join();
            }
            assertEquals("UP", get(service, "/health"));
            assertTrue(get(service, "/metrics").contains("kafka_txn_dead_letters_records_total 2.0"));
        }

        assertEquals(List.of("A-1", "A-4"), keys(kafka, "debits"));
        assertEquals(List.of("B-1", "B-4"), keys(kafka, "credits"));
        assertEquals(List.of("order-2", "order-3"), keys(kafka, "orders-dead"));
        kafka.faults().verifyUsed();
    }

    private static List<String> keys(ReferenceCluster kafka, String topic) {
        return kafka.records(topic).stream().map(TopicRecord::key).toList();
    }

    private static String get(TransferService service, String path) throws IOException {
        try (var body = URI.create("http://localhost:" + service.monitoring.port() + path)
                .toURL()
                .openStream()) {
            return new String(body.readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
