package io.github.kafkatxn.examples;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.junit.WithKafka;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The programs that open the README and the guides do what those pages show. Each runs in its own process. */
@WithKafka
@Timeout(120)
@Tag("exhaustive")
class FirstExamplesTest {
    private static final String GROUP = "payment-service";
    private static final int AFTER_SIGTERM = 143;

    @TempDir
    private Path folder;

    private ReferenceCluster kafka;

    @BeforeEach
    void createTopics(ReferenceCluster started) {
        kafka = started;
        kafka.createTopics("orders", "payments", "orders-dead", "debits", "credits");
    }

    @Test
    void theServiceOfTheReadmePaysAnOrder() throws Exception {
        kafka.produce("orders", "alice", "100");

        processOrders(start(PaymentService.class));

        assertThat(values("payments")).containsExactly("paid 100");
    }

    @Test
    void theProcessorPaysOnlyTheValidOrder() throws Exception {
        paysOnlyTheValidOrder(start(PaymentProcessor.class));
    }

    @Test
    void theLoopPaysOnlyTheValidOrder() throws Exception {
        paysOnlyTheValidOrder(start(PaymentLoop.class, "a"));
    }

    @Test
    void thePoolWritesADebitAndACredit() throws Exception {
        assertThat(start(Transfers.class).waitFor()).isZero();

        assertThat(Files.readAllLines(folder.resolve("output"))).contains("HTTP status 200");
        assertThat(values("debits")).containsExactly("100");
        assertThat(values("credits")).containsExactly("100");
    }

    private void paysOnlyTheValidOrder(Process application) throws Exception {
        kafka.produce("orders", "bob", "200");
        kafka.produce("orders", "carol", "-5");
        kafka.produce("orders", "dave", "ten");

        processOrders(application);

        assertThat(values("payments")).containsExactly("paid 200");
        assertThat(values("orders-dead")).containsExactly("-5", "ten");
    }

    private void processOrders(Process application) throws Exception {
        try {
            kafka.awaitLagZero(GROUP, "orders");
            application.destroy();
            assertThat(application.waitFor()).isEqualTo(AFTER_SIGTERM);
        } finally {
            application.destroyForcibly();
        }
        try (var admin = Admin.create(Map.of("bootstrap.servers", kafka.bootstrapServers()))) {
            var groups = admin.describeConsumerGroups(List.of(GROUP)).all().get();
            assertThat(groups.get(GROUP).members()).as("after a graceful stop").isEmpty();
        }
    }

    private Process start(Class<?> application, String... furtherArguments) throws IOException {
        var command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                application.getName(),
                kafka.bootstrapServers()));
        command.addAll(List.of(furtherArguments));
        return new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("output").toFile())
                .start();
    }

    private List<String> values(String topic) {
        return kafka.records(topic).stream().map(TopicRecord::value).toList();
    }
}
