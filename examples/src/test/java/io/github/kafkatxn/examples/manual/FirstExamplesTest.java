package io.github.kafkatxn.examples.manual;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.examples.PayOrders;
import io.github.kafkatxn.examples.PaymentLoop;
import io.github.kafkatxn.examples.PaymentProcessor;
import io.github.kafkatxn.examples.Transfers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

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
        kafka.createTopics("orders", "payments", "orders-dead", "payment-service-replays", "debits", "credits");
    }

    @Test
    void theFirstProducerWritesADebitAndACredit() throws Exception {
        assertThat(launch("OneTransfer").waitFor()).isZero();

        assertThat(Files.readAllLines(folder.resolve("output"))).contains("committed");
        assertThat(values("debits")).containsExactly("100");
        assertThat(values("credits")).containsExactly("100");
    }

    @Test
    void theFirstProducerExitsWithAFailureIfTheCommitFails() throws Exception {
        kafka.faults().on(ApiKey.PRODUCE).topic("credits").answerWith(Errors.TOPIC_AUTHORIZATION_FAILED);

        assertThat(launch("OneTransfer").waitFor()).isOne();

        assertThat(Files.readAllLines(folder.resolve("output"))).anyMatch(line -> line.startsWith("STOP: "));
        assertThat(values("debits")).isEmpty();
    }

    @Test
    void theServiceOfTheReadmePaysAnOrder() throws Exception {
        kafka.produce("orders", "alice", "100");

        processOrders(launch("PaymentService"));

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

    @Test
    void theProducerOfTheGuidePaysAnOrder() throws Exception {
        kafka.produce("orders", "alice", "100");

        processOrders(start(PayOrders.class, "a"));

        assertThat(values("payments")).containsExactly("paid 100");
    }

    /** The stop ends the wait of {@code rewind}, which then throws. */
    @ParameterizedTest
    @ValueSource(classes = {PayOrders.class, ActionFollower.class})
    void aStopDuringAnOutagePrintsNoStackTrace(Class<?> program) throws Exception {
        FaultRule produce = kafka.faults().on(ApiKey.PRODUCE).topic("payments").hold();
        kafka.produce("orders", "alice", "100");
        Process application = start(WaitsForMain.class, "a", program.getName());
        try {
            produce.awaitHit();
            kafka.faults().on(ApiKey.END_TXN).answerWith(Errors.TRANSACTION_ABORTABLE);
            FaultRule outage =
                    kafka.faults().on(ApiKey.OFFSET_FETCH).everyTime().answerWith(Errors.COORDINATOR_LOAD_IN_PROGRESS);
            produce.release();
            outage.awaitHit();
            application.destroy();

            assertThat(application.waitFor()).isEqualTo(AFTER_SIGTERM);
        } finally {
            application.destroyForcibly();
        }
        assertThat(Files.readString(folder.resolve("output")))
                .contains("TransactionAbortable")
                .doesNotContain("\tat ");
    }

    /** Without this hook, the JVM often halts before it has printed the exception of the main thread. */
    static final class WaitsForMain {
        public static void main(String[] args) throws ReflectiveOperationException {
            Thread main = Thread.currentThread();
            Runtime.getRuntime().addShutdownHook(new Thread(() -> {
                try {
                    main.join();
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                }
            }));
            Object arguments = new String[] {args[0], args[1]};
            Class.forName(args[2]).getMethod("main", String[].class).invoke(null, arguments);
        }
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
        return launch(application.getName(), furtherArguments);
    }

    private Process launch(String main, String... furtherArguments) throws IOException {
        var command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                main,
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
