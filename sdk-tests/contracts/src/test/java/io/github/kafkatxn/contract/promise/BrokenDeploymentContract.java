package io.github.kafkatxn.contract.promise;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.EnumSource.Mode.EXCLUDE;

import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.processor.Topic;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A new version fails for each record of a backlog. The loop for lists has no letters, and stops instead. */
abstract class BrokenDeploymentContract extends PromiseFixture {

    private volatile boolean broken;

    @BeforeEach
    void deploy() {

        broken = true;
    }

    @ParameterizedTest
    @EnumSource(
            mode = EXCLUDE,
            names = {"LIST_LOOP", "POLL"})
    void aWrongSerdeCostsOnlyTheLimitOfLetters(ApplicationKind kind) {
        Topics topics = topics(3);
        feedAll(topics, 100);

        assertLimited(topics, withDefaults(kind, topics).on(withWrongSerde(topics), topics.copy()));
    }

    @ParameterizedTest
    @EnumSource(
            mode = EXCLUDE,
            names = {"LIST_LOOP", "POLL"})
    @Tag("client-side")
    void aTransformThatAlwaysThrowsCostsOnlyTheLimitOfLetters(ApplicationKind kind) {
        Topics topics = topics(3);
        feedAll(topics, 100);

        assertLimited(topics, withDefaults(kind, topics).maxAttempts(2).on(topics.input(), (record, outputs) -> {
            topics.copy().transform(record, outputs);
            if (broken) {
                throw new IllegalStateException("a bug");
            }
        }));
    }

    @ParameterizedTest
    @EnumSource(
            mode = EXCLUDE,
            names = {"LIST_LOOP", "POLL"})
    @Tag("exhaustive")
    void outputsThatTheirTopicRefusesCostOnlyTheLimitOfLetters(ApplicationKind kind) {
        Topics topics = topics(3);
        feedAll(topics, 100);
        probe().configure(
                        ConfigResource.Type.TOPIC, topics.out(), Map.of("message.timestamp.before.max.ms", "3600000"));

        assertLimited(topics, withDefaults(kind, topics).on(topics.input(), (record, outputs) -> {
            outputs.send(
                    topics.output(),
                    new ProducerRecord<>(
                            topics.out(), null, broken ? Long.valueOf(1) : null, record.key(), record.value()));
        }));
    }

    @ParameterizedTest
    @EnumSource(
            mode = EXCLUDE,
            names = {"LIST_LOOP", "POLL"})
    void withoutALimitAFloodOfLettersDoesNotFillTheLog(ApplicationKind kind) {
        Topics topics = topics(1);
        feedAll(topics, 300);

        try (CapturedLog log = new CapturedLog()) {
            start(withLongTimeouts(withDefaults(kind, topics)).on(withWrongSerde(topics), topics.copy()));
            assertExactlyOnce(topics);

            assertThat(log.lines("it becomes a dead letter in " + topics.deadLetters()))
                    .hasSize(50);
            assertThat(log.lines(topics.in() + " in a row"))
                    .singleElement()
                    .asString()
                    .contains("maxDeadLettersInARow");
        }
    }

    @ParameterizedTest
    @EnumSource(
            mode = EXCLUDE,
            names = {"LIST_LOOP", "POLL"})
    @Tag("client-side")
    void tombstonesDoNotHideAWrongSerde(ApplicationKind kind) {
        Topics topics = topics(3);
        feedWithTombstones(topics, 40);

        assertLimited(topics, withDefaults(kind, topics).on(withWrongSerde(topics), topics.copyKeys()));
    }

    @ParameterizedTest
    @EnumSource(
            mode = EXCLUDE,
            names = {"LIST_LOOP", "POLL"})
    @Tag("client-side")
    void aTombstoneShowsThatTheSerdeOfTheKeysWorks(ApplicationKind kind) {
        Topics topics = topics(1);
        feedWithTombstones(topics, 20);
        Deserializer<String> evenKeys = (topic, bytes) -> {
            if (bytes[bytes.length - 1] % 2 == 1) {
                throw new SerializationException("a bad key");
            }
            return new String(bytes, StandardCharsets.UTF_8);
        };
        var input = Topic.of(topics.in(), () -> Serdes.serdeFrom(new StringSerializer(), evenKeys), Serdes::String);

        start(withLongTimeouts(withDefaults(kind, topics))
                .maxDeadLettersInARow(2)
                .on(input, topics.copyKeys()));

        assertExactlyOnce(topics);
        assertThat(probe().committedValues(topics.deadLetters())).hasSize(10);
    }

    private void assertLimited(Topics topics, Setup setup) {
        ProcessorEvents events = new ProcessorEvents();
        Application application = start(withLongTimeouts(setup).listener(events).maxDeadLettersInARow(5));
        whileRunning(
                application,
                () -> events.suspendedRecords() >= 3 || events.deadLetters().size() > 5);

        broken = false;

        awaitLagZero(topics);
        assertEachOnceInAnyOrder(topics);
        assertThat(probe().committedValues(topics.deadLetters())).hasSize(5);
    }

    private Topic<String, String> withWrongSerde(Topics topics) {
        Deserializer<String> values = (topic, bytes) -> {
            if (broken) {
                throw new SerializationException("unknown magic byte");
            }
            return new String(bytes, StandardCharsets.UTF_8);
        };
        return Topic.of(topics.in(), Serdes::String, () -> Serdes.serdeFrom(new StringSerializer(), values));
    }
}
