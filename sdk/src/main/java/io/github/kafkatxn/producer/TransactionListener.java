package io.github.kafkatxn.producer;

import io.github.kafkatxn.result.Operation;
import io.github.kafkatxn.result.TxnError;
import java.util.Optional;

/**
 * Receives the events of transactions, for metrics and traces.
 *
 * <p>The thread that owns the transaction or closes the producer calls these methods, so an implementation must not
 * block. If several producers share a listener, as in a processor or a pool, it must be thread-safe. If it throws, the
 * producer logs the exception and continues. A producer has one open transaction at a time, so the transactional id
 * names the transaction. In a pool, the thread that has called {@code run} calls {@link #onBatchFailed}, and can call
 * {@link #onInDoubt}.
 */
public interface TransactionListener {

    /** How a transaction ended, as far as this producer knows. */
    enum Outcome {
        /** The coordinator has committed the transaction. */
        COMMITTED,
        /** The coordinator has aborted the transaction. */
        ABORTED,
        /**
         * The producer can no longer be used. The next producer with this transactional id ends the transaction.
         * <strong>If this producer has sent a commit, the transaction may have been committed.</strong>
         */
        ABANDONED
    }

    /** How input offsets were added to a transaction, and the reason if not by topic id. */
    enum OffsetsPath {
        /** By topic id: TxnOffsetCommit version 6 (KIP-1319). */
        TOPIC_IDS,
        /** By topic name, version 5: the group coordinator has no version 6. Its topic ids are compared afterwards. */
        OLD_COORDINATOR,
        /** By topic name, version 5: kafka-clients is older than 4.4. The topic ids are compared afterwards. */
        OLD_CLIENT,
        /** By topic name, version 5: the cluster has no id for one of the topics. */
        TOPIC_WITHOUT_ID,
        /** By {@code KafkaProducer}: the transaction is of version 1. Given topic ids are compared afterwards. */
        TRANSACTION_VERSION_1,
        /** By {@code KafkaProducer}: the internals of this version of kafka-clients are not known. */
        UNKNOWN_CLIENT
    }

    /**
     * A transaction has begun.
     *
     * @param transactionalId the producer's id
     */
    default void onBegin(String transactionalId) {}

    /**
     * A transaction has ended.
     *
     * @param transactionalId the producer's id
     * @param outcome how it ended
     * @param stats the number of its records, and its duration
     * @param error its failure, if there was one; can be empty for {@link Outcome#ABANDONED}
     */
    default void onEnd(String transactionalId, Outcome outcome, TransactionStats stats, Optional<TxnError> error) {}

    /**
     * The producer has received no final response to a commit, so the transaction may have been committed. To notice
     * all commits that are in doubt, also check {@link TxnError#inDoubt()} in {@link #onEnd}.
     *
     * <p>In a pool, the thread that called {@link TransactionPool#run} also calls this method, if it stops waiting
     * during the commit. That call can come just after {@link #onEnd}, because the commit runs on a thread of the pool.
     *
     * @param transactionalId the producer's id
     * @param error why the outcome is unknown
     */
    default void onInDoubt(String transactionalId, TxnError error) {}

    /**
     * {@link TransactionPool#run} is about to return {@code NotCommitted} or {@code InDoubt}. The thread that called
     * {@code run} calls this method, even if no producer could begin a transaction.
     *
     * @param transactionalId the id in the settings of the pool, without the suffix of a producer
     * @param error the error in the result
     */
    default void onBatchFailed(String transactionalId, TxnError error) {}

    /**
     * Input offsets have become part of the transaction.
     *
     * @param transactionalId the producer's id
     * @param path how they were sent
     */
    default void onOffsets(String transactionalId, OffsetsPath path) {}

    /**
     * Acknowledgements of a share consumer have become part of the transaction (KIP-1289).
     *
     * @param transactionalId the producer's id
     * @param records the number of acknowledged records
     */
    default void onShareAcknowledgements(String transactionalId, int records) {}

    /**
     * A call or one of its requests has failed. The producer waits and tries again, unless the call ends first.
     *
     * @param transactionalId the producer's id
     * @param operation the call
     * @param cause why the last attempt failed
     */
    default void onRetry(String transactionalId, Operation operation, Throwable cause) {}

    /**
     * {@link TransactionalProducer#recreate()} has replaced the client of the producer. The thread of that call calls
     * this method.
     *
     * @param transactionalId the producer's id
     */
    default void onRecreate(String transactionalId) {}
}
