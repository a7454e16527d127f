package io.github.kafkatxn.processor;

import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.result.TxnError;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Reads the input topics of a lane, as a member of a consumer group or of a share group. The thread of the lane calls
 * the methods, unless they say otherwise.
 */
interface Input {

    /** Reads records and gives them to the lane. Returns after a short time even if there are none. */
    void poll() throws InterruptedException;

    /**
     * Supports the commit threads while the lane does not poll, for example by renewing locks. If there is nothing to
     * do, waits at most {@code timeout}.
     */
    void serve(Duration timeout) throws InterruptedException;

    /**
     * Adds the offsets or acknowledgements of a batch to its transaction. Called by the thread that commits it.
     *
     * @return the error, or null
     */
    @Nullable
    TxnError addToTransaction(Transaction<?, ?> transaction, TransactionContents batch) throws InterruptedException;

    /** The transaction of the batch is committed. Called by the thread that has committed it. */
    void committed(TransactionContents batch);

    /**
     * The transaction of the batch is aborted, and its outputs will be sent again. Called by the thread that has
     * aborted it.
     *
     * @param error why it was aborted
     */
    void notCommitted(TransactionContents batch, TxnError error) throws InterruptedException;

    /**
     * Finds out whether a transaction was committed, if the coordinator did not answer its commit. A new producer with
     * the same transactional id has already ended the transaction. Called by the thread that commits.
     *
     * @return whether it was committed; empty if the lane stops before that is known
     */
    Optional<Boolean> wasCommitted(TransactionContents batch) throws InterruptedException;

    /** Shortens the waits of the lane's thread during a stop. Any thread may call this. */
    void wakeup();

    /** Leaves the group. */
    void close(Duration timeout);
}
