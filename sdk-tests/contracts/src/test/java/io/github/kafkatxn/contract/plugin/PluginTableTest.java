package io.github.kafkatxn.contract.plugin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.contract.plugin.CopyJob.Api;
import io.github.kafkatxn.contract.plugin.Journal.FirstPartition;
import io.github.kafkatxn.contract.plugin.Journal.OnConsume;
import io.github.kafkatxn.contract.plugin.Journal.OnSend;
import io.github.kafkatxn.serde.Configured;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs each cell of the table in {@code serdes.md}. */
@Tag("exhaustive")
class PluginTableTest {
    @AutoClose
    private static final ReferenceCluster KAFKA = CopyJob.startCluster();

    private static final String REFUSED = "refused";
    private static final String NONE = "-";

    private final CopyJob job = new CopyJob(KAFKA);
    private final Journal journal = new Journal();

    /** The keys have plain serializers, and the values have settings of their own. */
    PluginTableTest() {
        job.clientProperty(Journal.PROPERTY, journal);
        job.clientProperty("kafkatxn.byte.interceptors", List.of(OnSend.class, OnConsume.class));
        job.clientProperty("format", "common");
        job.producer.put("registry", "of-producer");
        job.consumer.put("registry", "of-consumer");
        job.keySerializer = () -> journal.new Writer();
        job.keyDeserializer = () -> journal.new Reader();
        job.valueSerializer = Configured.serializer(job.keySerializer, Map.of("format", "own"));
        job.valueDeserializer = Configured.deserializer(job.keyDeserializer, Map.of("format", "own"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # API           | reads | partitioner | producer interceptor | consumer interceptor
            PROCESSOR       | true  | String      | byte[]               | byte[]
            SHARE_PROCESSOR | true  | String      | byte[]               | refused
            RECORD_LOOP     | true  | String      | byte[]               | byte[]
            LIST_LOOP       | true  | String      | String               | String
            SHARE_LOOP      | true  | String      | String               | refused
            PRODUCER        | false | String      | String               | -
            POOL            | false | refused     | byte[]               | -
            OUTBOX          | false | refused     | byte[]               | -
            """)
    void anApiConfiguresCallsAndClosesItsPlugins(
            Api api, boolean reads, String partitioner, String onSend, String onConsume) throws SQLException {
        job.producer.put("interceptor.classes", OnSend.class.getName());
        if (!partitioner.equals(REFUSED)) {
            job.producer.put("partitioner.class", FirstPartition.class.getName());
        }
        if (!onConsume.equals(REFUSED)) {
            job.consumer.put("interceptor.classes", OnConsume.class.getName());
        }

        job.run(api);

        assertConfiguredAndClosed(Journal.Writer.class, "key of-producer common", "value of-producer own");
        if (reads) {
            assertConfiguredAndClosed(Journal.Reader.class, "key of-consumer common", "value of-consumer own");
        }
        Map.of(FirstPartition.class, partitioner, OnSend.class, onSend, OnConsume.class, onConsume)
                .forEach((plugin, type) -> {
                    if (!List.of(REFUSED, NONE).contains(type)) {
                        assertThat(journal.of(plugin, "record"))
                                .as("%s", plugin)
                                .containsOnly(type);
                        assertConfiguredAndClosed(plugin, "");
                    }
                });
    }

    @ParameterizedTest
    @EnumSource(names = {"POOL", "OUTBOX"})
    void aPartitionerIsRefused(Api api) {
        job.producer.put("partitioner.class", FirstPartition.class.getName());

        assertThatIllegalArgumentException().isThrownBy(() -> job.run(api)).withMessageContaining("partitioner.class");
    }

    @ParameterizedTest
    @EnumSource(names = {"SHARE_PROCESSOR", "SHARE_LOOP", "SHARE_CONSUMER"})
    void aShareGroupRefusesAConsumerInterceptor(Api api) {
        job.consumer.put("interceptor.classes", OnConsume.class.getName());

        assertThatThrownBy(() -> job.run(api)).hasMessageContaining("interceptor.classes");
    }

    @Test
    void aShareConsumerClosesItsDeserializersButDoesNotConfigureThem() throws SQLException {
        job.run(Api.SHARE_CONSUMER);

        assertThat(journal.of(Journal.Reader.class, "configure")).isEmpty();
        assertThat(journal.of(Journal.Reader.class, "close")).hasSize(2);
    }

    @Test
    void theTesterUsesOnlyTheSerdes() throws SQLException {
        job.producer.put("partitioner.class", FirstPartition.class.getName());
        job.producer.put("interceptor.classes", OnSend.class.getName());
        job.consumer.put("interceptor.classes", OnConsume.class.getName());

        job.run(Api.TESTER);

        assertThat(journal.of(Journal.Writer.class, "configure"))
                .contains("key of-producer common", "value of-producer own")
                .hasSameSizeAs(journal.of(Journal.Writer.class, "close"));
        assertConfiguredAndClosed(Journal.Reader.class, "key of-consumer common", "value of-consumer own");
        assertThat(List.of(FirstPartition.class, OnSend.class, OnConsume.class))
                .allSatisfy(
                        plugin -> assertThat(journal.of(plugin, "configure")).isEmpty());
    }

    private void assertConfiguredAndClosed(Class<?> plugin, String... arguments) {
        assertThat(journal.of(plugin, "configure"))
                .as("%s", plugin)
                .containsOnly(arguments)
                .hasSameSizeAs(journal.of(plugin, "close"));
    }
}
