package io.github.kafkatxn.spring.headless;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.spring.Processors;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.ApplicationArguments;
import org.springframework.boot.ApplicationRunner;

/** The section "Without a web server" of the guide. Only a process has an exit code. */
@Tag("exhaustive")
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "destroy() kills a process there")
class WithoutWebServerTest {
    private static final Duration PATIENCE = Duration.ofMinutes(3);
    private static final int SIGTERM = 143;
    private static final String GROUP = "--kafka-txn.processors.payments.group-id=payments";
    private static final String RESTARTED = "The runner has restarted the processor";
    private static final String OUTBOX = "--kafka-txn.outbox.name=shop-outbox";
    private static final String TABLES = "--kafka-txn.jdbc.create-tables=true";

    @AutoClose
    private final ReferenceCluster kafka = ReferenceCluster.start();

    private final List<Process> processes = new ArrayList<>();

    @TempDir
    private Path folder;

    @BeforeEach
    void createTopics() {
        kafka.createTopics("orders:1", "payments:1");
    }

    @AfterEach
    void endProcesses() {
        processes.forEach(Process::destroyForcibly);
    }

    @Test
    void aFailedProcessorEndsTheServiceWithAnErrorCode() throws Exception {
        kafka.produce("orders", null, "ten");

        assertEnds(start(ShopApplication.class, GROUP, "--kafka-txn.processors.payments.max-attempts=1"), 1);
        assertThat(log()).content().contains("POISON_RECORD").doesNotContain("Application run failed");
    }

    @Test
    @Tag("nightly")
    void aRequestedStopOfTheProcessorDoesNotEndTheService() throws Exception {
        Process service = start(ShopApplication.class, GROUP, "--spring.main.sources=" + Restart.class.getName());
        await().atMost(PATIENCE).until(() -> Files.readString(log()).contains(RESTARTED) || !service.isAlive());
        kafka.produce("orders", null, "10");

        awaitPayment(service, "paid 10");
        service.destroy();

        assertEnds(service, SIGTERM);
    }

    @Test
    @Tag("nightly")
    void anOutboxAloneDoesNotKeepTheServiceAlive() throws Exception {
        assertEnds(start(OutboxApplication.class, OUTBOX, TABLES), 0);
    }

    @Test
    void withKeepAliveAnOutboxSendsUntilASignal() throws Exception {
        Process service = start(OutboxApplication.class, OUTBOX, TABLES, "--spring.main.keep-alive=true");
        service.getOutputStream().write("paid 10\n".getBytes(UTF_8));
        service.getOutputStream().flush();

        awaitPayment(service, "paid 10");
        service.destroy();

        assertEnds(service, SIGTERM);
    }

    private Process start(Class<?> application, String... properties) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx256m",
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-cp",
                classPath(),
                application.getName(),
                "--spring.kafka.bootstrap-servers=" + kafka.bootstrapServers()));
        command.addAll(List.of(properties));
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log().toFile())
                .start();
        processes.add(process);
        return process;
    }

    /** {@return the libraries of the tests, with only those modules of Spring Boot that such a service has} */
    private static String classPath() {
        return Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                .filter(entry -> Path.of(entry)
                        .getFileName()
                        .toString()
                        .matches("(?!spring-boot-.*jar|spring-web).*"
                                + "|spring-boot-(\\d|autoconfigure|kafka|jdbc|sql|transaction|persistence).*"))
                .collect(Collectors.joining(File.pathSeparator));
    }

    private void awaitPayment(Process service, String payment) throws IOException {
        await().atMost(PATIENCE).until(() -> !kafka.records("payments").isEmpty() || !service.isAlive());
        assertThat(kafka.records("payments"))
                .as(Files.readString(log()))
                .extracting(TopicRecord::value)
                .containsExactly(payment);
    }

    private void assertEnds(Process service, int code) throws Exception {
        boolean ended = service.waitFor(PATIENCE);
        assertThat(ended).as(Files.readString(log())).isTrue();
        assertThat(service.exitValue()).as(Files.readString(log())).isEqualTo(code);
    }

    private Path log() {
        return folder.resolve("log.txt");
    }

    record Restart(Processors processors) implements ApplicationRunner {
        @Override
        public void run(ApplicationArguments arguments) {
            processors.get("payments").restart();
            IO.println(RESTARTED);
        }
    }
}
