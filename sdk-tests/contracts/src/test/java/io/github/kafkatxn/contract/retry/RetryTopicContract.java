package io.github.kafkatxn.contract.retry;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.contract.support.Databases;
import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.contract.support.ProcessorFixture;
import io.github.kafkatxn.deadletter.LetterFilter;
import io.github.kafkatxn.deadletter.internal.LetterHeaders;
import io.github.kafkatxn.deadletter.internal.Origin;
import io.github.kafkatxn.internal.config.Checks;
import io.github.kafkatxn.jdbc.Database;
import io.github.kafkatxn.jdbc.JdbcTransform;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.RecordTransform;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.WaitReason;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Failed records move through retry topics, and each input has its outputs or its dead letter exactly once. */
abstract class RetryTopicContract extends ProcessorFixture {
    @Test
    void aRecordPassesTheStepsAsTheOriginalAndComesBackAfterAReplay() {
        Topics topics = withCommittedStart(topics(1));
        List<String> steps = List.of(topic("retry", 2), topic("retry", 1));
        append(
                topics,
                List.of(new ProducerRecord<>(
                        topics.in(), 0, 1_000L, "key", "0:bad", List.of(new RecordHeader("own", new byte[1])))));
        feed(topics, 0, 3);
        List<String> attempts = new CopyOnWriteArrayList<>();
        AtomicBoolean repaired = new AtomicBoolean();
        ProcessorEvents events = new ProcessorEvents();
        Processor processor = start(withSteps(topics, steps).listener(events).on(topics.input(), (record, outputs) -> {
            if (record.value().equals("0:bad")) {
                attempts.add(List.of(
                                record.topic(),
                                record.offset(),
                                record.timestamp(),
                                record.headers().toArray().length)
                        .toString());
                Checks.require(repaired.get(), "broken");
            }
            topics.copy().transform(record, outputs);
        }));

        whileRunning(processor, () -> !events.deadLetters().isEmpty());
        assertThat(assertEachOnceInAnyOrder(topics)).hasSize(3);
        ConsumerRecord<String, String> letter =
                probe().committedRecords(topics.deadLetters()).get(0);
        assertThat(header(letter, "topic")).isEqualTo(topics.in());
        assertThat(letter.headers().lastHeader("kafkatxn.retry.due")).isNull();
        repaired.set(true);
        assertThat(processor.deadLetters().build().replay(LetterFilter.all()).count())
                .isOne();

        whileRunning(processor, () -> events.processed() == 4);
        assertThat(probe().committedValues(topics.out())).containsExactlyInAnyOrderElementsOf(topics.fed());
        assertThat(attempts)
                .hasSize(3 * 2 + 1)
                .containsOnly(List.of(topics.in(), 0, 1_000, 1).toString());
        assertThat(events.deadLetters()).hasSize(1);
        assertThat(events.outages()).isEmpty();
    }

    @Test
    void aRetryWaitsForItsDelayAndARejectedRecordSkipsTheSteps() {
        Topics topics = topics(1);
        String retry = topic("retry", 1);
        append(topics, 0, List.of("0:fails", "0:rejected"));

        ExactlyOnceProcessor processor = start(withDefaults(topics)
                .retryTopic(retry, Duration.ofHours(1))
                .on(topics.input(), (record, outputs) -> {
                    throw record.value().equals("0:fails")
                            ? new IllegalStateException("fails")
                            : new RejectedRecordException("no");
                }));

        whileRunning(
                processor,
                () -> processor.status().stream()
                        .anyMatch(status ->
                                status.waiting() != null && status.waiting().reason() == WaitReason.NOT_DUE));
        awaitLagZero(topics);
        assertThat(probe().committedValues(retry)).containsExactly("0:fails");
        assertThat(probe().committedValues(topics.deadLetters())).containsExactly("0:rejected");
    }

    /** The records are older than the first start, so the test also shows that {@code latest} does not apply. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void foreignRecordsBecomeDeadLettersAndStopNothing(boolean withDatabase) throws SQLException {
        Topics topics = topics(1);
        String retry = topic("retry", 1);
        append(
                topics,
                List.of(
                        new ProducerRecord<>(retry, "no headers"),
                        retryOf(retry, "other group", topics.in(), "other", 0),
                        retryOf(retry, "other topic", topics.out(), topics.group(), 0),
                        retryOf(retry, "0:due in the far future", topics.in(), topics.group(), Long.MAX_VALUE)));
        ProcessorBuilder<ExactlyOnceProcessor> builder =
                withSteps(topics, List.of(retry)).consumerProperty("auto.offset.reset", "latest");

        start(
                withDatabase
                        ? builder.on(
                                topics.input(),
                                JdbcTransform.of(
                                        Databases.create(),
                                        (connection, record, outputs) ->
                                                topics.copy().transform(record, outputs)))
                        : builder.onBatch(
                                topics.input(),
                                (records, outputs) -> outputs.send(
                                        topics.output(), null, records.get(0).value())));

        probe().awaitCommittedOffset(topics.group(), new TopicPartition(retry, 0), 4);
        assertThat(assertEachOnceInAnyOrder(topics)).containsExactly("0:due in the far future");
        assertThat(probe().committedRecords(topics.deadLetters()))
                .allSatisfy(letter -> assertThat(header(letter, "message")).contains(retry, "cannot be retried"))
                .extracting(letter -> header(letter, "topic"))
                .containsExactly(retry, retry, topics.out());
    }

    @ParameterizedTest
    @CsvSource({"cleanup.policy, compact", "retention.ms, 3600000"})
    void aRetryTopicThatWouldDeleteWaitingRecordsIsRefused(String name, String value) {
        Topics topics = topics(1);
        String retry = topic("retry", 1);
        probe().configure(ConfigResource.Type.TOPIC, retry, Map.of(name, value));

        StopReason reason = awaitStop(start(
                withDefaults(topics).retryTopic(retry, Duration.ofHours(1)).on(topics.input(), topics.copy())));

        assertThat(reason.kind()).isEqualTo(StopReason.Kind.CONFIGURATION);
        assertThat(reason.message()).contains(retry, name);
    }

    /** A retry never loses its headers to fit its topic. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRecordThatIsTooLargeForAStepGoesToTheNextPlace(boolean withDatabase) throws SQLException {
        Topics topics = topics(1);
        List<String> steps = List.of(topic("retry", 1), topic("retry", 1), topic("retry", 1));
        for (String small : List.of(steps.get(0), steps.get(2))) {
            probe().configure(ConfigResource.Type.TOPIC, small, Map.of("max.message.bytes", "200"));
        }
        feedUniqueKeys(topics, 0, 2);
        AtomicInteger attempts = new AtomicInteger();
        RecordTransform<String, String> transform = (record, outputs) -> {
            if (record.offset() == 0) {
                throw new IllegalStateException("attempt " + attempts.incrementAndGet());
            }
            topics.copy().transform(record, outputs);
        };
        ProcessorEvents events = new ProcessorEvents();
        var builder = withSteps(topics, steps).listener(events);

        Processor processor = start(
                withDatabase
                        ? builder.on(
                                topics.input(),
                                JdbcTransform.of(
                                        Databases.create(),
                                        (connection, record, outputs) -> transform.transform(record, outputs)))
                        : builder.on(topics.input(), transform));

        whileRunning(processor, () -> events.deadLetters().size() + events.processed() == 2);
        assertEachOnce(topics);
        assertThat(steps)
                .extracting(step -> probe().committedValues(step).size())
                .containsExactly(0, 1, 0);
        assertThat(header(probe().committedRecords(topics.deadLetters()).get(0), "message"))
                .isEqualTo("attempt 4");
    }

    @Test
    void allTransformsOfARetryTopicMustUseTheSameDatabase() throws SQLException {
        Topics topics = topics(1);
        Database database = Databases.create();
        JdbcTransform.Handler<String, String> nothing = (connection, record, outputs) -> {};
        Supplier<ProcessorBuilder<ExactlyOnceProcessor>> builder =
                () -> withSteps(topics, List.of("retry")).on(topics.input(), JdbcTransform.of(database, nothing));

        create(builder.get().on(strings("same"), JdbcTransform.of(database, nothing)));
        assertThatThrownBy(() -> create(builder.get()
                        .on(strings("other"), JdbcTransform.of(database.withTablePrefix("other_"), nothing))))
                .hasMessageContaining("would mix databases");
        assertThatThrownBy(() -> create(builder.get().on(strings("none"), topics.copy())))
                .hasMessageContaining("would mix databases");
    }

    ProcessorBuilder<ExactlyOnceProcessor> withSteps(Topics topics, List<String> steps) {
        ProcessorBuilder<ExactlyOnceProcessor> builder =
                withLongTimeouts(withDefaults(topics)).maxAttempts(2);
        steps.forEach(step -> builder.retryTopic(step, Duration.ofMillis(50)));
        return builder;
    }

    private static ProducerRecord<String, String> retryOf(
            String retry, String value, String topic, String group, long due) {
        return new ProducerRecord<>(
                retry, 0, "key", value, LetterHeaders.forRetry(List.of(), new Origin(topic, 0, 0, 0, group), due));
    }
}
