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
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.config.ConfigData;
import org.apache.kafka.common.config.provider.ConfigProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A config provider renews the password after the tool has read its {@code --command-config}. */
@Timeout(60)
class RenewedLoginTest {
    @TempDir
    private Path folder;

    /** Only its first answer for each path has the old password. */
    public static final class RenewingProvider implements ConfigProvider {
        private static final Set<String> READ = ConcurrentHashMap.newKeySet();

        @Override
        public ConfigData get(String path) {
            return new ConfigData(Map.of("password", READ.add(path) ? "old-secret" : "new-secret"));
        }

        @Override
        public ConfigData get(String path, Set<String> keys) {
            return get(path);
        }

        @Override
        public void configure(Map<String, ?> properties) {}

        @Override
        public void close() {}
    }

    @Test
    void eachClientLogsInWithTheNewPassword() throws IOException {
        try (var kafka = ReferenceCluster.start(
                ClusterSettings.builder().superUser("operator", "new-secret").build())) {
            kafka.createTopics("dead:1");
            String flags = " --bootstrap-server " + kafka.bootstrapServers()
                    + " --group payments --dead-letter-topic dead --command-config ";
            Map<String, byte[]> headers = new HashMap<>();
            Letters.letter("key", "Broken").headers().forEach(header -> headers.put(header.key(), header.value()));
            kafka.produce("dead", new byte[1], new byte[1], headers);

            Run run = Run.of("letters discard --all --execute" + flags + file("discard"));

            assertThat(run.code()).as(run.err()).isZero();
            assertThat(run.out()).containsIgnoringCase("discarded 1");
        }
    }

    @Test
    void errorsHideBothPasswords() throws IOException {
        assertThat(ClientConfig.read(file("secrets")).secrets()).contains("old-secret", "new-secret");
    }

    private Path file(String path) throws IOException {
        return Files.writeString(folder.resolve(path), """
                security.protocol=SASL_PLAINTEXT
                sasl.mechanism=PLAIN
                config.providers=vault
                config.providers.vault.class=%s
                sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required \
                username="operator" password="${vault:%s:password}";
                """.formatted(RenewingProvider.class.getName(), path));
    }
}
