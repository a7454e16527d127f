package io.github.kafkatxn.share.internal;

import io.github.kafkatxn.internal.client.HeldBatches;
import io.github.kafkatxn.share.TransactionalShareConsumer;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Gives the processor a part of a {@link TransactionalShareConsumer} that is no public API. Thread-safe. */
public final class ShareConsumerAccess {
    private static volatile @Nullable Accessor accessor;

    /** Reads a private field of the consumer. */
    public interface Accessor {
        <K, V> @Nullable HeldBatches<K, V> heldBatches(TransactionalShareConsumer<K, V> consumer);
    }

    private ShareConsumerAccess() {}

    /** The class of the consumer calls this when it is initialised, and so before any consumer exists. */
    public static void register(Accessor ofConsumers) {
        accessor = ofConsumers;
    }

    /** {@return null if this version of kafka-clients cannot fetch while it holds records} */
    public static <K, V> @Nullable HeldBatches<K, V> heldBatches(TransactionalShareConsumer<K, V> consumer) {
        return Objects.requireNonNull(accessor).heldBatches(consumer);
    }
}
