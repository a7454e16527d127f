package io.github.kafkatxn.contract.promise;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.processor.Outputs;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.Topic;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.Serializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The code of the application fails, or makes a common mistake. No record is lost, and the other records continue. */
abstract class FailingCodeContract extends PromiseFixture {

    /** The code restores the interrupt flag and returns, without its output. */
    @ParameterizedTest
    @EnumSource
    void codeThatReturnsAfterAnInterruptLosesNoRecord(ApplicationKind kind) {
        Topics topics = topics(3);
        feedAll(topics, 100);
        CountDownLatch waiting = new CountDownLatch(1);
        // A processor also commits and leaves its group in this time. The others only wait for the interrupt.
        Duration shutdown = Duration.ofMillis(kind == ApplicationKind.PROCESSOR ? 2_000 : 100);
        Application interrupted = start(withDefaults(kind, topics)
                .instance("a")
                .shutdownTimeout(shutdown)
                .on(topics.input(), (record, outputs) -> {
                    try {
                        topics.copyHeldAt("1:0020", waiting, new CountDownLatch(1))
                                .transform(record, outputs);
                    } catch (InterruptedException e) {
                        Thread.currentThread().interrupt();
                    }
                }));
        await(waiting);

        interrupted.close();

        start(copy(kind, topics).instance("a"));
        assertCopied(topics);
    }

    @ParameterizedTest
    @ExceptPoll
    void anOutputAfterTheCommitStopsTheApplication(ApplicationKind kind) {
        Topics topics = topics(2);
        List<Outputs> kept = new CopyOnWriteArrayList<>();
        Application application =
                startWorking(topics, withDefaults(kind, topics).on(topics.input(), (record, outputs) -> {
                    topics.copy().transform(record, outputs);
                    kept.add(outputs);
                }));

        assertThatThrownBy(() -> kept.get(0).send(topics.output(), "key", "late"))
                .isInstanceOf(IllegalStateException.class);

        assertThat(awaitStop(application, StopReason.Kind.UNEXPECTED)).contains("committed without their outputs");
        assertEachOnce(topics);
    }

    /** Each second partition has a bad record, so a fetch from any broker has good records beside a bad one. */
    @ParameterizedTest
    @ExceptPoll
    void aRecordThatAlwaysThrowsDelaysOnlyItsPartition(ApplicationKind kind) {
        Topics topics = topics(12);
        AtomicBoolean broken = new AtomicBoolean(true);
        CountDownLatch thrown = new CountDownLatch(3);
        Application application = startWorking(
                topics,
                withDefaults(kind, topics)
                        .ifProcessor(builder -> builder.maxAttempts(Integer.MAX_VALUE))
                        .on(topics.input(), (record, outputs) -> {
                            topics.copy().transform(record, outputs);
                            if (record.partition() % 2 == 0 && record.offset() == 5 && broken.get()) {
                                thrown.countDown();
                                throw new IllegalArgumentException("a bad record");
                            }
                        }));
        feed(topics, 0, 1);
        await(thrown);

        feedAll(topics, 100);

        for (int bad = 0; bad < topics.partitions(); bad += 2) {
            probe().awaitCommittedOffset(topics.group(), topics.partition(bad + 1), 105);
            assertThat(probe().stableOffset(topics.group(), topics.partition(bad)))
                    .isEqualTo(5);
        }
        broken.set(false);
        assertContinues(application, topics);
    }

    @ParameterizedTest
    @ExceptPoll
    void anOutputThatIsTooLargeStopsAtItsInput(ApplicationKind kind) {
        Topics topics = topics(2);

        assertStopsAtTheInput(kind, topics, topics.output(), "x".repeat(2 << 20));
    }

    @ParameterizedTest
    @ExceptPoll
    void anOutputThatTheBrokerRefusesStopsAtItsInput(ApplicationKind kind) {
        Topics topics = topics(2);
        probe().configure(ConfigResource.Type.TOPIC, topics.out(), Map.of("max.message.bytes", "400000"));

        assertStopsAtTheInput(kind, topics, topics.output(), "x".repeat(500_000));
    }

    @ParameterizedTest
    @ExceptPoll
    void anOutputThatItsSerializerRefusesStopsAtItsInput(ApplicationKind kind) {
        Topics topics = topics(2);
        Serializer<String> refusing = (topic, value) -> {
            throw new SerializationException("the value does not match the schema");
        };
        Topic<String, String> output =
                Topic.of(topics.out(), Serdes::String, () -> Serdes.serdeFrom(refusing, new StringDeserializer()));

        assertStopsAtTheInput(kind, topics, output, "invalid");
    }

    /** One record has a good output and then the bad one. A corrected application continues at that record. */
    private void assertStopsAtTheInput(ApplicationKind kind, Topics topics, Topic<String, String> output, String bad) {
        feedAll(topics, 30);

        Application application = start(withLongTimeouts(withoutDeadLetters(kind, topics))
                .producerProperty("compression.type", "none")
                .on(topics.input(), (record, outputs) -> {
                    topics.copy().transform(record, outputs);
                    if (record.value().equals("1:0017")) {
                        outputs.send(output, record.key(), bad);
                    }
                }));

        assertThat(awaitStop(application, StopReason.Kind.POISON_RECORD))
                .containsAnyOf("offset 17 of " + topics.partition(1), topics.partition(1) + " offset 17 ");
        assertThat(probe().stableOffset(topics.group(), topics.partition(1))).isEqualTo(17);
        start(copy(kind, topics));
        assertExactlyOnce(topics);
    }
}
