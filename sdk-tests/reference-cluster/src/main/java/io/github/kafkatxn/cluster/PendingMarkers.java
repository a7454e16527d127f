package io.github.kafkatxn.cluster;

import io.github.kafkatxn.cluster.internal.txn.TransactionMetadata;
import io.github.kafkatxn.cluster.internal.txn.TransactionState;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;

/**
 * Waits for the markers of the transactions that have ended before the call. A coordinator answers EndTxn before it
 * sends them. Aborts count too, because their records hold back the last stable offset. Thread-safe.
 */
final class PendingMarkers {
    /** Short, because a test may hold the markers back. */
    private static final Duration BRIEFLY = Duration.ofSeconds(2);

    private static final int POLL_MILLIS = 5;

    private final Supplier<List<TransactionMetadata>> transactions;

    /** Tells a transaction from the next one of its producer. */
    private record Ended(long producerId, short epoch, long startMs) {}

    PendingMarkers(Supplier<List<TransactionMetadata>> transactions) {
        this.transactions = transactions;
    }

    /** Waits up to 2 seconds for the markers of all partitions. */
    void awaitAll() {
        awaitMarkers(_ -> true, BRIEFLY);
    }

    void awaitCommits(Duration limit) {
        awaitMarkers(transaction -> transaction.state() == TransactionState.PREPARE_COMMIT, limit);
    }

    /** Waits up to 2 seconds for the markers of one partition. */
    void awaitIn(TopicPartition partition) {
        awaitMarkers(transaction -> transaction.partitions().contains(partition), BRIEFLY);
    }

    private void awaitMarkers(Predicate<TransactionMetadata> relevant, Duration limit) {
        long start = System.nanoTime();
        Set<Ended> pending = ended(relevant);
        while (!pending.isEmpty() && System.nanoTime() - start < limit.toNanos()) {
            pause();
            pending.retainAll(ended(relevant));
        }
    }

    private Set<Ended> ended(Predicate<TransactionMetadata> relevant) {
        return transactions.get().stream()
                .filter(each -> each.state() == TransactionState.PREPARE_COMMIT
                        || each.state() == TransactionState.PREPARE_ABORT)
                .filter(relevant)
                .map(each -> new Ended(each.producerId(), each.epoch(), each.startMs()))
                .collect(Collectors.toCollection(HashSet::new));
    }

    /** Gives the nodes time between two readings of their state. */
    synchronized void pause() {
        try {
            TimeUnit.MILLISECONDS.timedWait(this, POLL_MILLIS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while waiting for the cluster", e);
        }
    }
}
