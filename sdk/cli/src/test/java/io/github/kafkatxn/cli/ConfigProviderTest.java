package io.github.kafkatxn.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ReferenceCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.config.ConfigData;
import org.apache.kafka.common.config.provider.FileConfigProvider;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The password in {@code --command-config} comes from a config provider. */
@Timeout(60)
class ConfigProviderTest {
    @AutoClose
    private final ReferenceCluster kafka = ReferenceCluster.start(
            ClusterSettings.builder().superUser("operator", "hunter2").build());

    @TempDir
    private Path folder;

    /** Like a pipe, it is empty after its first answer. */
    public static final class Pipe extends FileConfigProvider {
        static final AtomicInteger QUESTIONS = new AtomicInteger();

        @Override
        public ConfigData get(String path, Set<String> keys) {
            return QUESTIONS.incrementAndGet() == 1 ? super.get(path, keys) : new ConfigData(Map.of());
        }
    }

    @BeforeEach
    void writeALetterAndThePassword() throws IOException {
        Pipe.QUESTIONS.set(0);
        kafka.createTopics("dead:1");
        Map<String, byte[]> headers = new HashMap<>();
        Letters.letter("key", "Broken").headers().forEach(header -> headers.put(header.key(), header.value()));
        kafka.produce("dead", new byte[1], new byte[1], headers);
        Files.writeString(folder.resolve("secret"), "password=hunter2");
    }

    /** A discard needs admin clients, consumers and a producer. An error needs the secrets that it must hide. */
    @ParameterizedTest
    @CsvSource({"dead, 0, discarded 1", "missing, 1, missing"})
    void aCommandAsksTheProviderOnce(String topic, int code, String text) throws IOException {
        Run run = run("letters discard --all --execute --dead-letter-topic " + topic, Pipe.class);

        assertThat(Pipe.QUESTIONS).hasValue(1);
        assertThat(run.code()).as(run.err()).isEqualTo(code);
        assertThat(run.out() + run.err()).containsIgnoringCase(text).doesNotContain("config.providers");
    }

    @Test
    void theNextCommandHasTheRenewedPassword() throws IOException {
        Files.writeString(folder.resolve("secret"), "password=expired");
        Run refused = run("letters count --dead-letter-topic dead", FileConfigProvider.class);
        Files.writeString(folder.resolve("secret"), "password=hunter2");
        Run repeated = run("letters count --dead-letter-topic dead", FileConfigProvider.class);

        assertThat(refused.code()).as(refused.err()).isEqualTo(Exit.FAILED);
        assertThat(repeated.code()).as(repeated.err()).isZero();
    }

    @Test
    void errorsHideThePasswordOfTheProvider() throws IOException {
        assertThat(ClientConfig.read(config(Pipe.class)).secrets()).containsExactly("hunter2");
    }

    private Run run(String command, Class<?> provider) throws IOException {
        return Run.of(command + " --bootstrap-server " + kafka.bootstrapServers()
                + " --group payments --command-config " + config(provider));
    }

    private Path config(Class<?> provider) throws IOException {
        return Files.writeString(
                folder.resolve("client.properties"), """
                security.protocol=SASL_PLAINTEXT
                sasl.mechanism=PLAIN
                config.providers=file
                config.providers.file.class=%s
                sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required \
                username="operator" password="${file:%s:password}";
                """.formatted(provider.getName(), folder.resolve("secret")));
    }
}
