package io.github.kafkatxn.soak;

import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionPool;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.BatchResult;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnException;
import io.github.kafkatxn.result.TxnResult;
import io.github.kafkatxn.soak.ResultCheck.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.apache.kafka.common.serialization.IntegerSerializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Writes numbered batches with single producers and with a pool, and gives each result to a {@link ResultCheck}. */
final class SoakWriters {
    private static final String POOL_ID = "soak-pool";
    private static final int PRODUCERS = 6;
    private static final int ABORT_EVERY = 7;
    private static final Duration PAUSE = Duration.ofMillis(400);

    /** A fault of a broker lasts longer, so it leaves commits in doubt. */
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(2);

    private final String bootstrapServers;
    private final ResultCheck check;
    private final TransactionPool<String, Integer> pool;
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Future<?>> writers = new ArrayList<>();
    private final AtomicInteger batches = new AtomicInteger();
    private volatile boolean stopped;

    SoakWriters(String bootstrapServers, ResultCheck check) {
        this.bootstrapServers = bootstrapServers;
        this.check = check;
        pool = TransactionPool.start(
                settings(POOL_ID).build(), PRODUCERS / 2, StringSerializer::new, IntegerSerializer::new);
    }

    private ProducerSettings.Builder settings(String transactionalId) {
        return ProducerSettings.builder()
                .bootstrapServers(bootstrapServers)
                .transactionalId(transactionalId)
                .transactionTimeout(Duration.ofSeconds(15));
    }

    void start() {
        for (int i = 0; i < PRODUCERS; i++) {
            String transactionalId = "soak-producer-" + i;
            writers.add(threads.submit(() -> writeWithProducer(transactionalId)));
            writers.add(threads.submit(this::writeWithPool));
        }
    }

    /** Waits for the last results, and returns the reason of each writer that has stopped without a request. */
    List<String> stop() throws InterruptedException, TimeoutException {
        stopped = true;
        threads.shutdown();
        List<String> stops = new ArrayList<>();
        for (Future<?> writer : writers) {
            try {
                writer.get(3, TimeUnit.MINUTES);
            } catch (ExecutionException e) {
                stops.add(String.valueOf(e.getCause()));
            }
        }
        pool.close();
        return stops;
    }

    private void writeWithPool() {
        while (!stopped) {
            int number = batches.incrementAndGet();
            BatchResult result = pool.run(
                    CALL_TIMEOUT, batch -> ResultCheck.records(POOL_ID, number).forEach(batch::send));
            Outcome outcome =
                    result.fold(() -> Outcome.COMMITTED, error -> Outcome.NOT_COMMITTED, error -> Outcome.IN_DOUBT);
            check.add(number, "pool", outcome, result.toString());
            pause();
        }
    }

    private void writeWithProducer(String transactionalId) {
        ProducerSettings settings = settings(transactionalId)
                .callTimeout(CALL_TIMEOUT)
                .property("max.block.ms", CALL_TIMEOUT.toMillis())
                .build();
        TransactionalProducer<String, Integer> producer =
                TransactionalProducer.create(settings, StringSerializer::new, IntegerSerializer::new);
        Supplier<TxnResult<TransactionalProducer<String, Integer>>> initialise = producer::init;
        try {
            while (!stopped) {
                try {
                    producer = TxnResult.repeat(initialise, () -> true).orElseThrow();
                    while (!stopped) {
                        write(producer.beginTransaction().orElseThrow());
                    }
                } catch (TxnException e) {
                    if (e.error().action() != Action.RECREATE) {
                        throw e;
                    }
                    initialise = producer::recreate;
                }
            }
        } finally {
            producer.close();
        }
    }

    /** Aborts some batches on purpose: a late or missing marker shows only between different outcomes. */
    @SuppressWarnings("FutureReturnValueIgnored") // The commit fails if a record was not sent.
    private void write(Transaction<String, Integer> transaction) {
        int number = batches.incrementAndGet();
        ResultCheck.records(transaction.transactionalId(), number).forEach(transaction::send);
        pause(); // Most faults then begin while the brokers have the records of an open transaction.
        if (number % ABORT_EVERY == 0) {
            check.add(number, "producer, abort", Outcome.NOT_COMMITTED, transaction.transactionalId());
            TxnResult.repeat(transaction::abort, () -> true).orElseThrow();
            return;
        }
        TxnResult<?> first = transaction.commit();
        TxnResult<?> last =
                hasAction(first, Action.RETRY_CALL) ? TxnResult.repeat(transaction::commit, () -> true) : first;
        String writer = outcome(first) == Outcome.IN_DOUBT ? "producer, after a doubt" : "producer";
        check.add(number, writer, outcome(last), transaction.transactionalId() + ": " + last);
        if (hasAction(last, Action.ABORT_AND_REPLAY)) {
            TxnResult.repeat(transaction::abort, () -> true).orElseThrow();
        } else {
            last.orElseThrow();
        }
    }

    private static Outcome outcome(TxnResult<?> commit) {
        return commit.error()
                .map(TxnError::inDoubt)
                .map(inDoubt -> inDoubt ? Outcome.IN_DOUBT : Outcome.NOT_COMMITTED)
                .orElse(Outcome.COMMITTED);
    }

    private static boolean hasAction(TxnResult<?> result, Action action) {
        return result.action().equals(Optional.of(action));
    }

    private static void pause() {
        try {
            Thread.sleep(PAUSE.toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("a writer was interrupted", e);
        }
    }
}
