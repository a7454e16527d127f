package io.github.kafkatxn.internal.admin;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.TransactionalIdNotFoundException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.errors.UnsupportedVersionException;

/**
 * What the brokers say about one topic, partition or group. It may not have arrived yet. The methods that return its
 * content wait for it, at most until the deadline of the question or an interrupt. Thread-safe.
 *
 * @param <T> the type of the value
 */
public final class Answer<T> {
    /** The kinds of answers that callers treat differently. */
    public enum Kind {
        VALUE,
        /** The topic, the partition, the group or the transactional id does not exist. */
        MISSING,
        /** The principal lacks an ACL. */
        NOT_ALLOWED,
        /** The brokers do not have the request. */
        NOT_SUPPORTED,
        /** No broker has answered in time, or the partition has no leader. A later attempt may succeed. */
        UNAVAILABLE,
        /** Any other error, such as a failed login, an invalid name, or a policy of the brokers. */
        REFUSED;

        /** {@return the kind of an answer that has failed with this exception} */
        public static Kind of(Throwable thrown) {
            return switch (unwrap(thrown)) {
                case UnknownTopicOrPartitionException _,
                        GroupIdNotFoundException _,
                        TransactionalIdNotFoundException _ -> MISSING;
                case AuthorizationException _ -> NOT_ALLOWED;
                case UnsupportedVersionException _ -> NOT_SUPPORTED;
                case RetriableException _ -> UNAVAILABLE;
                default -> REFUSED;
            };
        }
    }

    private final CompletableFuture<T> future;
    private final Wait wait;

    Answer(CompletableFuture<T> future, Wait wait) {
        this.future = future;
        this.wait = wait;
    }

    /**
     * {@return the value}
     *
     * @throws KafkaException the error of the broker, or a {@code TimeoutException} if no answer arrives in time
     */
    public T get() {
        if (!wait.until(future)) {
            throw wait.noAnswer();
        }
        try {
            return future.join();
        } catch (CompletionException e) {
            throw unwrap(e);
        }
    }

    /** Like {@link #get}, but empty if the answer has one of these kinds. */
    public Optional<T> unless(Kind... kinds) {
        try {
            return Optional.of(get());
        } catch (KafkaException e) {
            if (List.of(kinds).contains(Kind.of(e))) {
                return Optional.empty();
            }
            throw e;
        }
    }

    /** {@return the value; empty for all other kinds} */
    public Optional<T> value() {
        return unless(Kind.values());
    }

    /** {@return the exception of {@link #get}; empty for a value} */
    public Optional<KafkaException> failure() {
        try {
            var _ = get();
            return Optional.empty();
        } catch (KafkaException e) {
            return Optional.of(e);
        }
    }

    public Kind kind() {
        return failure().map(Kind::of).orElse(Kind.VALUE);
    }

    /** {@return this answer with another value} Does not wait. */
    public <U> Answer<U> map(Function<? super T, ? extends U> function) {
        return new Answer<>(future.thenApply(function), wait);
    }

    /** {@return this answer, or the value if the answer has that kind} Does not wait. */
    public Answer<T> orIf(Kind kind, T value) {
        return new Answer<>(
                future.exceptionallyCompose(failure -> Kind.of(failure) == kind
                        ? CompletableFuture.completedFuture(value)
                        : CompletableFuture.failedFuture(failure)),
                wait);
    }

    /** {@return the answer to a question that needs this value} Does not wait. */
    public <U> Answer<U> then(Function<? super T, Answer<U>> next) {
        return new Answer<>(future.thenCompose(value -> next.apply(value).future), wait);
    }

    /** {@return the answer for a caller that must not wait} Its callbacks run on the thread of the admin client. */
    public CompletableFuture<T> future() {
        return future;
    }

    private static KafkaException unwrap(Throwable thrown) {
        Throwable cause =
                thrown instanceof CompletionException ? Objects.requireNonNullElse(thrown.getCause(), thrown) : thrown;
        return cause instanceof KafkaException failure ? failure : new KafkaException(cause);
    }
}
