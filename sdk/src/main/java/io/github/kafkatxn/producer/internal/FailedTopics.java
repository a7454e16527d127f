package io.github.kafkatxn.producer.internal;

import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.result.TxnError;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Tells the outbox in which topic a record has stopped its transaction. Thread-safe. */
public final class FailedTopics {
    private static volatile @Nullable Accessor accessor;

    /** Reaches a part of a transaction that is no public API. */
    public interface Accessor {
        @Nullable
        String topicOf(Transaction<?, ?> transaction, TxnError error);
    }

    private FailedTopics() {}

    /** The class of the transaction calls this when it is initialised, and so before any transaction exists. */
    public static void register(Accessor ofTransactions) {
        accessor = ofTransactions;
    }

    /**
     * {@return the topic of the record whose failure is this error of the transaction} Null unless the action is
     * {@code STOP}, and for a {@code TopicAuthorizationException}, which has its topics itself.
     */
    public static @Nullable String of(Transaction<?, ?> transaction, TxnError error) {
        return Objects.requireNonNull(accessor).topicOf(transaction, error);
    }
}
