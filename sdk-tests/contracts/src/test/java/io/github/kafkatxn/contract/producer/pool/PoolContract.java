package io.github.kafkatxn.contract.producer.pool;

import static io.github.kafkatxn.contract.support.Calls.OWN_THREAD;
import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.contract.support.Calls;
import io.github.kafkatxn.contract.support.ClusterProbe;
import io.github.kafkatxn.contract.support.KafkaTarget.PendingResponses;
import io.github.kafkatxn.contract.support.ProducerFixture;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionPool;
import io.github.kafkatxn.producer.TransactionPool.Batch;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.BatchResult;
import io.github.kafkatxn.result.BatchResult.Committed;
import io.github.kafkatxn.result.BatchResult.InDoubt;
import io.github.kafkatxn.result.BatchResult.NotCommitted;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.Serializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A {@link TransactionPool} commits a batch as a whole or not at all, and its result says which. It returns at its
 * deadline, whatever the brokers do. Closing it ends all its threads.
 */
public abstract class PoolContract extends ProducerFixture {
    private static final Duration LONG = Duration.ofSeconds(60);
    private static final Duration SHORT = Duration.ofMillis(700);

    private final List<TransactionPool<?, ?>> pools = new CopyOnWriteArrayList<>();
    private final List<String> ids = new CopyOnWriteArrayList<>();

    @AfterEach
    void closePools() {
        pools.forEach(TransactionPool::close);
        eventually("the end of the threads of closed pools")
                .untilAsserted(() -> assertThat(Thread.getAllStackTraces().keySet())
                        .extracting(Thread::getName)
                        .noneMatch(name -> ids.stream().anyMatch(name::contains)));
        pools.clear();
        ids.clear();
    }

    @Test
    void commitsAWholeBatch() {
        String first = topic("first");
        String second = topic("second");
        TransactionPool<String, String> pool = pool(2);

        BatchResult result = pool.run(LONG, batch -> {
            batch.send(new ProducerRecord<>(first, "a"));
            batch.send(new ProducerRecord<>(second, "b"));
        });

        assertThat(result).isEqualTo(new Committed());
        assertThat(probe().committedValues(first)).containsExactly("a");
        assertThat(probe().committedValues(second)).containsExactly("b");
    }

    @Test
    void runThrowsTheExceptionOfTheCodeAndSendsNothing() {
        String out = topic("out");
        TransactionPool<String, String> pool = pool(1);
        IOException failure = new IOException("the application");

        assertThatThrownBy(() -> pool.run(LONG, batch -> {
                    batch.send(new ProducerRecord<>(out, "a"));
                    throw failure;
                }))
                .isSameAs(failure);

        assertThat(send(pool, LONG, out, "b")).isInstanceOf(Committed.class);
        assertThat(probe().committedValues(out)).containsExactly("b");
        assertThat(probe().logEnd(out)).as("one record and its marker").isEqualTo(2);
    }

    /** Some applications use the same array for all records. */
    @Test
    void sendsTheValueThatARecordHadWhenItWasAdded() {
        String out = topic("out");
        TransactionPool<byte[], byte[]> pool = pool(settings(), 1, ByteArraySerializer::new);
        byte[] value = {'a'};

        var _ = pool.run(LONG, batch -> {
            batch.send(new ProducerRecord<>(out, value));
            value[0] = 'b';
            batch.send(new ProducerRecord<>(out, value));
        });

        assertThat(probe().committedValues(out)).containsExactly("a", "b");
    }

    @Test
    void aRecordThatIsTooLargeFailsOnlyItsOwnBatch() {
        String out = topic("out");
        TransactionPool<String, String> pool = pool(1);

        BatchResult result = send(pool, LONG, out, "a", "x".repeat(2_000_000));

        assertThat(result).isInstanceOfSatisfying(NotCommitted.class, not -> {
            assertThat(not.error().action()).isEqualTo(Action.STOP);
            assertThat(not.error().recordLevel()).isTrue();
        });
        assertThat(send(pool, LONG, out, "b")).isInstanceOf(Committed.class);
        assertThat(probe().committedValues(out)).containsExactly("b");
    }

    /** A call needs a producer only after its code has returned, so the inner call can use the only one. */
    @Test
    void runningCodeDoesNotBlockOtherCalls() {
        String out = topic("out");
        TransactionPool<String, String> pool = pool(1);

        BatchResult outer = pool.run(LONG, batch -> {
            batch.send(new ProducerRecord<>(out, "outer"));
            assertThat(send(pool, LONG, out, "inner")).isInstanceOf(Committed.class);
            assertThat(CompletableFuture.supplyAsync(() -> send(pool, LONG, out, "other"), OWN_THREAD)
                            .join())
                    .isInstanceOf(Committed.class);
        });

        assertThat(outer).isInstanceOf(Committed.class);
        assertThat(probe().committedValues(out)).containsExactly("inner", "other", "outer");
    }

    @Test
    void rejectsRecordsAfterTheCodeHasReturned() {
        String out = topic("out");
        List<Batch<String, String>> batches = new ArrayList<>();
        var _ = pool(1).run(LONG, batches::add);

        assertThatIllegalStateException()
                .isThrownBy(() -> batches.get(0).send(new ProducerRecord<>(out, "late")))
                .withMessageContaining("has ended");
    }

    /** Otherwise only a part of the batch would be committed. */
    @Test
    void sendsNothingIfTheCodeIgnoresARejectedRecord() {
        String out = topic("out");
        TransactionPool<String, String> pool = pool(1);

        assertThatIllegalStateException()
                .isThrownBy(() -> pool.run(LONG, batch -> {
                    batch.send(new ProducerRecord<>(out, "a"));
                    CompletableFuture.runAsync(() -> batch.send(new ProducerRecord<>(out, "b")), OWN_THREAD)
                            .exceptionally(ignored -> null)
                            .join();
                }))
                .withMessageContaining("does not own this batch");

        assertThat(probe().committedValues(out)).isEmpty();
    }

    @Test
    void callsForAMissingTopicDoNotBlockThePool() {
        String out = topic("out");
        String missing = unique("missing");
        TransactionPool<String, String> pool =
                pool(settings().property("max.block.ms", 1_500), 2, StringSerializer::new);

        try (WaitingCalls bad = new WaitingCalls(pool, missing, 4)) {
            assertThat(send(pool, LONG, out, "a")).isInstanceOf(Committed.class);
            bad.assertStillWaiting();
        }
    }

    /** The time limit of this class fails the test if the call does not return. */
    @Test
    void returnsAtItsDeadlineWhileNoBrokerResponds() {
        String out = topic("out");
        TransactionPool<String, String> pool = pool(2);
        assertThat(send(pool, LONG, out, "a")).isInstanceOf(Committed.class);
        try (Pause pause = pauseBrokers()) {
            for (int call = 0; call < 4; call++) {
                assertThat(send(pool, SHORT, out, "lost"))
                        .isInstanceOfSatisfying(
                                NotCommitted.class,
                                not -> assertThat(not.error().action()).isEqualTo(Action.RETRY_CALL));
            }
            pause.resume();
        }

        assertThat(send(pool, LONG, out, "b")).isInstanceOf(Committed.class);
        assertThat(probe().committedValues(out)).containsExactly("a", "b");
    }

    @Test
    void returnsAtItsDeadlineIfNoBrokerHasEverResponded() {
        String out = topic("out");
        try (Pause pause = pauseBrokers()) {
            TransactionPool<String, String> pool = pool(2);
            assertThat(send(pool, SHORT, out, "lost")).isInstanceOf(NotCommitted.class);
            pause.resume();
            assertThat(send(pool, LONG, out, "a")).isInstanceOf(Committed.class);
        }
        assertThat(probe().committedValues(out)).containsExactly("a");
    }

    @Test
    void closesWhileNoBrokerResponds() {
        String out = topic("out");
        ProducerSettings.Builder settings =
                withCallTimeout(Duration.ofSeconds(4)).transactionTimeout(Duration.ofSeconds(10));
        TransactionPool<String, String> pool = pool(settings, 8, StringSerializer::new);
        assertThat(send(pool, LONG, out, "a")).isInstanceOf(Committed.class);
        try (Pause pause = pauseBrokers()) {
            CountDownLatch started = new CountDownLatch(1);
            CompletableFuture<BatchResult> running = CompletableFuture.supplyAsync(
                    () -> pool.run(LONG, batch -> {
                        batch.send(new ProducerRecord<>(out, "b"));
                        started.countDown();
                    }),
                    OWN_THREAD);
            await(started);
            pool.close();
            assertThat(running).succeedsWithin(LONG).isInstanceOf(NotCommitted.class);
            pause.resume();
        }
        assertThat(probe().committedValues(out)).containsExactly("a");
    }

    @Test
    void anUnansweredCommitIsInDoubtAndNotRepeated() {
        String out = topic("out");
        String clientId = unique("client");
        ProducerSettings.Builder settings =
                settings().properties(responses().clientConfig()).property("client.id", clientId);
        TransactionPool<String, String> pool = pool(settings, 1, StringSerializer::new);
        assertThat(send(pool, LONG, out, "a")).isInstanceOf(Committed.class);
        try (PendingResponses held = responses().hold(ApiKey.END_TXN, clientId + "-0")) {
            // A short deadline could pass before the commit is sent.
            CompletableFuture<Void> interrupt = interruptAfterFirst(held);
            assertThat(send(pool, LONG, out, "b")).isInstanceOfSatisfying(InDoubt.class, doubt -> {
                assertThat(doubt.error().inDoubt()).isTrue();
                assertThat(doubt.error().action()).isEqualTo(Action.STOP);
            });
            assertThat(Thread.interrupted()).isTrue();
            interrupt.join();
        }

        assertThat(send(pool, LONG, out, "c")).isInstanceOf(Committed.class);
        assertThat(probe().committedValues(out)).containsExactly("a", "b", "c");
    }

    @Test
    void aFencedProducerIsReplacedDuringTheCall() throws Exception {
        String out = topic("out");
        TransactionPool<String, String> pool = pool(1);
        assertThat(send(pool, LONG, out, "a")).isInstanceOf(Committed.class);
        for (TransactionListing transaction :
                ClusterProbe.get(probe().admin().listTransactions().all())) {
            if (transaction.transactionalId().startsWith(ids.get(0))) {
                ready(settings().transactionalId(transaction.transactionalId())).close();
            }
        }

        assertThat(send(pool, LONG, out, "b")).isInstanceOf(Committed.class);
        assertThat(probe().committedValues(out)).containsExactly("a", "b");
    }

    /** The records arrive only after the interrupt. The producer must not commit them then. */
    @Test
    void anInterruptEndsTheWaitAndTheBatchIsNotCommittedLater() {
        String out = topic("out");
        String clientId = unique("client");
        ProducerSettings.Builder settings =
                settings().properties(responses().clientConfig()).property("client.id", clientId);
        TransactionPool<String, String> pool = pool(settings, 1, StringSerializer::new);
        assertThat(send(pool, LONG, out, "a")).isInstanceOf(Committed.class);
        try (PendingResponses held = responses().hold(ApiKey.PRODUCE, clientId + "-0")) {
            CompletableFuture<Void> interrupt = interruptAfterFirst(held);
            assertThat(send(pool, LONG, out, "b")).isInstanceOf(NotCommitted.class);
            assertThat(Thread.interrupted()).isTrue();
            interrupt.join();
        }

        assertThat(send(pool, LONG, out, "c")).isInstanceOf(Committed.class);
        assertThat(probe().committedValues(out)).containsExactly("a", "c");
    }

    /** Interrupts this thread as soon as a response is held back. */
    private static CompletableFuture<Void> interruptAfterFirst(PendingResponses held) {
        Thread caller = Thread.currentThread();
        return CompletableFuture.runAsync(
                () -> {
                    held.await();
                    caller.interrupt();
                },
                OWN_THREAD);
    }

    @Test
    void closeWaitsForARunningCallAndRejectsNewOnes() {
        String out = topic("out");
        TransactionPool<String, String> pool = pool(1);
        CountDownLatch started = new CountDownLatch(1);
        CountDownLatch closing = new CountDownLatch(1);
        CompletableFuture<BatchResult> running = CompletableFuture.supplyAsync(
                () -> pool.run(LONG, batch -> {
                    batch.send(new ProducerRecord<>(out, "a"));
                    started.countDown();
                    await(closing);
                }),
                OWN_THREAD);
        await(started);
        CompletableFuture<Void> closed = CompletableFuture.runAsync(pool::close, OWN_THREAD);
        eventually("a rejected call")
                .untilAsserted(() -> assertThatIllegalStateException()
                        .isThrownBy(() -> pool.run(LONG, batch -> {}))
                        .withMessageContaining("closed"));
        closing.countDown();

        assertThat(running).succeedsWithin(LONG).isInstanceOf(Committed.class);
        assertThat(closed).succeedsWithin(LONG);
        assertThat(probe().committedValues(out)).containsExactly("a");
    }

    /**
     * In some calls the code throws, some have a record that is too large, and some have a very short timeout. All
     * others must succeed.
     */
    @Test
    void eachBatchOf64ThreadsIsCompleteOrAbsent() throws Exception {
        String out = topic("out", 3);
        TransactionPool<String, String> pool = pool(4);
        Map<String, BatchResult> results = new ConcurrentHashMap<>();
        ExecutorService threads = Executors.newFixedThreadPool(64);
        List<Future<?>> calls = new ArrayList<>();
        for (int i = 0; i < 320; i++) {
            String name = "batch-" + i;
            Duration timeout = i % 5 == 0 ? Duration.ofMillis(1 + i % 50) : LONG;
            boolean fails = i % 7 == 0;
            boolean tooLarge = i % 11 == 0;
            calls.add(threads.submit(() -> {
                try {
                    results.put(name, pool.run(timeout, batch -> {
                        for (int partition = 0; partition < 3; partition++) {
                            batch.send(new ProducerRecord<>(out, partition, null, name));
                        }
                        if (tooLarge) {
                            batch.send(new ProducerRecord<>(out, "x".repeat(2_000_000)));
                        }
                        if (fails) {
                            throw new IllegalArgumentException(name);
                        }
                    }));
                } catch (IllegalArgumentException e) {
                    assertThat(e).hasMessage(name);
                }
            }));
        }
        threads.shutdown();
        for (Future<?> call : calls) {
            call.get(60, TimeUnit.SECONDS);
        }

        List<String> values = probe().committedValues(out);
        for (int i = 0; i < 320; i++) {
            String name = "batch-" + i;
            BatchResult result = results.get(name);
            long copies = values.stream().filter(name::equals).count();
            if (result instanceof Committed) {
                assertThat(copies).as(name).isEqualTo(3);
            } else if (result instanceof InDoubt) {
                assertThat(copies).as(name).isIn(0L, 3L);
            } else {
                assertThat(copies).as("%s, %s", name, result).isZero();
                assertThat(i % 7 == 0 || i % 5 == 0 || i % 11 == 0)
                        .as("%s, %s", name, result)
                        .isTrue();
            }
        }
    }

    private static BatchResult send(
            TransactionPool<String, String> pool, Duration timeout, String topic, String... values) {
        return pool.run(timeout, batch -> {
            for (String value : values) {
                batch.send(new ProducerRecord<>(topic, value));
            }
        });
    }

    /** KafkaProducer alone would try to split the record batch until the deadline. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aTinyRecordDoesNotHideARecordThatIsTooLargeForItsTopic(int large) {
        String out = smallTopic();

        BatchResult result = pool(1).run(Duration.ofSeconds(30), batch -> {
            for (int i = 0; i < 2; i++) {
                batch.send(new ProducerRecord<>(out, "x".repeat(i == large ? 20_000 : 1)));
            }
        });

        assertThat(result).asString().contains("RecordTooLargeException", "Next: change the record");
        assertThat(probe().committedValues(out)).isEmpty();
    }

    @Test
    void withoutAPoolTheTimeoutAfterATinyRecordNamesTheRejectedSize() {
        String out = smallTopic();
        var producer = ready(settings()
                .property("request.timeout.ms", 2_000)
                .property("delivery.timeout.ms", 3_000)
                .property("linger.ms", 500));
        Calls.fetchMetadata(producer, out);
        var transaction = producer.beginTransaction().orElseThrow();

        var sends = Stream.of("x".repeat(20_000), "x")
                .map(value -> transaction.send(new ProducerRecord<>(out, "key", value)))
                .toList();

        assertThat(transaction.commit().error().orElseThrow().message())
                .contains("has rejected a record batch of this transaction as too large");
        assertThat(sends).anyMatch(Future::isDone);
    }

    @Test
    @Tag("exhaustive")
    void anEarlierSplitDoesNotExplainALaterTimeout() {
        String out = smallTopic();
        var producer = ready(withCallTimeout(Duration.ofSeconds(5)).property("linger.ms", 500));
        Calls.fetchMetadata(producer, out);
        var valid = producer.beginTransaction().orElseThrow();
        var sends = Stream.of("x", "y")
                .map(value -> valid.send(new ProducerRecord<>(out, "key", value.repeat(6_000))))
                .toList();
        Calls.retry(valid::commit).orElseThrow();
        assertThat(sends).allMatch(Future::isDone);
        var transaction = producer.beginTransaction().orElseThrow();

        Pause pause = pauseBrokers();
        try (pause) {
            assertThat(transaction.send(new ProducerRecord<>(out, "x"))).isNotDone();

            assertThat(transaction.flush().error().orElseThrow().message())
                    .contains("not delivered")
                    .doesNotContain("has rejected");
        }
    }

    /** Each large record fits alone, but not together with a tiny one. The first attempt times out. */
    @Test
    void recordsAtTheLimitOfTheTopicAreCommittedBetweenTinyOnes() {
        String out = smallTopic();
        List<String> values = List.of("x".repeat(9_927), "x", "y".repeat(9_927), "y");
        var settings = settings().property("request.timeout.ms", 2_000).property("delivery.timeout.ms", 3_000);

        BatchResult result = pool(settings, 1, StringSerializer::new)
                .run(
                        Duration.ofSeconds(30),
                        batch -> values.forEach(value -> batch.send(new ProducerRecord<>(out, value))));

        assertThat(result).isInstanceOf(BatchResult.Committed.class);
        assertThat(probe().committedValues(out)).isEqualTo(values);
    }

    /** The first record is the largest one, but the broker accepts it. The first attempt times out. */
    @Test
    void aTinyRecordDoesNotHideARecordThatIsTooLargeAfterCompression() {
        String out = smallTopic();
        String incompressible =
                Stream.generate(() -> UUID.randomUUID().toString()).limit(1_000).collect(Collectors.joining());
        var settings = settings()
                .property("compression.type", "lz4")
                .property("request.timeout.ms", 2_000)
                .property("delivery.timeout.ms", 3_000);

        BatchResult result = pool(settings, 1, StringSerializer::new)
                .run(
                        Duration.ofSeconds(30),
                        batch -> Stream.of("x".repeat(42_000), null, incompressible, null)
                                .forEach(value -> batch.send(new ProducerRecord<>(out, value))));

        assertThat(result).asString().contains("RecordTooLargeException", "Next: change the record");
        assertThat(probe().committedValues(out)).isEmpty();
    }

    private String smallTopic() {
        return probe().createTopic(unique("small"), 1, Map.of("max.message.bytes", "10000"));
    }

    private TransactionPool<String, String> pool(int producers) {
        return pool(settings(), producers, StringSerializer::new);
    }

    private <T> TransactionPool<T, T> pool(
            ProducerSettings.Builder builder, int producers, Supplier<Serializer<T>> serializer) {
        ProducerSettings settings = builder.build();
        TransactionPool<T, T> pool = TransactionPool.start(settings, producers, serializer, serializer);
        ids.add(settings.transactionalId());
        pools.add(pool);
        return pool;
    }

    private static void await(CountDownLatch latch) {
        try {
            assertThat(latch.await(60, TimeUnit.SECONDS)).isTrue();
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }
}
