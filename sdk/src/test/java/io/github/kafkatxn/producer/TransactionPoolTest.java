package io.github.kafkatxn.producer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.internal.time.Deadline;
import io.github.kafkatxn.metrics.TransactionMetrics;
import io.github.kafkatxn.producer.internal.pool.CollectedBatch;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.BatchResult;
import io.github.kafkatxn.result.BatchResult.Committed;
import io.github.kafkatxn.result.BatchResult.NotCommitted;
import io.github.resilience4j.retry.RetryConfig;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RoundRobinPartitioner;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks a pool that has no broker: its arguments, its settings, and the result of a call. */
@Timeout(180)
class TransactionPoolTest {
    private static final ProducerSettings SETTINGS = ProducerSettings.builder()
            .bootstrapServers("localhost:1")
            .transactionalId("pool")
            .closeTimeout(Duration.ofSeconds(2))
            .build();

    @Test
    void wrongArgumentsNameTheAllowedRange() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> start(SETTINGS, 0))
                .withMessage("producers=0 must be from 1 to 1000");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> start(
                        SETTINGS.toBuilder()
                                .property("partitioner.class", RoundRobinPartitioner.class)
                                .build(),
                        1))
                .withMessageContaining("set the partition of each ProducerRecord");
        try (TransactionPool<String, String> pool = start(SETTINGS, 1)) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> pool.run(Duration.ZERO, batch -> {}))
                    .withMessageContaining("must be from 1 ms to");
        }
    }

    @Test
    @SuppressWarnings("unchecked") // as in a framework that creates the serializer from a class name
    void aSerializerOfAnotherTypeIsNamed() {
        try (var pool = (TransactionPool<String, Integer>) (TransactionPool<String, ?>) start(SETTINGS, 1)) {
            assertThatThrownBy(
                            () -> pool.run(Duration.ofSeconds(1), batch -> batch.send(new ProducerRecord<>("out", 1))))
                    .isInstanceOf(SerializationException.class)
                    .hasMessageContainingAll("StringSerializer", "value serializer", "out", "Integer");
        }
    }

    @Test
    void aSerializerThatIsInUseIsClosedWhenItsCallReturns() {
        CompletableFuture<Void> started = new CompletableFuture<>();
        CompletableFuture<Void> mayReturn = new CompletableFuture<>();
        AtomicInteger closed = new AtomicInteger();
        class SlowSerializer extends StringSerializer {
            @Override
            public byte[] serialize(String topic, String data) {
                started.complete(null);
                mayReturn.join();
                return super.serialize(topic, data);
            }

            @Override
            public void close() {
                closed.incrementAndGet();
            }
        }
        TransactionPool<String, String> pool =
                TransactionPool.start(SETTINGS, 1, StringSerializer::new, SlowSerializer::new);
        var call = CompletableFuture.supplyAsync(
                () -> pool.run(Duration.ofMinutes(1), batch -> batch.send(new ProducerRecord<>("out", "a"))),
                Thread.ofPlatform().daemon()::start);
        started.join();

        pool.close();
        int closedWhileInUse = closed.get();
        mayReturn.complete(null);

        assertThat(call.join()).isInstanceOf(BatchResult.NotCommitted.class);
        assertThat(closedWhileInUse).isZero();
        assertThat(closed).hasValue(1);
    }

    @Test
    void withoutABrokerABatchIsNotCommitted() {
        try (TransactionPool<String, String> pool = start(SETTINGS, 2)) {
            assertThat(pool.run(Duration.ofMillis(100), batch -> batch.send(new ProducerRecord<>("out", "a"))))
                    .isInstanceOfSatisfying(NotCommitted.class, not -> {
                        assertThat(not.error().action()).isEqualTo(Action.RETRY_CALL);
                        assertThat(not.error().message()).contains("100 ms");
                    });
            assertThat(pool.run(Duration.ofMillis(100), batch -> {})).isEqualTo(new Committed());
        }
    }

    @Test
    void aMeterCountsFailedCallsAlthoughNoTransactionBegins() {
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        try (TransactionMetrics metrics = TransactionMetrics.create(registry);
                TransactionPool<String, String> pool =
                        start(SETTINGS.toBuilder().listener(metrics).build(), 1)) {
            assertThat(pool.run(Duration.ofMillis(100), batch -> batch.send(new ProducerRecord<>("out", "a"))))
                    .isInstanceOf(NotCommitted.class);

            assertThat(registry.get("kafka.txn.failed.batches").counter().count())
                    .isEqualTo(1);
        }
    }

    /** The first init() fails only after several seconds. */
    @Test
    void aMissedDeadlineNamesTheBrokersIfNoProducerHasConnected() {
        try (TransactionPool<String, String> pool = start(SETTINGS, 1)) {
            String message;
            do {
                message = pool.run(Duration.ofMillis(100), batch -> batch.send(new ProducerRecord<>("out", "a")))
                        .toString();
            } while (message.contains("your code")); // A busy machine can need the whole timeout for the batch.
            assertThat(message).contains("waited for a new producer to connect to bootstrap.servers=localhost:1");
        }
    }

    @Test
    void aMissedDeadlineNamesSlowCode() {
        Duration timeout = Duration.ofMillis(1);
        try (TransactionPool<String, String> pool = start(SETTINGS, 1)) {
            assertThat(pool.run(timeout, batch -> {
                        batch.send(new ProducerRecord<>("out", "a"));
                        Deadline end = Deadline.in(timeout);
                        while (!end.hasPassed()) {
                            LockSupport.parkNanos(end.remaining().toNanos());
                        }
                    }))
                    .isInstanceOf(NotCommitted.class)
                    .asString()
                    .contains("your code");
        }
    }

    /** An Error can pass, for example if the process has too many threads. */
    @Test
    void aProducerTriesAgainAfterAnErrorDuringInit() throws InterruptedException {
        CountDownLatch errors = new CountDownLatch(2);
        RetryConfig retry = RetryConfig.custom()
                .intervalBiFunction((attempt, result) -> {
                    errors.countDown();
                    throw new OutOfMemoryError("unable to create native thread");
                })
                .build();
        try (TransactionPool<String, String> pool =
                start(SETTINGS.toBuilder().retry(retry).build(), 1)) {
            assertThat(errors.await(60, TimeUnit.SECONDS)).isTrue();
            assertThat(pool.run(Duration.ofSeconds(20), batch -> batch.send(new ProducerRecord<>("out", "a"))))
                    .isInstanceOfSatisfying(NotCommitted.class, not -> {
                        assertThat(not.error().cause()).isInstanceOf(OutOfMemoryError.class);
                        assertThat(not.error().action()).isEqualTo(Action.RETRY_CALL);
                        assertThat(not.error().nextStep()).contains("memory and thread limits");
                    });
        }
    }

    @ParameterizedTest
    @CsvSource({"acks, all, 16384", "batch.size, 65536, 65536"})
    void recordBatchesAndBufferHaveKafkasSizesUnlessTheApplicationSetsThem(String name, String value, String batch) {
        var properties = SETTINGS.toBuilder()
                .property(name, value)
                .build()
                .forPool("pool/x", 3)
                .properties();

        assertThat(properties).doesNotContainKey("buffer.memory");
        assertThat(properties.get("batch.size")).hasToString(batch);
    }

    @Test
    void aBatchThatNeedsMoreThanHalfOfTheHeapIsRefusedEvenIfItsCodeContinues() {
        CollectedBatch<String, String> batch = batchWithHeapOf(128 << 20);

        assertThatIllegalArgumentException()
                .isThrownBy(() -> fill(batch, 1_000_000, "tiny"))
                .withMessageContainingAll("half of the heap (64 MiB)", "smaller batches");
        assertThatIllegalArgumentException().isThrownBy(batch::records);
    }

    @Test
    void aBatchMayExceedBufferMemory() {
        CollectedBatch<String, String> batch = batchWithHeapOf(256 << 20);

        fill(batch, 400, "x".repeat(100_000));

        assertThat(batch.records()).hasSize(400);
    }

    private static CollectedBatch<String, String> batchWithHeapOf(long bytes) {
        return new CollectedBatch<>(new StringSerializer(), new StringSerializer(), SETTINGS.hooks, 1 << 20, bytes);
    }

    private static void fill(CollectedBatch<String, String> batch, int records, String value) {
        for (int i = 0; i < records; i++) {
            batch.send(new ProducerRecord<>("out", value));
        }
    }

    @Test
    void abandonedTransactionsEndSoonUnlessTheApplicationSetsATimeout() {
        assertThat(SETTINGS.forPool("pool/x", 3).transactionalId()).isEqualTo("pool/x/3");
        assertThat(SETTINGS.forPool("pool/x", 3).transactionTimeout()).isEqualTo(Duration.ofSeconds(10));
        ProducerSettings lingering =
                SETTINGS.toBuilder().property("linger.ms", 5).build();
        assertThat(lingering.forPool("pool/x", 3).transactionTimeout()).isEqualTo(Duration.ofSeconds(10));
        ProducerSettings own =
                SETTINGS.toBuilder().property("delivery.timeout.ms", 20_000).build();
        assertThat(own.forPool("pool/x", 3).transactionTimeout()).isEqualTo(Duration.ofSeconds(20));
    }

    @ParameterizedTest
    @CsvSource({"linger.ms, 5000, 10000", "request.timeout.ms, 10000, 20000", "request.timeout.ms, 25000, 30000"})
    void theTransactionTimeoutLeavesTimeToRepeatARequest(String property, int value, int timeout) {
        ProducerSettings settings =
                SETTINGS.toBuilder().property(property, value).build();

        assertThat(settings.forPool("pool/x", 3).transactionTimeout()).hasMillis(timeout);
    }

    private static TransactionPool<String, String> start(ProducerSettings settings, int producers) {
        return TransactionPool.start(settings, producers, StringSerializer::new, StringSerializer::new);
    }
}
