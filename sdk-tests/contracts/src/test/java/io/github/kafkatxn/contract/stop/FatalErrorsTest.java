package io.github.kafkatxn.contract.stop;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.contract.support.ClusterProbe;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProcessorFixture;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Guarantee;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.ProcessorListener;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.StopReason.Kind;
import io.github.kafkatxn.processor.Topic;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.apache.kafka.clients.consumer.RangeAssignor;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.metrics.KafkaMetric;
import org.apache.kafka.common.metrics.MetricsReporter;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * If an Error ends a thread of a processor, the whole processor stops, and its StopReason contains the Error. The same
 * is true for a lane that cannot start.
 */
@OnCluster(REFERENCE)
class FatalErrorsTest extends ProcessorFixture {
    /** The place that throws an Error. */
    enum Place {
        TRANSFORM,
        SERDE,
        CONSUMER,
        PRODUCER,
        THREAD_FACTORY,
        OUTAGE_PREDICATE
    }

    @ParameterizedTest
    @EnumSource
    void anErrorInAClassInitialiserIsTheReasonOfTheStop(Place place) {
        Topics topics = topics(1);
        feedUniqueKeys(topics, 0, 10);

        Processor processor = start(builder(topics, place));
        StopReason reason = awaitStop(processor);

        boolean inPluginOfClient = place == Place.CONSUMER || place == Place.PRODUCER;
        assertThat(reason.kind()).isEqualTo(inPluginOfClient ? Kind.CONFIGURATION : Kind.UNEXPECTED);
        assertThat(reason.cause())
                .hasValueSatisfying(cause -> assertThat(rootOf(cause)).hasMessageContaining("cannot be initialised"));
        assertThat(processor.stopReason()).hasValue(reason);
        assertThat(probe().committedOffset(topics.group(), topics.partition(0)).orElse(0))
                .isZero();
        eventually("the end of the clients")
                .untilAsserted(() -> assertThat(Thread.getAllStackTraces().keySet())
                        .noneMatch(thread -> thread.getName().contains("producer-" + topics.group())));
    }

    @Test
    void theReasonNamesTheRecordWhoseTransformHasThrownAnError() {
        Topics topics = topics(1);
        feedUniqueKeys(topics, 0, 10);

        StopReason reason = awaitStop(start(withDefaults(topics).on(topics.input(), (record, outputs) -> {
            if (record.offset() == 7) {
                throw new StackOverflowError();
            }
        })));

        assertThat(reason.message()).contains(topics.in() + "-0 offset 7", "StackOverflowError");
    }

    @Test
    void aLinkageErrorOfAnotherThreadStopsTheProcessor() {
        Topics topics = topics(1);
        feedUniqueKeys(topics, 0, 1);

        StopReason reason = awaitStop(start(withoutDeadLetters(topics, Protocol.CONSUMER)
                .on(
                        topics.input(),
                        (record, outputs) -> CompletableFuture.failedFuture(new NoClassDefFoundError("Bank"))
                                .join())));

        assertThat(reason.kind()).isEqualTo(Kind.UNEXPECTED);
        assertThat(reason.message()).contains(topics.in() + "-0 offset 0", "NoClassDefFoundError");
    }

    /** A consumer throws the same exception if the library for a compressed record batch cannot be loaded. */
    @Test
    void aLinkageErrorInsideAConsumerStopsTheProcessor() {
        Topics topics = topics(1);
        feedUniqueKeys(topics, 0, 1);

        StopReason reason = awaitStop(start(copy(topics)
                .consumerProperty("group.protocol", "classic")
                .consumerProperty("partition.assignment.strategy", AssignorWithoutLibrary.class.getName())));

        assertThat(reason.kind()).isEqualTo(Kind.CONFIGURATION);
        assertThat(reason.message()).contains("no libzstd", "java.io.tmpdir");
    }

    /** A broker returns this error after it has converted the group back to the classic protocol. */
    @Test
    @Tag("exhaustive")
    void oneErrorAboutTheTypeOfTheGroupDoesNotStopTheProcessor() {
        Topics topics = topics(1);
        feedUniqueKeys(topics, 0, 1);
        FaultRule converted = cluster()
                .faults()
                .on(ApiKey.CONSUMER_GROUP_HEARTBEAT)
                .group(topics.group())
                .once()
                .changeAnswer(
                        ConsumerGroupHeartbeatResponseData.class,
                        answer -> answer.setErrorCode(Errors.GROUP_ID_NOT_FOUND.code())
                                .setErrorMessage("Group " + topics.group() + " is not a consumer group."));

        start(settings(topics, Protocol.CONSUMER).on(topics.input(), topics.copy()));

        assertCopied(topics);
        assertThat(converted.hits()).isOne();
    }

    /** Fails inside of poll. */
    public static final class AssignorWithoutLibrary extends RangeAssignor {
        @Override
        public ByteBuffer subscriptionUserData(Set<String> topics) {
            throw new KafkaException(new UnsatisfiedLinkError("no libzstd"));
        }
    }

    @Test
    void aProcessorWithAVeryLongShutdownTimeoutLeavesItsGroup() {
        Topics topics = topics(1);
        feed(topics, 0, 1);
        Processor processor = start(copy(topics).shutdownTimeout(Duration.ofDays(365)));
        awaitLagZero(topics);

        processor.close();

        assertThat(ClusterProbe.get(probe().admin()
                        .describeConsumerGroups(List.of(topics.group()))
                        .all()))
                .allSatisfy((id, group) -> assertThat(group.members()).isEmpty());
    }

    @Test
    void anErrorDuringARequestedStopIsLogged() throws InterruptedException {
        Topics topics = topics(1);
        feed(topics, 0, 1);
        CountDownLatch transforming = new CountDownLatch(1);
        CountDownLatch stopping = new CountDownLatch(1);
        try (CapturedLog log = new CapturedLog()) {
            Processor processor = start(withDefaults(topics).on(topics.input(), (record, outputs) -> {
                transforming.countDown();
                stopping.await();
                throw new AssertionError("too late");
            }));
            transforming.await();
            processor.stop();
            stopping.countDown();
            processor.close();

            assertThat(log.lines("while the processor was stopping"))
                    .singleElement()
                    .asString()
                    .contains("too late");
        }
    }

    @Test
    void theStopReasonIsAvailableWithAnEndlessTimeoutAndOnAnInterruptedThread() throws InterruptedException {
        Processor processor = start(copy(topics(1)));
        processor.stop();

        assertThat(processor.awaitStop(ChronoUnit.FOREVER.getDuration())).isPresent();
        Thread.currentThread().interrupt();
        Optional<StopReason> reason = processor.stopReason();
        assertThat(Thread.interrupted()).isTrue();
        assertThat(reason).isPresent();
    }

    @Test
    void aConsumerThatCannotBeCreatedIsExplained() {
        Topics topics = topics(1);

        StopReason reason =
                awaitStop(start(copy(topics).consumerProperty("partition.assignment.strategy", "java.lang.String")));

        assertThat(reason.message()).contains("java.lang.String", "ConsumerPartitionAssignor");
    }

    @Test
    void aMissingTruststoreIsNamedByThePreflightCheckAndByTheStop() {
        ProcessorBuilder<ExactlyOnceProcessor> builder = copy(topics(1))
                .clientProperty("security.protocol", "SSL")
                .clientProperty("ssl.truststore.location", "missing.jks");

        try (Processor checked = builder.build()) {
            assertThat(checked.preflight(Duration.ofSeconds(60), List.of()))
                    .singleElement()
                    .asString()
                    .contains("missing.jks");
        }
        StopReason reason = awaitStop(start(builder));

        assertThat(reason.kind()).isEqualTo(Kind.CONFIGURATION);
        assertThat(reason.message()).contains("missing.jks");
    }

    private ProcessorBuilder<ExactlyOnceProcessor> copy(Topics topics) {
        return withLongTimeouts(withDefaults(topics)).on(topics.input(), topics.copy());
    }

    private ProcessorBuilder<ExactlyOnceProcessor> builder(Topics topics, Place place) {
        Topic<String, String> in = place == Place.SERDE
                ? Topic.of(topics.in(), Serdes::String, () -> {
                    BrokenSerde.use();
                    return Serdes.String();
                })
                : topics.input();
        ProcessorBuilder<ExactlyOnceProcessor> builder = withDefaults(topics).on(in, (record, outputs) -> {
            if (place == Place.TRANSFORM) {
                BrokenTransform.use();
            }
            if (place == Place.OUTAGE_PREDICATE) {
                throw new IllegalStateException("fails");
            }
            outputs.send(topics.output(), record.key(), record.value());
        });
        return switch (place) {
            case TRANSFORM, SERDE -> builder;
            case CONSUMER -> builder.consumerProperty("metric.reporters", BrokenReporter.class.getName());
            case PRODUCER -> builder.producerProperty("metric.reporters", BrokenProducerReporter.class.getName());
            case THREAD_FACTORY ->
                builder.threadFactory(task -> {
                    throw new IllegalStateException("a thread cannot be initialised");
                });
            case OUTAGE_PREDICATE ->
                builder.outage(exception -> {
                    BrokenPredicate.use();
                    return false;
                });
        };
    }

    private static Throwable rootOf(Throwable thrown) {
        Throwable root = thrown;
        while (root.getCause() != null) {
            root = root.getCause();
        }
        return root;
    }

    private static void fail() {
        throw new IllegalStateException("the class cannot be initialised");
    }

    private static final class BrokenTransform {
        static {
            fail();
        }

        static void use() {}
    }

    private static final class BrokenSerde {
        static {
            fail();
        }

        static void use() {}
    }

    private static final class BrokenPredicate {
        static {
            fail();
        }

        static void use() {}
    }

    /** For the consumers. */
    public static final class BrokenReporter extends Reporter {
        static {
            fail();
        }
    }

    /** For the producers. */
    public static final class BrokenProducerReporter extends Reporter {
        static {
            fail();
        }
    }

    abstract static class Reporter implements MetricsReporter {
        @Override
        public void init(List<KafkaMetric> metrics) {}

        @Override
        public void metricChange(KafkaMetric metric) {}

        @Override
        public void metricRemoval(KafkaMetric metric) {}

        @Override
        public void close() {}

        @Override
        public void configure(Map<String, ?> configs) {}
    }

    /** Otherwise the JVM would end with the status 0 while the processor works. */
    @Test
    void aLaneThatADaemonThreadHasStartedKeepsTheJvmAlive() {
        Topics topics = topics(1);
        CompletableFuture<Thread> lane = new CompletableFuture<>();
        ProcessorListener listener = new ProcessorListener() {
            @Override
            public void onStarted(int number, Guarantee guarantee) {
                lane.complete(Thread.currentThread());
            }
        };
        Thread starting =
                new Thread(() -> start(withDefaults(topics).listener(listener).on(topics.input(), topics.copy())));
        starting.setDaemon(true);

        starting.start();

        assertThat(lane.join().isDaemon()).isFalse();
    }
}
