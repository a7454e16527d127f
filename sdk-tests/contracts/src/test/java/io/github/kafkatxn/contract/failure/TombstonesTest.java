package io.github.kafkatxn.contract.failure;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.Databases;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.contract.support.ShareFixture;
import io.github.kafkatxn.jdbc.JdbcTransform;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.RecordTransform;
import io.github.kafkatxn.processor.Topic;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A wrong serde meets tombstones in the forms that only a processor has. {@code BrokenDeploymentContract} has the
 * others.
 */
@OnCluster(value = REFERENCE, shareVersion = 3)
class TombstonesTest extends ShareFixture {
    enum Form {
        PARALLEL,
        BATCHES,
        DATABASE,
        RETRY_TOPIC,
        SHARE_GROUP
    }

    @ParameterizedTest
    @EnumSource
    void aWrongSerdeCostsOnlyTheLimitOfLetters(Form form) throws SQLException {
        Topics topics = form == Form.SHARE_GROUP ? shareTopics(1) : topics(1);
        feedWithTombstones(topics, 20);
        AtomicBoolean broken = new AtomicBoolean(true);
        Deserializer<String> values = (topic, bytes) -> {
            if (broken.get()) {
                throw new SerializationException("unknown magic byte");
            }
            return new String(bytes, StandardCharsets.UTF_8);
        };
        var input = Topic.of(topics.in(), Serdes::String, () -> Serdes.serdeFrom(new StringSerializer(), values));
        ProcessorEvents events = new ProcessorEvents();
        Processor processor = start(withLongTimeouts(builder(form, topics, input))
                .maxDeadLettersInARow(3)
                .listener(events));
        whileRunning(
                processor,
                () -> events.suspendedRecords() > 0 || events.deadLetters().size() > 3);

        broken.set(false);

        awaitOutputs(topics);
        assertEachOnceInAnyOrder(topics);
        assertThat(probe().committedValues(topics.deadLetters())).hasSize(3);
    }

    private ProcessorBuilder<?> builder(Form form, Topics topics, Topic<String, String> input) throws SQLException {
        RecordTransform<String, String> copy = topics.copyKeys();
        return switch (form) {
            case PARALLEL -> withDefaults(topics).parallelism(4).on(input, copy);
            case BATCHES ->
                withDefaults(topics).onBatch(input, (records, outputs) -> {
                    for (var record : records) {
                        copy.transform(record, outputs);
                    }
                });
            case DATABASE ->
                withDefaults(topics)
                        .on(
                                input,
                                JdbcTransform.of(
                                        Databases.create(),
                                        (connection, record, outputs) -> copy.transform(record, outputs)));
            case RETRY_TOPIC ->
                withDefaults(topics)
                        .retryTopic(topic("retry", 1), Duration.ofSeconds(1))
                        .on(input, copy);
            case SHARE_GROUP -> settings(topics).on(input, copy);
        };
    }
}
