package io.github.kafkatxn.contract.retry;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.contract.support.ShareFixture;
import io.github.kafkatxn.deadletter.LetterFilter;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.RecordTransform;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.processor.ShareProcessor;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.TransformOrder;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A replay is the original record, and it is due at once. */
abstract class ReplayTopicContract extends ShareFixture {
    private final AtomicBoolean repaired = new AtomicBoolean();
    private final List<String> attempts = new CopyOnWriteArrayList<>();
    private ProcessorEvents events;

    @BeforeEach
    void reset() {
        repaired.set(false);
        attempts.clear();
        events = new ProcessorEvents();
    }

    @Test
    void aReplayPassesAWaitingRetryAndEntersTheFirstStepIfItFails() {
        Topics topics = topics(1);
        String retry = topic("retry", 1);
        append(topics, 0, List.of("0:waits", "0:letter", "0:fails again"));
        Processor processor = start(withDefaults(topics)
                .maxAttempts(1)
                .retryTopic(retry, Duration.ofHours(1))
                .replayTopic(topic("replays", 1))
                .listener(events)
                .on(topics.input(), (record, outputs) -> {
                    if (!repaired.get() && record.offset() > 0) {
                        throw new RejectedRecordException("bug");
                    } else if (record.offset() != 1) {
                        throw new IllegalStateException("not yet");
                    }
                    topics.copy().transform(record, outputs);
                }));
        whileRunning(processor, () -> events.deadLetters().size() == 2);
        repaired.set(true);

        processor.deadLetters().build().replay(LetterFilter.all());

        whileRunning(processor, () -> probe().committedValues(retry).size() == 2);
        assertThat(probe().committedValues(retry)).containsExactly("0:waits", "0:fails again");
        assertThat(probe().committedValues(topics.out())).containsExactly("0:letter");
    }

    @Test
    void replaysThatStillFailDoNotHoldTheRepairedOneBehindThem() {
        Topics topics = topics(1);
        append(topics, 0, List.of("0:bad", "0:bad", "0:bad", "0:bad", "0:bad", "0:bad", "0:bad", "0:repaired"));
        Processor processor = start(withDefaults(topics)
                .maxAttempts(1)
                .maxDeadLettersInARow(1)
                .parallelism(1, TransformOrder.PARTITION)
                .replayTopic(topic("replays", 1))
                .listener(events)
                .on(topics.input(), (record, outputs) -> {
                    if (repaired.get() && record.value().equals("0:bad")) {
                        throw new IllegalStateException("no such article");
                    }
                    untilRepaired(topics).transform(record, outputs);
                }));
        whileRunning(processor, () -> events.deadLetters().size() == 8);
        repaired.set(true);

        try (CapturedLog log = new CapturedLog()) {
            processor.deadLetters().build().replay(LetterFilter.all());

            whileRunning(processor, () -> !probe().committedValues(topics.out()).isEmpty());
            assertThat(log.lines("replays of the topic " + topics.in() + " in a row have failed again"))
                    .hasSize(1);
        }
        assertThat(probe().committedValues(topics.out())).containsExactly("0:repaired");
    }

    /** The replay is older than the first start with the replay topic, so {@code latest} must not apply. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theTransformReceivesTheOriginalRecord(boolean shareGroup) {
        Topics topics = shareGroup ? shareTopics(1) : topics(1);
        // Within the retention, or a broker could delete the record before the first poll.
        long timestamp = System.currentTimeMillis() - 60_000;
        append(
                topics,
                List.of(new ProducerRecord<>(
                        topics.in(),
                        0,
                        timestamp,
                        "key",
                        "0:bad",
                        List.of(new RecordHeader("own", "1".getBytes(UTF_8))))));
        ProcessorBuilder<?> builder = shareGroup ? settings(topics) : withDefaults(topics);
        Processor first = start(builder.listener(events).on(topics.input(), untilRepaired(topics)));
        whileRunning(first, () -> events.deadLetters().size() == 1);
        first.close();
        repaired.set(true);
        if (!shareGroup) {
            builder.consumerProperty("auto.offset.reset", "latest");
        }
        Processor second = create(builder.replayTopic(topic("replays", 2)));

        second.deadLetters().build().replay(LetterFilter.all());
        second.start();

        whileRunning(second, () -> events.processed() == 1);
        assertThat(probe().committedValues(topics.out())).containsExactly("0:bad");
        assertThat(attempts).hasSize(2).containsOnly(topics.in() + "-0 offset 0 at " + timestamp + " [own=1]");
    }

    @ParameterizedTest
    @CsvSource({
        "share.auto.offset.reset, latest",
        "share.auto.offset.reset, by_duration:PT1H",
        "share.isolation.level, read_uncommitted"
    })
    void aShareGroupThatCouldLoseOrRepeatReplaysIsRefusedUntilItIsConfigured(String name, String value) {
        Topics topics = shareTopics(1);
        configure(topics, Map.of(name, value));
        String replays = topic("replays", 1);
        var builder = settings(topics).replayTopic(replays).on(topics.input(), topics.copy());

        ShareProcessor refused = start(builder);

        StopReason reason = awaitStop(refused);
        assertThat(reason.kind()).isEqualTo(StopReason.Kind.CONFIGURATION);
        assertThat(reason.message()).contains(name + "=" + value, replays);
        ShareProcessor processor = create(builder);
        assertThat(processor.preflight(Duration.ofSeconds(60), List.of()))
                .anySatisfy(problem -> assertThat(problem.message()).contains(name, replays));
        processor.configureGroup(Duration.ofSeconds(60));
        assertThat(processor.preflight(Duration.ofSeconds(60), List.of()))
                .noneSatisfy(problem -> assertThat(problem.message()).contains(name));
    }

    @Test
    void theLetterOfAnotherGroupKeepsItsHeadersThroughARetryADeadLetterAndAReplay() {
        Topics shop = topics(1);
        Topics tickets = new Topics(unique("tickets"), shop.deadLetters(), topic("out", 1), topic("dead", 1), 1);
        feed(shop, 0, 1);
        start(withDefaults(shop).on(shop.input(), (record, outputs) -> {
            throw new RejectedRecordException("no such customer");
        }));
        Processor processor = start(withDefaults(tickets)
                .maxAttempts(1)
                .retryTopic(topic("retry", 1), Duration.ZERO)
                .replayTopic(topic("replays", 1))
                .listener(events)
                .on(tickets.input(), (record, outputs) -> {
                    attempts.add(describe(record));
                    if (!repaired.get()) {
                        throw new IllegalStateException("not yet");
                    }
                }));
        whileRunning(processor, () -> events.deadLetters().size() == 1);
        repaired.set(true);

        processor.deadLetters().build().replay(LetterFilter.all());

        whileRunning(processor, () -> events.processed() == 1);
        assertThat(attempts)
                .hasSize(3)
                .containsOnly(
                        describe(probe().committedRecords(shop.deadLetters()).get(0)));
        assertThat(attempts.get(2)).contains("message=no such customer");
    }

    private RecordTransform<String, String> untilRepaired(Topics topics) {
        return (record, outputs) -> {
            attempts.add(describe(record));
            if (!repaired.get()) {
                throw new RejectedRecordException("bug");
            }
            topics.copy().transform(record, outputs);
        };
    }

    private static String describe(ConsumerRecord<?, ?> record) {
        return record.topic() + "-" + record.partition() + " offset " + record.offset() + " at " + record.timestamp()
                + " "
                + Stream.of(record.headers().toArray())
                        .map(header -> header.key() + "=" + new String(header.value(), UTF_8))
                        .toList();
    }
}
