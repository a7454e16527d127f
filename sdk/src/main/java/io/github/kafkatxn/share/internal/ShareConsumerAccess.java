package io.github.kafkatxn.share.internal;

import io.github.kafkatxn.internal.client.HeldBatches;
import io.github.kafkatxn.share.ShareAcknowledgements;
import io.github.kafkatxn.share.internal.strict.AcknowledgementHistory.TakenSet;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Gives the producer, the loop and the processor a part of a {@code TransactionalShareConsumer} that is no public API.
 * The consumer depends on this class, so the signatures name only its supertype. Thread-safe.
 */
public final class ShareConsumerAccess {
    private static volatile @Nullable Accessor accessor;

    /** Reaches private fields of the consumer and of its acknowledgements. */
    public interface Accessor {
        @Nullable
        HeldBatches<?, ?> heldBatches(AutoCloseable consumer);

        @Nullable
        TakenSet history(ShareAcknowledgements acknowledgements);

        void releaseCorruptBatches(AutoCloseable consumer);
    }

    private ShareConsumerAccess() {}

    /** The class of the consumer calls this when it is initialised, and so before any consumer exists. */
    public static void register(Accessor ofConsumers) {
        accessor = ofConsumers;
    }

    /**
     * Makes a consumer of {@code create} release each corrupt batch, as a strict one does. The client would reject it.
     */
    public static void releaseCorruptBatches(AutoCloseable consumer) {
        Objects.requireNonNull(accessor).releaseCorruptBatches(consumer);
    }

    /** {@return null unless the acknowledgements are from a consumer of {@code createStrict}} */
    public static @Nullable TakenSet history(ShareAcknowledgements acknowledgements) {
        Accessor registered = accessor;
        return registered == null ? null : registered.history(acknowledgements);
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
