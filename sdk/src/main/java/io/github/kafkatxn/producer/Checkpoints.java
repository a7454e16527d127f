package io.github.kafkatxn.producer;

import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnException;
import io.github.kafkatxn.result.TxnResult;
import java.util.Objects;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * The rules for the checkpoints of one producer. One thread at a time calls its methods.
 *
 * <p>The absence of a record is never a success, so no deletion of records or of the topic can make a program start
 * again by itself. And each transaction must begin where the last one has ended, so a program that continues from its
 * memory after a failure stops before it repeats or skips a part of its source.
 */
final class Checkpoints {
    /** @param checkpoint null if the partition has none */
    private record Last(TopicPartition partition, @Nullable String checkpoint) {}

    /** What a producer shares with its successors. Thread-safe. */
    static final class History {
        /**
         * The partition of the first read that has had an answer. A transaction does not name the partition of its
         * checkpoint, so with a second one, it could store the position of one source as that of the other.
         */
        private volatile @Nullable TopicPartition partition;

        /** A producer has read a checkpoint, or committed one. */
        private volatile boolean started;

        private volatile boolean asked;

        boolean hasAsked() {
            return asked;
        }
    }

    private final History history;

    /**
     * The checkpoint that this producer has read or committed last. Null until a read has succeeded, also in a
     * successor, because a commit in doubt may have succeeded.
     */
    private volatile @Nullable Last last;

    Checkpoints(History history) {
        this.history = history;
    }

    TxnResult<String> read(TransactionalProducer<?, ?> producer, TopicPartition partition) {
        history.asked = true;
        TxnError refusal = producer.checkReady().error().orElse(null);
        if (refusal != null) {
            return TxnResult.failure(CheckpointErrors.notReady(refusal));
        }
        last = null;
        TopicPartition own = history.partition;
        if (own != null && !own.equals(partition)) {
            return TxnResult.failure(CheckpointErrors.secondPartition(partition, own));
        }
        Optional<String> found;
        try {
            found = new CheckpointReader(producer, partition).read();
        } catch (TxnException e) {
            return TxnResult.failure(e.error());
        } catch (RuntimeException e) {
            return TxnResult.failure(producer.checkReady()
                    .error()
                    .map(CheckpointErrors::notReady)
                    .orElseGet(() -> CheckpointErrors.unreadable(e, producer.settings())));
        }
        if (found.isEmpty() && history.started) {
            return TxnResult.failure(CheckpointErrors.lost(partition));
        }
        remember(new Last(partition, found.orElse(null)));
        return found.map(TxnResult::success).orElseGet(() -> TxnResult.failure(CheckpointErrors.none(partition)));
    }

    private void remember(Last stored) {
        last = stored;
        history.partition = stored.partition;
        if (stored.checkpoint != null) {
            history.started = true;
        }
    }

    /** The checkpoints of one transaction. Only its owner calls these methods. */
    final class OfTransaction {
        private final Transaction<?, ?> transaction;
        private @Nullable Last pending;
        private int records;

        OfTransaction(Transaction<?, ?> transaction) {
            this.transaction = transaction;
        }

        void add(@Nullable String from, String next) {
            Last before = pending == null ? last : pending;
            if (before == null) {
                transaction.failWith(CheckpointErrors.notRead());
            } else if (!Objects.equals(from, before.checkpoint)) {
                transaction.failWith(CheckpointErrors.notLast(from, before.checkpoint));
            } else if (!CheckpointRecord.canStore(next)) {
                transaction.failWith(CheckpointErrors.invalidText());
            } else if (transaction.failure().isEmpty()) {
                pending = new Last(before.partition, next);
                long earlier = transaction.stats().records();
                var unused = CheckpointRecord.send(transaction, before.partition, transaction.transactionalId(), next);
                records += (int) (transaction.stats().records() - earlier);
            }
        }

        /** {@return how many records of the transaction are checkpoints} */
        int records() {
            return records;
        }

        void checkBeforeCommit() {
            if (history.asked && pending == null && transaction.stats().records() > 0) {
                transaction.failWith(CheckpointErrors.missing());
            }
        }

        void committed() {
            if (pending != null) {
                remember(pending);
            }
        }
    }
}
