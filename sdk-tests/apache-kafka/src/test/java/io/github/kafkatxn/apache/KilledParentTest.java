package io.github.kafkatxn.apache;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.BufferedReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("exhaustive")
class KilledParentTest {

    /**
     * Main class of the JVM that the test kills: starts two brokers, pauses one and prints the pids of all child
     * processes.
     */
    static final class KilledParent {
        private KilledParent() {}

        public static void main(String[] args) throws Exception {
            ApacheKafka kafka = ApacheKafka.builder().brokers(2).quickStart().start();
            kafka.pause(1);
            System.out.println(ProcessHandle.current()
                    .descendants()
                    .map(child -> Long.toString(child.pid()))
                    .reduce("", (pids, pid) -> pids + " " + pid)
                    .trim());
            Thread.currentThread().join();
        }
    }

    @Test
    void brokersEndWhenTheirParentJvmIsKilled(@TempDir Path directory) throws Exception {
        Process parent = startParent(directory);
        try (BufferedReader out = parent.inputReader(StandardCharsets.UTF_8)) {
            List<ProcessHandle> children = Arrays.stream(out.readLine().split(" "))
                    .map(pid -> ProcessHandle.of(Long.parseLong(pid)).orElseThrow())
                    .toList();
            assertThat(children)
                    .as("controller, two brokers, guard of the paused broker")
                    .hasSize(4);

            parent.destroyForcibly();

            await().atMost(Duration.ofSeconds(60))
                    .untilAsserted(() -> assertThat(children).noneMatch(ProcessHandle::isAlive));
        } finally {
            parent.destroyForcibly();
            assertThat(parent.waitFor(60, TimeUnit.SECONDS)).isTrue();
        }
    }

    private static Process startParent(Path directory) throws Exception {
        return new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx128m",
                        "-XX:+UseSerialGC",
                        "-XX:-UsePerfData",
                        "-XX:TieredStopAtLevel=1",
                        "-D" + BrokerJars.PROPERTY + "=" + BrokerJars.find(null).folder(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        KilledParent.class.getName())
                .directory(directory.toFile())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
    }
}
