package io.github.kafkatxn.producer;

import static io.github.kafkatxn.producer.Consumers.rewind;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.result.ErrorClassifier;
import io.github.kafkatxn.result.ErrorClassifier.Condition;
import io.github.kafkatxn.result.Operation;
import io.github.kafkatxn.result.RecreatedTopicException;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.internal.ErrorBuilder;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.MockConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.TransactionAbortableException;
import org.apache.kafka.common.errors.UnknownMemberIdException;
import org.apache.kafka.common.errors.WakeupException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The decisions of {@code rewind}. {@code PayOrdersFaultsTest} of the examples runs it with real consumers. */
@Timeout(60)
class ConsumersTest {
    private static final TopicPartition COMMITTED = new TopicPartition("in", 0);
    private static final TopicPartition POLLED = new TopicPartition("in", 1);
    private static final TopicPartition QUIET = new TopicPartition("in", 2);
    private static final TopicPartition OTHER = new TopicPartition("other", 0);
    private static final List<TopicPartition> ASSIGNED = List.of(COMMITTED, POLLED, QUIET, OTHER);
    private static final List<ConsumerRecord<String, String>> RECORDS = List.of(
            record(COMMITTED, 30),
            record(POLLED, 41),
            record(POLLED, 40),
            record(OTHER, 45),
            record(new TopicPartition("revoked", 0), 1));
    private static final TxnError ABORT =
            ErrorClassifier.classify(Operation.SEND, new TransactionAbortableException(""), Condition.USABLE);

    /** The next questions for the committed offsets throw these exceptions. */
    private final Queue<RuntimeException> failures = new ArrayDeque<>();

    /** The next questions receive these offsets of an earlier call. */
    private final Queue<OffsetAndMetadata> keptAnswers = new ArrayDeque<>();

    private final MockConsumer<String, String> consumer = new MockConsumer<>("latest") {
        @Override
        public synchronized Map<TopicPartition, OffsetAndMetadata> committed(Set<TopicPartition> asked, Duration wait) {
            if (!failures.isEmpty()) {
                throw failures.remove();
            }
            OffsetAndMetadata offset = keptAnswers.isEmpty() ? new OffsetAndMetadata(20) : keptAnswers.remove();
            Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
            asked.forEach(each -> offsets.put(each, each.equals(COMMITTED) ? offset : null));
            return offsets;
        }
    };

    @BeforeEach
    void read() {
        consumer.assign(ASSIGNED);
        ASSIGNED.forEach(partition -> {
            consumer.updateBeginningOffsets(Map.of(partition, 0L));
            consumer.seek(partition, 50);
        });
    }

    @Test
    void seeksToTheCommittedOffsetOrTheFirstRecordAndLeavesOtherPartitions() {
        rewind(consumer, RECORDS, ABORT, () -> false);

        assertThat(ASSIGNED).map(consumer::position).containsExactly(20L, 40L, 50L, 45L);
        assertThat(consumer.closed()).isFalse();
    }

    @Test
    void eachPartitionOfARecreatedTopicWithoutAnOffsetStartsAtItsBeginning() {
        var recreated = new RecreatedTopicException("in", Uuid.randomUuid(), Uuid.randomUuid());
        TxnError error = ErrorBuilder.from(ABORT)
                .partitions(Map.of(POLLED, recreated, OTHER, new TimeoutException()))
                .build();

        rewind(consumer, RECORDS, error, () -> true);

        assertThat(ASSIGNED).map(consumer::position).containsExactly(20L, 0L, 0L, 45L);
    }

    @Test
    void triesAgainAfterTemporaryFailures() {
        failures.addAll(List.of(
                new TimeoutException(),
                new UnknownMemberIdException(),
                new IllegalStateException("No current assignment for partition in-0")));

        rewind(consumer, RECORDS, ABORT, () -> true);

        assertThat(consumer.position(COMMITTED)).isEqualTo(20);
    }

    @Test
    void closesTheConsumerIfTheCallerGivesUp() {
        failures.add(new UnknownMemberIdException());

        assertClosesAndThrows(TimeoutException.class, () -> rewind(consumer, RECORDS, ABORT, () -> false));
    }

    @Test
    void closesTheConsumerAfterAPermanentFailure() {
        failures.add(new GroupAuthorizationException("denied"));

        assertClosesAndThrows(GroupAuthorizationException.class, () -> rewind(consumer, RECORDS, ABORT, () -> true));
    }

    @Test
    void closesTheConsumerIfTheCodeOfTheCallerThrows() {
        failures.addAll(List.of(new TimeoutException(), new TimeoutException()));

        assertClosesAndThrows(
                AssertionError.class,
                () -> rewind(consumer, RECORDS, ABORT, () -> {
                    throw new AssertionError("of keepTrying");
                }));
    }

    @Test
    void closesTheConsumerAfterAnInterruptAndKeepsTheFlag() {
        failures.addAll(List.of(new TimeoutException(), new TimeoutException()));
        Thread.currentThread().interrupt();

        assertClosesAndThrows(InterruptException.class, () -> rewind(consumer, RECORDS, ABORT, () -> true));
        assertThat(Thread.interrupted()).isTrue();
    }

    @Test
    void aWakeupEndsTheWaitOfAProgramThatStops() {
        failures.add(new WakeupException());

        assertClosesAndThrows(WakeupException.class, () -> rewind(consumer, RECORDS, ABORT, () -> false));
    }

    @Test
    void aWakeupOfAProgramThatContinuesReachesItsNextPoll() {
        failures.add(new WakeupException());

        rewind(consumer, RECORDS, ABORT, () -> true);

        assertThat(consumer.position(COMMITTED)).isEqualTo(20);
        assertThatThrownBy(() -> consumer.poll(Duration.ZERO)).isInstanceOf(WakeupException.class);
    }

    @Test
    void anAnswerThatTheConsumerHasKeptIsNotUsed() {
        keptAnswers.add(new OffsetAndMetadata(5));

        rewind(consumer, RECORDS, ABORT, () -> false);

        assertThat(consumer.position(COMMITTED)).isEqualTo(20);
    }

    /** If each attempt dropped an answer, a coordinator that needs more than one attempt would never be believed. */
    @Test
    void onlyOneAnswerIsDroppedHoweverOftenTheSeekFails() {
        AtomicInteger questions = new AtomicInteger();
        var slow = new MockConsumer<String, String>("latest") {
            @Override
            public synchronized Map<TopicPartition, OffsetAndMetadata> committed(
                    Set<TopicPartition> asked, Duration wait) {
                if (questions.incrementAndGet() % 3 != 0) {
                    throw new TimeoutException();
                }
                return Map.of(COMMITTED, new OffsetAndMetadata(20));
            }
        };
        slow.assign(List.of(COMMITTED));

        rewind(slow, RECORDS, ABORT, () -> questions.get() < 6);

        assertThat(slow.position(COMMITTED)).isEqualTo(20);
    }

    /** A close calls onPartitionsRevoked, whose own rewind fails too. A tracing proxy passes on even equals. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRewindInTheCallbackOfItsOwnCloseDoesNotCloseAgain(boolean behindProxy) {
        AtomicInteger closes = new AtomicInteger();
        AtomicReference<Consumer<?, ?>> used = new AtomicReference<>();
        Runnable failingRewind = () -> assertThatThrownBy(() -> rewind(used.get(), RECORDS, ABORT, () -> false))
                .isInstanceOf(TimeoutException.class);
        Consumer<?, ?> real = new MockConsumer<String, String>("latest") {
            @Override
            public synchronized Set<TopicPartition> assignment() {
                throw new TimeoutException("no coordinator");
            }

            @Override
            public void close(CloseOptions options) {
                if (closes.incrementAndGet() < 20) {
                    failingRewind.run();
                }
            }
        };
        used.set(behindProxy ? proxyOf(real) : real);

        failingRewind.run();
        assertThat(closes).hasValue(1);

        failingRewind.run();
        assertThat(closes).as("a later rewind closes again").hasValue(2);
    }

    private static Consumer<?, ?> proxyOf(Consumer<?, ?> real) {
        InvocationHandler passOn = (proxy, method, arguments) -> {
            try {
                return method.invoke(real, arguments);
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        };
        return (Consumer<?, ?>)
                Proxy.newProxyInstance(Consumer.class.getClassLoader(), new Class<?>[] {Consumer.class}, passOn);
    }

    private void assertClosesAndThrows(Class<? extends Throwable> type, Runnable call) {
        assertThatThrownBy(call::run).isInstanceOf(type);
        assertThat(consumer.closed()).isTrue();
    }

    private static ConsumerRecord<String, String> record(TopicPartition partition, long offset) {
        return new ConsumerRecord<>(partition.topic(), partition.partition(), offset, "key", "value");
    }
}
