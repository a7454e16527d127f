package io.github.kafkatxn.contract.promise;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.deadletter.DeadLetters;
import io.github.kafkatxn.deadletter.Letter;
import io.github.kafkatxn.deadletter.LetterFilter;
import io.github.kafkatxn.processor.OutageException;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.Topic;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.Serializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** {@code maxAttempts} means the same for a processor and for a {@code RecordLoop}. One record of five fails. */
abstract class AttemptsContract extends PromiseFixture {
    private static final String FAILING = "0:0002";

    private final AtomicInteger calls = new AtomicInteger();
    private Topics topics;

    @BeforeEach
    void feedFiveRecords() {
        calls.set(0);
        topics = topics(1);
        feedAll(topics, 5);
    }

    @ParameterizedTest
    @EnumSource(names = {"PROCESSOR", "RECORD_LOOP"})
    void theLastFailedAttemptMakesALetterThatCountsThem(ApplicationKind kind) {
        start(failing(withDefaults(kind, topics).maxAttempts(4), call -> failIf(true)));

        assertLetterAfter(4);
    }

    @ParameterizedTest
    @EnumSource(names = {"PROCESSOR", "RECORD_LOOP"})
    void outagesAreNoAttemptsAndTheLastAttemptCanSucceed(ApplicationKind kind) {
        start(failing(withDefaults(kind, topics).maxAttempts(3), call -> {
            if (call == 2 || call == 4) {
                throw new OutageException("503");
            }
            failIf(call < 5);
        }));

        assertCopied(topics);
        assertThat(calls).hasValue(5);
    }

    @ParameterizedTest
    @EnumSource(names = {"PROCESSOR", "RECORD_LOOP"})
    void aRejectionEndsTheAttempts(ApplicationKind kind) {
        start(failing(withDefaults(kind, topics).maxAttempts(9), call -> {
            failIf(call == 1);
            throw new RejectedRecordException("bad");
        }));

        assertLetterAfter(2);
    }

    @ParameterizedTest
    @EnumSource(names = {"PROCESSOR", "RECORD_LOOP"})
    void theFirstWrappedInterruptIsNoAttempt(ApplicationKind kind) {
        start(failing(withDefaults(kind, topics).maxAttempts(1), call -> {
            if (call == 1) {
                throw new CompletionException(new InterruptedException());
            }
        }));

        assertCopied(topics);
        assertThat(calls).hasValue(2);
    }

    @ParameterizedTest
    @EnumSource(names = {"PROCESSOR", "RECORD_LOOP"})
    void eachFurtherWrappedInterruptIsAnAttempt(ApplicationKind kind) {
        start(failing(withDefaults(kind, topics).maxAttempts(2), call -> {
            throw new CompletionException(new InterruptedException());
        }));

        assertLetter(2);
        assertThat(calls).hasValue(3);
    }

    @ParameterizedTest
    @EnumSource(names = {"PROCESSOR", "RECORD_LOOP"})
    void aRejectionThatAlwaysWrapsAnInterruptNeedsNoMaxAttempts(ApplicationKind kind) {
        start(failing(withDefaults(kind, topics), call -> {
            throw new RejectedRecordException("the check was cancelled", new InterruptedException());
        }));

        assertLetter(1);
        assertThat(calls).hasValue(2);
    }

    @ParameterizedTest
    @EnumSource(names = {"PROCESSOR", "RECORD_LOOP"})
    void aRefusedOutputIsAFailedAttempt(ApplicationKind kind) {
        Serializer<String> choosy = (topic, value) -> {
            if (value.equals(FAILING)) {
                throw new SerializationException("refusal " + calls.incrementAndGet());
            }
            return value.getBytes(UTF_8);
        };
        var output = Topic.of(topics.out(), Serdes::String, () -> Serdes.serdeFrom(choosy, new StringDeserializer()));

        start(withLongTimeouts(withDefaults(kind, topics))
                .maxAttempts(2)
                .on(topics.input(), (record, outputs) -> outputs.send(output, record.key(), record.value())));

        assertLetterAfter(2);
    }

    @ParameterizedTest
    @EnumSource(names = {"PROCESSOR", "RECORD_LOOP"})
    void withoutADeadLetterTopicTheLastAttemptStopsAtItsRecord(ApplicationKind kind) {
        Application application = start(failing(withoutDeadLetters(kind, topics).maxAttempts(2), call -> failIf(true)));

        assertThat(awaitStop(application, StopReason.Kind.POISON_RECORD))
                .contains("a bug", "deadLetterTopic")
                .containsAnyOf("offset 2 of " + topics.partition(0), topics.partition(0) + " offset 2 ");
        assertThat(probe().stableOffset(topics.group(), topics.partition(0))).isEqualTo(2);
        assertThat(calls).hasValue(2);
    }

    /** The failure receives the number of the call, and runs after the output. */
    private Setup failing(Setup setup, IntConsumer failure) {
        return withLongTimeouts(setup).on(topics.input(), (record, outputs) -> {
            topics.copy().transform(record, outputs);
            if (record.value().equals(FAILING)) {
                failure.accept(calls.incrementAndGet());
            }
        });
    }

    private static void failIf(boolean fails) {
        if (fails) {
            throw new IllegalStateException("a bug");
        }
    }

    private void assertLetterAfter(int attempts) {
        assertLetter(attempts);
        assertThat(calls).hasValue(attempts);
    }

    private void assertLetter(int attempts) {
        assertExactlyOnce(topics);
        assertThat(probe().committedValues(topics.deadLetters())).containsExactly(FAILING);
        DeadLetters letters = DeadLetters.builder(bootstrapServers(), topics.group(), topics.deadLetters())
                .inputTopics(List.of(topics.in()))
                .build();
        assertThat(letters.list(LetterFilter.all(), null, 10).letters())
                .extracting(Letter::attempts)
                .containsExactly(attempts);
    }
}
