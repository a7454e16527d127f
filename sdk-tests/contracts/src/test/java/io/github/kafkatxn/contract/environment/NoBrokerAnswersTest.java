package io.github.kafkatxn.contract.environment;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.contract.support.SmallJvm;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.PreflightProblem;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLServerSocketFactory;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A first start often reaches no broker. Its log stays readable, and its message names the likely causes. */
@Tag("exhaustive")
@Timeout(120)
class NoBrokerAnswersTest {
    @Test
    void initLogsAtMostTwiceAsMuchAsKafkaProducer() throws Exception {
        String servers;
        try (var kafka = ReferenceCluster.start()) {
            servers = kafka.bootstrapServers();
        }

        List<String> log = run("-Dorg.slf4j.simpleLogger.defaultLogLevel=info", Inits.class, servers).stream()
                .filter(line -> line.matches(".* (INFO|WARN) .*|" + Inits.NEXT))
                .toList();

        int ofKafkaProducer = log.indexOf(Inits.NEXT);
        assertThat(log.size() - ofKafkaProducer - 1).isPositive().isLessThanOrEqualTo(2 * ofKafkaProducer);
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

    /** Initialises a KafkaProducer, and then a producer of this library for the same time. */
    public static final class Inits {
        static final String NEXT = "next producer";
        private static final int MILLIS = 3_000;

        private Inits() {}

        public static void main(String[] args) {
            // Each attempt to connect logs up to three lines. Below its maximum of 1 s, the back-off is random.
            Map<String, Object> properties = Map.of(
                    "bootstrap.servers",
                    args[0],
                    "transactional.id",
                    "id",
                    "max.block.ms",
                    MILLIS,
                    "reconnect.backoff.ms",
                    1_000,
                    "reconnect.backoff.max.ms",
                    1_000);
            var plain = new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer());
            try {
                plain.initTransactions();
            } catch (TimeoutException expected) {
                plain.close(Duration.ZERO);
            }
            System.err.println(NEXT);
            var settings = ProducerSettings.builder().properties(properties).callTimeout(Duration.ofMillis(MILLIS));
            try (var own =
                    TransactionalProducer.create(settings.build(), StringSerializer::new, StringSerializer::new)) {
                own.init();
            }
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
