package io.github.kafkatxn.share.internal;

import io.github.kafkatxn.internal.client.HeldBatches;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Gives the loop and the processor a part of a {@code TransactionalShareConsumer} that is no public API. The consumer
 * depends on this class, so the signatures name only its supertype. Thread-safe.
 */
public final class ShareConsumerAccess {
    private static volatile @Nullable Accessor accessor;

    /** Reads a private field of the consumer. */
    public interface Accessor {
        @Nullable
        HeldBatches<?, ?> heldBatches(AutoCloseable consumer);
    }

    private ShareConsumerAccess() {}

    /** The class of the consumer calls this when it is initialised, and so before any consumer exists. */
    public static void register(Accessor ofConsumers) {
        accessor = ofConsumers;
    }

    /**
     * {@return null if this version of kafka-clients cannot fetch while it holds records}
     *
     * @param consumer a {@code TransactionalShareConsumer<K, V>}
     */
    @SuppressWarnings("unchecked")
    public static <K, V> @Nullable HeldBatches<K, V> heldBatches(AutoCloseable consumer) {
        return (HeldBatches<K, V>) Objects.requireNonNull(accessor).heldBatches(consumer);
    }
}
