package io.github.kafkatxn.contract.environment;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ClientLoader;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.ShareProcessor;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.share.TransactionalShareConsumer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.utils.internals.AppInfoParser;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An application that has an older kafka-clients than the SDK needs, for example because Spring Boot manages it. */
@Tag("exhaustive")
class UnsupportedClientTest {

    @Test
    void theFirstCallNamesTheVersionsAndTheMavenProperty() throws Exception {
        try (ClientLoader unsupported = ClientLoader.ofUnsupportedVersion()) {
            assertThat(unsupported.call(Application.class, "messages"))
                    .asInstanceOf(InstanceOfAssertFactories.list(String.class))
                    .hasSize(4)
                    .allSatisfy(message -> assertThat(message).contains("3.9.2", "kafka.version"))
                    .satisfies(messages -> assertThat(messages.subList(0, 2)).allMatch(m -> m.contains("4.1.0")))
                    .satisfies(messages -> assertThat(messages.subList(2, 4)).allMatch(m -> m.contains("4.2.0")));
        }
    }

    /** Gradle takes the highest number, such as Confluent's 7.9.0-ccs, so a plain version changes nothing there. */
    @Test
    void theMessageNamesTheSameStrictVersionForGradleAsTheReference() throws Exception {
        String strict = "\"org.apache.kafka:kafka-clients:" + AppInfoParser.getVersion() + "!!\"";
        try (ClientLoader unsupported = ClientLoader.ofUnsupportedVersion()) {
            assertThat(unsupported.call(Application.class, "messages"))
                    .asInstanceOf(InstanceOfAssertFactories.list(String.class))
                    .hasSize(4)
                    .allSatisfy(message -> assertThat(message).contains("-ccs", strict));
        }
        assertThat(Path.of("../../sdk/docs/reference/versions.md")).content().contains("-ccs", strict);
    }

    /** In Apache Kafka 4.1 they are only a preview. */
    @Test
    void theOldestClientHasNoShareGroups() throws Exception {
        try (ClientLoader oldest = ClientLoader.ofOldestVersion()) {
            assertThat(oldest.call(Application.class, "messages"))
                    .asInstanceOf(InstanceOfAssertFactories.list(String.class))
                    .hasSize(2)
                    .allSatisfy(message -> assertThat(message).contains("4.1.2", "4.2.0", "kafka.version"));
        }
    }

    /** Runs in the loader with the other client. */
    public static final class Application {
        private static final Topic<String, String> IN = Topic.of("in", Serdes::String, Serdes::String);

        private Application() {}

        /** {@return the messages of the entry points that reject the client} */
        public static List<String> messages() {
            List<String> messages = new ArrayList<>();
            for (Runnable entry : List.<Runnable>of(
                    () -> ProducerSettings.builder()
                            .bootstrapServers("localhost:1")
                            .transactionalId("id")
                            .build(),
                    () -> ExactlyOnceProcessor.builder("localhost:1", "group")
                            .on(IN, (record, outputs) -> {})
                            .build(),
                    () -> ShareProcessor.builder("localhost:1", "group")
                            .on(IN, (record, outputs) -> {})
                            .build(),
                    () -> TransactionalShareConsumer.createStrict(
                            Map.of("group.id", "group"), new StringDeserializer(), new StringDeserializer()))) {
                try {
                    entry.run();
                } catch (UnsupportedVersionException e) {
                    messages.add(e.getMessage());
                }
            }
            return messages;
        }
    }
}
