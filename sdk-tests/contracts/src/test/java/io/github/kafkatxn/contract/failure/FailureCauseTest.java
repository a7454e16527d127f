package io.github.kafkatxn.contract.failure;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProcessorFixture;
import io.github.kafkatxn.processor.OutageException;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorListener;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.result.TxnError;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.Serializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** A processor reports the real cause of a failure, even if the transform hides it or a commit is in doubt. */
@Tag("exhaustive")
@OnCluster(REFERENCE)
class FailureCauseTest extends ProcessorFixture {
    static Stream<Arguments> brokenSerializers() {
        return Stream.of(
                broken("no registry URL", () -> {
                    throw new IllegalStateException("no registry URL");
                }),
                broken("no schema file", () -> throwUndeclared(new IOException("no schema file"))),
                broken("has returned null", () -> null),
                broken("wrong password", () -> throwing(new AuthenticationException("wrong password"))),
                broken(
                        "avro/Schema",
                        () -> throwing(new SerializationException(new NoClassDefFoundError("avro/Schema")))));
    }

    @ParameterizedTest
    @MethodSource("brokenSerializers")
    void aBrokenSerdeStopsTheProcessorEvenIfTheTransformHidesTheCause(
            String problem, Supplier<Serializer<String>> serializer) {
        Processor processor = copy(topics(1), serializer, failure -> new IllegalStateException("cannot send"));

        assertThat(awaitStop(processor)).asString().contains(problem);
    }

    @Test
    void theTransformCanDeclareAFailureOfTheSerdeAsAnOutage() {
        Topics topics = topics(1);
        AtomicInteger calls = new AtomicInteger();
        Serializer<String> serializer = (topic, value) -> {
            if (calls.incrementAndGet() <= 2) {
                throw new AuthenticationException("the token has expired");
            }
            return new StringSerializer().serialize(topic, value);
        };

        copy(topics, () -> serializer, failure -> new OutageException("the token is being renewed", failure));

        eventually("the output")
                .until(() -> probe().committedValues(topics.out()).size() == 1);
    }

    /** Otherwise the later records would use up their attempts during the outage, too. */
    @Test
    void otherFailuresDuringAnOutageDoNotReleaseThePartition() {
        Topics topics = topics(1);
        append(
                topics,
                List.of(
                        new ProducerRecord<>(topics.in(), "first", "1"),
                        new ProducerRecord<>(topics.in(), "second", "2")));
        List<String> calls = new CopyOnWriteArrayList<>();

        start(withDefaults(topics).maxAttempts(3).on(topics.input(), (record, outputs) -> {
            calls.add(record.key());
            if (calls.size() == 1) {
                throw new OutageException("HTTP 503");
            } else if (calls.size() <= 3) {
                throw new IllegalStateException("HTTP 500");
            }
        }));

        awaitLagZero(topics);
        assertThat(calls).startsWith("first", "first", "first", "first", "second");
    }

    /** A service that is down often returns different errors, and only some of them are known as outages. */
    @Test
    void otherFailuresDuringAnOutageDoNotRestartGiveUpAfter() {
        Topics topics = topics(1);
        feed(topics, 0, 1);
        AtomicInteger calls = new AtomicInteger();

        Processor processor = start(withDefaults(topics)
                .maxAttempts(20)
                .giveUpAfter(Duration.ofSeconds(5))
                .on(topics.input(), (record, outputs) -> {
                    throw calls.incrementAndGet() % 2 == 0
                            ? new IllegalStateException("HTTP 500")
                            : new OutageException("HTTP 503");
                }));

        eventually("the stop").until(() -> {
            assertThat(probe().committedValues(topics.deadLetters())).isEmpty();
            return processor.stopReason().isPresent();
        });
        assertThat(processor.stopReason()).asString().contains("HTTP 503");
    }

    @Test
    void anOutagePredicateThatThrowsDoesNotHideTheNextOne() {
        Topics topics = topics(1);
        feed(topics, 0, 1);
        AtomicInteger calls = new AtomicInteger();

        start(withDefaults(topics)
                .maxAttempts(1)
                .outage(exception ->
                        Objects.requireNonNull(exception.getMessage()).contains("throttled"))
                .outage(IllegalStateException.class::isInstance)
                .on(topics.input(), (record, outputs) -> {
                    if (calls.incrementAndGet() == 1) {
                        throw new IllegalStateException();
                    }
                }));

        awaitLagZero(topics);
        assertThat(probe().committedValues(topics.deadLetters())).isEmpty();
    }

    @Test
    void aPausedProcessorStopsWaitingForAPartitionThatItHasLost() {
        Topics topics = topics(2);
        feed(topics, 0, 1);
        feed(topics, 1, 1);
        AtomicInteger waiting = new AtomicInteger();
        ProcessorListener listener = new ProcessorListener() {
            @Override
            public void onWaitingRecords(int lane, int records) {
                waiting.set(records);
            }
        };
        Processor paused = start(withDefaults(topics).listener(listener).on(topics.input(), (record, outputs) -> {
            throw new OutageException("the bank is unavailable");
        }));
        eventually("both records").until(() -> waiting.get() == 2);
        paused.pause();

        start(withDefaults(topics).on(topics.input(), topics.copy()));

        eventually("the other member")
                .until(() -> !probe().committedValues(topics.out()).isEmpty());
        eventually("fewer waiting records").until(() -> waiting.get() < 2);
    }

    @Test
    void theLogHasTheCauseOfAFailedBatch() {
        Topics topics = topics(1);
        feed(topics, 0, 5);
        try (CapturedLog log = new CapturedLog()) {
            start(withDefaults(topics).onBatch(topics.input(), (records, outputs) -> {
                if (records.size() > 1) {
                    throw new IllegalStateException("lookup failed", new IllegalStateException("duplicate key"));
                }
            }));

            awaitLagZero(topics);
            assertThat(log.lines("Caused by: java.lang.IllegalStateException: duplicate key"))
                    .isNotEmpty();
        }
    }

    @Test
    void aCommitWithoutPermissionGivesAdviceThatFitsAProcessor() {
        Topics topics = withCommittedStart(topics(1));
        feed(topics, 0, 1);
        FaultRule denied = cluster()
                .faults()
                .on(ApiKey.END_TXN)
                .everyTime()
                .answerWith(Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
        try {
            Processor processor = start(withDefaults(topics).on(topics.input(), topics.copy()));

            assertThat(awaitStop(processor))
                    .asString()
                    .contains("Next: change the permissions")
                    .endsWith("before trying again.")
                    .doesNotContain("may have been committed", "seek");
        } finally {
            denied.remove();
        }
    }

    @Test
    void aCommitStaysInDoubtIfTheLaneLosesItsPartitions() {
        Topics topics = withCommittedStart(topics(1));
        FaultRule lost = cluster().faults().on(ApiKey.END_TXN).everyTime().dropAfterHandling();
        try (CapturedLog log = new CapturedLog()) {
            start(withDefaults(topics)
                    .producerProperty("transaction.timeout.ms", 10_000)
                    .consumerProperty("group.protocol", "classic")
                    .consumerProperty("heartbeat.interval.ms", 200)
                    .on(topics.input(), topics.copy()));
            feed(topics, 0, 1);
            lost.awaitHit();

            cluster()
                    .faults()
                    .on(ApiKey.HEARTBEAT)
                    .answerWith(Errors.UNKNOWN_MEMBER_ID)
                    .awaitHit();

            eventually("the warning")
                    .until(() -> !log.lines("a transaction with").isEmpty());
            assertThat(log.lines("a transaction with").get(0)).contains("may have been committed; the next owners");
        } finally {
            lost.remove();
        }
    }

    @Test
    void aCommitStaysInDoubtIfTheProcessorStops() {
        Topics topics = withCommittedStart(topics(1));
        feed(topics, 0, 1);
        List<TxnError> errors = new CopyOnWriteArrayList<>();
        ProcessorListener listener = new ProcessorListener() {
            @Override
            public void onTransactionRetry(int lane, TxnError error, int records) {
                errors.add(error);
            }
        };
        FaultRule lost = cluster().faults().on(ApiKey.END_TXN).everyTime().dropAfterHandling();
        try {
            Processor processor = start(withDefaults(topics).listener(listener).on(topics.input(), topics.copy()));
            lost.awaitHit();

            processor.close();

            eventually("the event").until(() -> !errors.isEmpty());
            assertThat(errors).first().matches(TxnError::inDoubt);
        } finally {
            lost.remove();
        }
    }

    @Test
    void aLaneThatFailsDoesNotAnnounceAnotherAttempt() {
        Topics topics = topics(1);
        FaultRule init =
                cluster().faults().on(ApiKey.INIT_PRODUCER_ID).everyTime().holdAnswer();
        try (CapturedLog log = new CapturedLog()) {
            Processor processor = start(withDefaults(topics)
                    .threadFactory(task -> {
                        init.awaitHit();
                        return null;
                    })
                    .on(topics.input(), topics.copy()));

            assertThat(awaitStop(processor)).asString().contains("threadFactory has returned no thread");
            assertThat(log.lines("trying again. Reason")).noneMatch(line -> line.contains("closed"));
        } finally {
            init.remove();
        }
    }

    @Test
    void aSlowBatchIsNotBlamedOnItsLastRecord() {
        Topics topics = topics(1);
        feed(topics, 0, 5);
        Semaphore uninterruptible = new Semaphore(0);
        try {
            Processor processor = start(withDefaults(topics)
                    .transformTimeout(Duration.ofMillis(100))
                    .shutdownTimeout(Duration.ofSeconds(1))
                    .onBatch(topics.input(), (records, outputs) -> uninterruptible.acquireUninterruptibly()));

            assertThat(awaitStop(processor)).asString().contains("the batch that ends at", "use on(...) instead");
        } finally {
            uninterruptible.release();
        }
    }

    /** Starts a processor that copies one record, and replaces each exception of {@code send}. */
    private Processor copy(
            Topics topics, Supplier<Serializer<String>> serializer, UnaryOperator<RuntimeException> replace) {
        Topic<String, String> output = Topic.of(topics.out(), Serdes::String, () -> new Serde<String>() {
            @Override
            public Serializer<String> serializer() {
                return serializer.get();
            }

            @Override
            public Deserializer<String> deserializer() {
                return new StringDeserializer();
            }
        });
        feed(topics, 0, 1);
        return start(withDefaults(topics).on(topics.input(), (record, outputs) -> {
            try {
                outputs.send(output, record.key(), record.value());
            } catch (RuntimeException e) {
                throw replace.apply(e);
            }
        }));
    }

    @SuppressWarnings("unchecked")
    private static <E extends Exception> Serializer<String> throwUndeclared(Exception exception) throws E {
        throw (E) exception;
    }

    private static Arguments broken(String problem, Supplier<Serializer<String>> serializer) {
        return Arguments.of(problem, serializer);
    }

    private static Serializer<String> throwing(RuntimeException exception) {
        return (topic, value) -> {
            throw exception;
        };
    }
}
