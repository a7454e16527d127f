package io.github.kafkatxn.result;

import java.util.Optional;
import java.util.function.Function;

/**
 * The result of a call: a value, or an error in one of the five categories of KIP-1050.
 *
 * <p>Only the {@linkplain TxnError#action() action} of the error says what to do next, because errors of one category
 * can need different actions. One overload of {@code fold} requires a function for each category.
 *
 * <pre>{@code
 * TxnResult<TransactionStats> committed = transaction.commit();
 * committed.error().ifPresent(error -> {
 *     switch (error.action()) {
 *         case RETRY_CALL -> ...                 // commit again; an abort is not allowed
 *         case ABORT_AND_REPLAY -> ...           // transaction.abort(), seek to the committed offsets
 *         case ABORT_AND_RESET_POSITIONS -> ...  // transaction.abort(), seek to the committed offsets or the beginning
 *         case RECREATE -> ...                   // producer.recreate(), continue at the committed offsets
 *         case STOP -> ...                       // error.message() names what to change
 *     }
 * });
 * }</pre>
 *
 * <p>If a partition has no committed offset, seek to the first record that you have read from it. In a recreated topic,
 * seek to the beginning instead. {@link Action} has the complete steps.
 *
 * <p>Results are immutable and thread-safe. Only {@link #orElseThrow()} throws an exception.
 *
 * @param <T> the value of a success
 */
public sealed interface TxnResult<T> {

    /**
     * The call succeeded.
     *
     * @param value the value
     * @param <T> the type of the value
     */
    record Success<T>(T value) implements TxnResult<T> {}

    /**
     * A temporary error.
     *
     * @param failure the error
     * @param <T> the type that a successful call returns
     */
    record Retriable<T>(TxnError failure) implements TxnResult<T> {}

    /**
     * A temporary error. It ends after the client has looked up leaders, coordinators or topic ids again.
     *
     * @param failure the error
     * @param <T> the type that a successful call returns
     */
    record RefreshRetriable<T>(TxnError failure) implements TxnResult<T> {}

    /**
     * The transaction cannot be committed.
     *
     * @param failure the error
     * @param <T> the type that a successful call returns
     */
    record Abortable<T>(TxnError failure) implements TxnResult<T> {}

    /**
     * The client cannot recover from this error by itself.
     *
     * @param failure the error
     * @param <T> the type that a successful call returns
     */
    record ApplicationRecoverable<T>(TxnError failure) implements TxnResult<T> {}

    /**
     * A setting, a permission or a record is wrong.
     *
     * @param failure the error
     * @param <T> the type that a successful call returns
     */
    record InvalidConfiguration<T>(TxnError failure) implements TxnResult<T> {}

    /**
     * Creates the result of a successful call.
     *
     * @param value the value
     * @param <T> its type
     * @return the result
     */
    static <T> TxnResult<T> success(T value) {
        return new Success<>(value);
    }

    /**
     * Creates the result of a failed call. The category of the error selects the variant.
     *
     * @param error the error
     * @param <T> the type that a successful call returns
     * @return the result
     */
    static <T> TxnResult<T> failure(TxnError error) {
        return switch (error.category()) {
            case RETRIABLE -> new Retriable<>(error);
            case REFRESH_RETRIABLE -> new RefreshRetriable<>(error);
            case ABORTABLE -> new Abortable<>(error);
            case APPLICATION_RECOVERABLE -> new ApplicationRecoverable<>(error);
            case INVALID_CONFIGURATION -> new InvalidConfiguration<>(error);
        };
    }

    /**
     * Calls the function that matches this result.
     *
     * @param onSuccess for {@link Success}, with its value
     * @param onRetriable for {@link Retriable}
     * @param onRefreshRetriable for {@link RefreshRetriable}
     * @param onAbortable for {@link Abortable}
     * @param onApplicationRecoverable for {@link ApplicationRecoverable}
     * @param onInvalidConfiguration for {@link InvalidConfiguration}
     * @param <R> the type that the functions return
     * @return the return value of the function
     */
    default <R> R fold(
            Function<? super T, ? extends R> onSuccess,
            Function<? super TxnError, ? extends R> onRetriable,
            Function<? super TxnError, ? extends R> onRefreshRetriable,
            Function<? super TxnError, ? extends R> onAbortable,
            Function<? super TxnError, ? extends R> onApplicationRecoverable,
            Function<? super TxnError, ? extends R> onInvalidConfiguration) {
        if (this instanceof Success<T> success) {
            return onSuccess.apply(success.value());
        } else if (this instanceof Retriable<T> retriable) {
            return onRetriable.apply(retriable.failure());
        } else if (this instanceof RefreshRetriable<T> refresh) {
            return onRefreshRetriable.apply(refresh.failure());
        } else if (this instanceof Abortable<T> abortable) {
            return onAbortable.apply(abortable.failure());
        } else if (this instanceof ApplicationRecoverable<T> recoverable) {
            return onApplicationRecoverable.apply(recoverable.failure());
        }
        return onInvalidConfiguration.apply(((InvalidConfiguration<T>) this).failure());
    }

    /**
     * Calls one function for a success, and the other for any failure.
     *
     * @param onSuccess for {@link Success}, with its value
     * @param onFailure for all other variants
     * @param <R> the type that the functions return
     * @return the return value of the function
     */
    default <R> R fold(Function<? super T, ? extends R> onSuccess, Function<? super TxnError, ? extends R> onFailure) {
        return fold(onSuccess, onFailure, onFailure, onFailure, onFailure, onFailure);
    }

    /** {@return whether the call succeeded} */
    default boolean isSuccess() {
        return this instanceof Success<T>;
    }

    /** {@return the error, or empty after a success} */
    default Optional<TxnError> error() {
        return fold(value -> Optional.empty(), Optional::of);
    }

    /** {@return the action of the error, or empty after a success} */
    default Optional<Action> action() {
        return error().map(TxnError::action);
    }

    /**
     * Returns the value, or throws an exception.
     *
     * @return the value
     * @throws TxnException if the call failed; contains the {@link TxnError}
     */
    default T orElseThrow() {
        if (this instanceof Success<T> success) {
            return success.value();
        }
        throw new TxnException(error().orElseThrow());
    }
}
