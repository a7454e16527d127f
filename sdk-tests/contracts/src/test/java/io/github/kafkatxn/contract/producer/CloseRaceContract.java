package io.github.kafkatxn.contract.producer;

import static io.github.kafkatxn.contract.support.Calls.OWN_THREAD;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.ProducerFixture;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionListener;
import io.github.kafkatxn.producer.TransactionStats;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Another thread closes the producer at a random moment. Every record that was reported as committed is visible. Every
 * visible record was reported as committed or in doubt. The listeners receive one end event for each begun transaction.
 */
abstract class CloseRaceContract extends ProducerFixture {
    private static final int ROUNDS = 12;

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = 20_260_131)
    void resultsAreCorrectIfAnotherThreadCloses(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        String out = topic("out");
        List<String> committed = new ArrayList<>();
        List<String> inDoubt = new ArrayList<>();
        for (int round = 0; round < ROUNDS; round++) {
            OpenTransactions transactions = new OpenTransactions();
            TransactionalProducer<String, String> producer =
                    ready(settings().transactionTimeout(Duration.ofSeconds(10)).listener(transactions));
            long delay = random.nextLong(TimeUnit.MILLISECONDS.toNanos(60));

            CompletableFuture<TxnResult<Duration>> closed = CompletableFuture.supplyAsync(
                    () -> {
                        spin(delay);
                        return producer.close(Duration.ofSeconds(30));
                    },
                    OWN_THREAD);
            commitUntilClosed(producer, out, "round " + round, committed, inDoubt);

            assertThat(closed.orTimeout(60, TimeUnit.SECONDS).join().orElseThrow())
                    .as("close in round %s", round)
                    .isLessThan(Duration.ofSeconds(25));
            assertThat(transactions.count)
                    .as("begin events without an end event in round %s", round)
                    .hasValue(0);
            assertThat(transactions.endedBeforeBegin)
                    .as("an end event before its begin event in round %s", round)
                    .isFalse();
        }
        List<String> visible = new ArrayList<>(probe().committedValues(out));
        assertThat(visible).doesNotHaveDuplicates().containsAll(committed);
        visible.removeAll(committed);
        assertThat(inDoubt).as("commits in doubt").containsAll(visible);
    }

    /**
     * The first listener closes the producer during the begin event. The second listener still receives the begin
     * before the end.
     */
    @Test
    void aListenerReceivesTheBeginEventBeforeTheEndEventOfAClose() {
        List<String> events = new CopyOnWriteArrayList<>();
        AtomicReference<@Nullable TransactionalProducer<String, String>> created = new AtomicReference<>();
        TransactionListener closing = new TransactionListener() {
            @Override
            public void onBegin(String transactionalId) {
                CompletableFuture.runAsync(
                                () -> Objects.requireNonNull(created.get()).close(Duration.ofSeconds(30)), OWN_THREAD)
                        .orTimeout(60, TimeUnit.SECONDS)
                        .join();
            }
        };
        TransactionListener second = new TransactionListener() {
            @Override
            public void onBegin(String transactionalId) {
                events.add("begin");
            }

            @Override
            public void onEnd(
                    String transactionalId, Outcome outcome, TransactionStats stats, Optional<TxnError> error) {
                events.add("end");
            }
        };
        TransactionalProducer<String, String> producer =
                ready(settings().listener(closing).listener(second));
        created.set(producer);
        TxnResult<Transaction<String, String>> begun = producer.beginTransaction();

        assertThat(begun.action()).hasValue(Action.RECREATE);
        assertThat(events).containsExactly("begin", "end");
    }

    private static void commitUntilClosed(
            TransactionalProducer<String, String> producer,
            String out,
            String round,
            List<String> committed,
            List<String> inDoubt) {
        for (int i = 0; ; i++) {
            String value = round + " record " + i;
            TxnResult<Transaction<String, String>> begun = producer.beginTransaction();
            if (!begun.isSuccess()) {
                assertThat(begun.action()).hasValue(Action.RECREATE);
                return;
            }
            var sent = begun.orElseThrow().send(new ProducerRecord<>(out, value));
            TxnResult<TransactionStats> commit = begun.orElseThrow().commit();
            if (commit.isSuccess()) {
                assertThat(sent).isDone();
                committed.add(value);
            } else {
                assertThat(commit.action()).as(commit.toString()).hasValue(Action.RECREATE);
                if (commit.error().orElseThrow().inDoubt()) {
                    inDoubt.add(value);
                }
            }
        }
    }

    private static void spin(long nanos) {
        long end = System.nanoTime() + nanos;
        while (System.nanoTime() < end) {
            Thread.onSpinWait();
        }
    }

    /** Counts the transactions that have begun and not ended. */
    private static final class OpenTransactions implements TransactionListener {
        final AtomicInteger count = new AtomicInteger();
        final AtomicBoolean endedBeforeBegin = new AtomicBoolean();

        @Override
        public void onBegin(String transactionalId) {
            count.incrementAndGet();
        }

        @Override
        public void onEnd(String transactionalId, Outcome outcome, TransactionStats stats, Optional<TxnError> error) {
            if (count.decrementAndGet() < 0) {
                endedBeforeBegin.set(true);
            }
        }
    }
}
