package io.github.kafkatxn.contract.environment;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.SmallJvm;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.PreflightProblem;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLServerSocketFactory;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A first start often reaches no broker. Its log stays readable, and its message names the likely causes. */
@Tag("exhaustive")
@Timeout(120)
class NoBrokerAnswersTest {
    /** The clients log about 35 lines when they start and close, and 40 for their first, quick attempts to connect. */
    private static final int FIRST_LINES = 100;

    /** With Kafka's default back-offs, the producer logs up to 20, the admin client 10, and the attempts 10. */
    private static final int LINES_PER_SECOND = 40;

    /** On a busy machine the clients live longer and log more, so the limit grows with their lifetime. */
    @Test
    void initDoesNotFloodTheLog() throws Exception {
        List<String> output;
        // This socket refuses connections, and no broker of another test can take its port.
        try (var port = new Socket()) {
            port.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            output = run(
                    "-Dorg.slf4j.simpleLogger.defaultLogLevel=info", Init.class, "localhost:" + port.getLocalPort());
        }

        List<String> log = output.stream()
                .filter(line -> line.matches(".* (INFO|WARN) .*"))
                .toList();
        int millis = output.stream()
                .filter(line -> line.matches("[0-9]+"))
                .mapToInt(Integer::parseInt)
                .findFirst()
                .orElseThrow();
        assertThat(log).hasSizeLessThanOrEqualTo(FIRST_LINES + LINES_PER_SECOND * millis / 1_000);
        assertThat(log)
                .filteredOn(line -> line.contains("Rebootstrapping"))
                .isNotEmpty()
                .noneMatch(line -> line.contains("AdminClient"));
    }

    @Test
    void thePreflightNamesTheSecurityProtocolIfTheListenerHasTls() throws Exception {
        List<String> output = run("-Xmx64m", PreflightWithoutTls.class);

        assertThat(output).anyMatch(line -> line.contains("OutOfMemoryError"));
        assertThat(output).anyMatch(line -> line.matches("WARNING: Cannot check the cluster.*security[.]protocol.*"));
    }

    @Test
    void thePreflightDoesNotBlameTheSecurityProtocolForAnUnknownHost() {
        assertThat(preflight("kafka.invalid:9092"))
                .singleElement()
                .asString()
                .contains("kafka.invalid")
                .doesNotContain("security.protocol");
    }

    private static List<String> run(String option, Class<?> main, String... arguments) throws Exception {
        Process process = SmallJvm.command(List.of(option), main, arguments).start();
        try {
            String output = new String(process.getInputStream().readAllBytes(), UTF_8);
            assertThat(process.waitFor()).as(output).isZero();
            return output.lines().toList();
        } finally {
            process.destroyForcibly();
        }
    }

    private static List<PreflightProblem> preflight(String servers) {
        try (var processor = ExactlyOnceProcessor.builder(servers, "group")
                .on(Topic.of("in", Serdes::String, Serdes::String), (record, outputs) -> {})
                .build()) {
            return processor.preflight(Duration.ofSeconds(10), List.of());
        }
    }

    /** Tries to initialise a producer, and prints for how many milliseconds it has lived. */
    public static final class Init {
        private Init() {}

        public static void main(String[] args) {
            var settings = ProducerSettings.builder()
                    .properties(Map.of("bootstrap.servers", args[0], "transactional.id", "id"))
                    .callTimeout(Duration.ofSeconds(3))
                    .build();
            long start = System.nanoTime();
            try (var producer = TransactionalProducer.create(settings, StringSerializer::new, StringSerializer::new)) {
                producer.init();
            }
            System.out.println(Duration.ofNanos(System.nanoTime() - start).toMillis());
        }
    }

    /** Prints the problems of a preflight check against a listener with TLS. */
    public static final class PreflightWithoutTls {
        private PreflightWithoutTls() {}

        public static void main(String[] args) throws IOException {
            try (ServerSocket listener =
                    SSLServerSocketFactory.getDefault().createServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
                new Thread(() -> refuseEachClient(listener)).start();
                preflight("localhost:" + listener.getLocalPort()).forEach(System.out::println);
            }
        }

        private static void refuseEachClient(ServerSocket listener) {
            while (!listener.isClosed()) {
                try (Socket client = listener.accept()) {
                    var _ = client.getInputStream().read();
                } catch (IOException expected) {
                    // The handshake has failed, and the listener has sent an alert.
                }
            }
        }
    }
}
