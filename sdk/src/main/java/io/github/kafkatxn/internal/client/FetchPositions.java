package io.github.kafkatxn.internal.client;

import static io.github.kafkatxn.internal.client.ConsumerInternals.read;

import java.lang.ref.WeakReference;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.Objects;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** Reads the positions of a consumer without a wait, and shows which of them come from a seek. */
public final class FetchPositions {
    /**
     * The offset of the next record that a consumer returns.
     *
     * @param sought whether a seek or a reset has set the position, and no poll has moved it since
     */
    public record Position(long offset, boolean sought) {}

    /** A {@code SubscriptionState}, and after kafka-clients 4.4 a {@code ConsumerSubscriptionState}. */
    private final WeakReference<Object> subscriptions;

    private final Method positionOrNull;
    private final Method isOffsetResetNeeded;
    private final Field offset;
    private final Field leaderEpoch;

    FetchPositions(Object delegate) throws ReflectiveOperationException {
        Object state = read(delegate, "subscriptions");
        this.subscriptions = new WeakReference<>(state);
        this.positionOrNull = state.getClass().getMethod("positionOrNull", TopicPartition.class);
        this.isOffsetResetNeeded = state.getClass().getMethod("isOffsetResetNeeded", TopicPartition.class);
        this.offset = ProducerInternals.field(positionOrNull.getReturnType(), "offset");
        this.leaderEpoch = ProducerInternals.field(positionOrNull.getReturnType(), "offsetEpoch");
        // If a later client refuses one of these calls, fail here instead of in a poll.
        position(new TopicPartition("", 0));
        awaitsReset(new TopicPartition("", 0));
    }

    /** {@return the position; null if the partition is not assigned, or has no position yet} */
    public @Nullable Position position(TopicPartition partition) {
        try {
            Object position = positionOrNull.invoke(Objects.requireNonNull(subscriptions.get()), partition);
            // A poll notes the leader epoch of the last record batch, and a seek to a plain offset has none.
            return position == null
                    ? null
                    : new Position(offset.getLong(position), Optional.empty().equals(leaderEpoch.get(position)));
        } catch (ReflectiveOperationException e) {
            throw unreadable(partition, e);
        }
    }

    /** {@return whether a partition has no position, because the consumer looks for its beginning or its end} */
    public boolean awaitsReset(TopicPartition partition) {
        try {
            return Boolean.TRUE.equals(
                    isOffsetResetNeeded.invoke(Objects.requireNonNull(subscriptions.get()), partition));
        } catch (ReflectiveOperationException e) {
            if (e instanceof InvocationTargetException && e.getCause() instanceof IllegalStateException) {
                return false; // The partition is not assigned.
            }
            throw unreadable(partition, e);
        }
    }

    private static IllegalStateException unreadable(TopicPartition partition, ReflectiveOperationException cause) {
        return new IllegalStateException("cannot read the position of the consumer in " + partition, cause);
    }
}
