package io.github.kafkatxn.standalone;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the packaged jar: its options, its messages and its exit status. */
@Timeout(120)
@Tag("exhaustive")
class ClusterCommandIT {

    @Test
    void clientsUseTheTopicsAndGroupsOfTheOptionsUntilTheProcessStops() throws Exception {
        int port = freePort();
        Process command = start(
                "--port",
                Integer.toString(port),
                "--topic",
                "orders:4",
                "--topic",
                "payments",
                "--property",
                "num.partitions=3",
                "--property",
                "group.min.session.timeout.ms=6000",
                "--share-version",
                "3",
                "--share-group",
                "workers");
        try (BufferedReader output = command.inputReader(StandardCharsets.UTF_8)) {
            assertThat(output.readLine()).isEqualTo("Kafka runs at localhost:" + port + ". Stop it with Ctrl-C.");
            try (Admin admin = Admin.create(Map.of("bootstrap.servers", "localhost:" + port))) {
                assertThat(admin.describeTopics(List.of("orders", "payments"))
                                .allTopicNames()
                                .get())
                        .hasEntrySatisfying(
                                "orders",
                                orders -> assertThat(orders.partitions()).hasSize(4))
                        .hasEntrySatisfying(
                                "payments",
                                payments -> assertThat(payments.partitions()).hasSize(3));
                assertThat(admin.describeFeatures().featureMetadata().get().finalizedFeatures())
                        .containsKey("kip1289.draft.version");
                var workers = new ConfigResource(ConfigResource.Type.GROUP, "workers");
                assertThat(admin.describeConfigs(List.of(workers)).all().get())
                        .hasEntrySatisfying(
                                workers,
                                config -> assertThat(config.get("share.auto.offset.reset")
                                                .value())
                                        .isEqualTo("earliest"));
            }
            command.toHandle().destroy(); // SIGTERM
            assertThat(output.readLine()).isNull();
        } finally {
            command.destroyForcibly().waitFor();
        }
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "Java cannot send SIGTERM there")
    void thePageOfTheNextStartShowsTheSavedTopics(@TempDir Path data) throws Exception {
        Process first = start("--port=" + freePort(), "--data=" + data, "--topic=orders");
        try (BufferedReader output = first.inputReader(StandardCharsets.UTF_8)) {
            assertThat(output.readLine()).startsWith("Kafka runs at");
        } finally {
            first.destroy();
            first.waitFor();
        }

        Process second = start("--port=" + freePort(), "--data=" + data, "--ui=0", "--host=127.0.0.1");
        try (BufferedReader output = second.inputReader(StandardCharsets.UTF_8)) {
            assertThat(output.readLine()).startsWith("Kafka runs at 127.0.0.1:");
            URI state = URI.create(output.readLine().replace("Web page: ", "") + "/state");
            try (var json = state.toURL().openStream()) {
                assertThat(json).asString(StandardCharsets.UTF_8).contains("\"name\":\"orders\"");
            }
        } finally {
            second.destroyForcibly().waitFor();
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    --port=0                 | port is 0: it must be from 1 to 65535
                    --port=65535 --nodes=2   | port of the last node is 65536: it must be from 0 to 65535
                    --nodes=0                | nodes is 0: it must be from 1 to 100
                    --host=no-such-host.test | host no-such-host.test is unknown
                    --topic=a:b              | topic "a:b": use NAME or NAME:PARTITIONS with 1 to 9999 partitions
                    --ui=70000               | port of the web page is 70000: it must be from 0 to 65535
                    --data=pom.xml           | cannot create the data folder pom.xml: a file has this name
                    --property=num.partitions=0 | num.partitions is 0: it must be from 1 to 9999
                    --share-version=4        | shareVersion is 4: it must be from 0 to 3
                    --ports=1                | Unknown option: '--ports=1'
                    """)
    void mistakesLeadToOneSentence(String options, String message) throws Exception {
        List<String> arguments = new ArrayList<>(List.of(options.split(" ")));
        if (!options.contains("--port")) {
            arguments.add("--port=" + freePort());
        }

        assertFails(message, arguments.toArray(String[]::new));
    }

    @Test
    void aPortInUseIsReported() throws Exception {
        try (ServerSocket other = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
            int port = other.getLocalPort();

            assertFails("node 0 cannot listen on 127.0.0.1:" + port + ": Address already in use", "--port=" + port);
        }
    }

    private static void assertFails(String message, String... options) throws Exception {
        Process command = start(options);
        String errors = new String(command.getErrorStream().readAllBytes(), StandardCharsets.UTF_8);

        assertThat(errors.strip()).isEqualTo(message + ". --help lists the options.");
        assertThat(command.waitFor()).isEqualTo(2);
    }

    private static Process start(String... options) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx128m",
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-XX:-UsePerfData",
                "-jar",
                "target/kafka-txn-cluster.jar"));
        command.addAll(List.of(options));
        return new ProcessBuilder(command).start();
    }

    /** The operating system does not assign these ports, so no other test gets the port before the process starts. */
    private static int freePort() throws IOException {
        int port = ThreadLocalRandom.current().nextInt(10_000, 15_000);
        try (ServerSocket socket = new ServerSocket(port, 0, InetAddress.getLoopbackAddress())) {
            return socket.getLocalPort();
        } catch (BindException inUse) {
            return freePort();
        }
    }
}
