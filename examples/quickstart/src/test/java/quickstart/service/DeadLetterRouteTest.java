package quickstart.service;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static quickstart.service.Services.keys;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.processor.OutageException;
import io.github.kafkatxn.processor.Outputs;
import io.github.kafkatxn.processor.WaitReason;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.provider.FileConfigProvider;
import org.apache.kafka.common.metrics.JmxReporter;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@WithKafka
class DeadLetterRouteTest {
    private static final String TOKEN = "the-secret";
    private static final String LOGIN = "Bearer " + TOKEN;
    private static final String STUCK = "/dead-letter/orders-0/0";

    /** A plug-in of all Kafka clients. */
    public static final class Reporter extends JmxReporter {
        static final Set<String> PROPERTIES = ConcurrentHashMap.newKeySet();

        @Override
        public void configure(Map<String, ?> properties) {
            PROPERTIES.addAll(properties.keySet());
        }
    }

    @Test
    void onlyACorrectRequestMakesTheStuckOrderADeadLetter(ReferenceCluster kafka) throws Exception {
        kafka.createTopics("orders", "debits", "credits");
        kafka.produce("orders", "stuck", Services.ORDER);
        kafka.produce("orders", "next", Services.ORDER);
        var properties = Services.properties(kafka);
        properties.setProperty("monitoring.token", TOKEN);
        properties.setProperty("metric.reporters", Reporter.class.getName());

        try (var service = new TransferService(properties, null, DeadLetterRouteTest::applyUnlessStuck)) {
            service.processor.start();
            await().atMost(Duration.ofMinutes(1))
                    .until(() -> service.processor.status().stream()
                            .anyMatch(each ->
                                    each.waiting() != null && each.waiting().reason() == WaitReason.OUTAGE));

            for (String method : List.of("GET", "PUT", "DELETE")) {
                assertRefused("405 Use POST", call(service, method, STUCK, LOGIN));
            }
            for (String login : List.of("", "Bearer", "Bearer the-secre", "Bearer THE-SECRET", LOGIN + "s", TOKEN)) {
                assertRefused("401 Send the value", call(service, "POST", STUCK, login));
            }
            for (String path : List.of("", "/orders/0", "/orders-0", "/orders-0/-1", "/orders-0/" + "9".repeat(19))) {
                assertRefused("400 Name the partition", call(service, "POST", "/dead-letter" + path, LOGIN));
            }
            assertRefused("409 This instance does not own", call(service, "POST", "/dead-letter/my-orders-0/0", LOGIN));
            assertRefused("409 orders-0 offset 1 does not", call(service, "POST", "/dead-letter/orders-0/1", LOGIN));
            assertEquals(List.of(), keys(kafka, "orders-dead"));

            assertEquals("200 orders-0 offset 0 is a dead letter.", call(service, "POST", STUCK, LOGIN));
            kafka.awaitLagZero("transfers", "orders");
        }

        assertEquals(List.of("stuck"), keys(kafka, "orders-dead"));
        assertEquals(1, kafka.records("debits").size());
        assertTrue(Reporter.PROPERTIES.contains("monitoring.port"));
        assertFalse(Reporter.PROPERTIES.contains("monitoring.token"));
    }

    @Test
    void theRouteIsOffWithoutAToken(ReferenceCluster kafka) throws Exception {
        kafka.createTopics("orders", "debits", "credits");
        var empty = Services.properties(kafka);
        empty.setProperty("monitoring.token", "");
        var missing = Services.properties(kafka);
        missing.remove("monitoring.token");

        for (var properties : List.of(empty, missing)) {
            try (var service = new TransferService(properties, null, Transfers::apply)) {
                assertRefused("404 This route is off", call(service, "POST", STUCK, "Bearer "));
            }
        }
    }

    @Test
    void aPlaceholderStandsForItsSecret(ReferenceCluster kafka, @TempDir Path folder) throws Exception {
        kafka.createTopics("orders", "debits", "credits");
        Path secrets = Files.writeString(folder.resolve("secrets"), "token=" + TOKEN);
        String placeholder = "${file:" + secrets + ":token}";
        var properties = withFileProvider(Services.properties(kafka), placeholder);

        try (var service = new TransferService(properties, null, Transfers::apply)) {
            assertRefused("401 Send the value", call(service, "POST", "/dead-letter", "Bearer " + placeholder));
            assertRefused("400 Name the partition", call(service, "POST", "/dead-letter", LOGIN));
        }
    }

    @Test
    void aTokenThatAnybodyCanGuessPreventsTheStart(ReferenceCluster kafka) throws Exception {
        for (String token : List.of("${env:TOKEN}", "${TOKEN}", "\"\"", "''")) {
            var properties = withFileProvider(Services.properties(kafka), token);

            var refusal =
                    assertThrows(ConfigException.class, () -> new TransferService(properties, null, Transfers::apply));

            assertTrue(refusal.getMessage().startsWith("monitoring.token"), refusal.getMessage());
        }
    }

    private static Properties withFileProvider(Properties properties, String token) {
        properties.setProperty("config.providers", "file");
        properties.setProperty("config.providers.file.class", FileConfigProvider.class.getName());
        properties.setProperty("monitoring.token", token);
        return properties;
    }

    private static void applyUnlessStuck(ConsumerRecord<String, Transfers.Order> order, Outputs outputs) {
        if (order.key().equals("stuck")) {
            throw new OutageException("the bank does not answer");
        }
        Transfers.apply(order, outputs);
    }

    private static void assertRefused(String start, String answer) {
        assertTrue(answer.startsWith(start) && !answer.contains(TOKEN), answer);
    }

    private static String call(TransferService service, String method, String path, String login) throws Exception {
        var request = Services.request(service.monitoring, path).method(method, BodyPublishers.noBody());
        return Services.send(login.isEmpty() ? request : request.header("Authorization", login));
    }
}
