package io.github.kafkatxn.producer.internal;

import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnResult;
import java.util.Objects;
import java.util.function.Supplier;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.Serializer;
import org.jspecify.annotations.Nullable;

/**
 * Gives loops, processors, the pool, the outbox and the calls for dead letters the parts of the producer that are no
 * public API. Thread-safe.
 */
public final class ProducerAccess {
    private static volatile @Nullable Accessor accessor;

    /** Reaches the package-private members. */
    public interface Accessor {
        void silenceAborts(TransactionalProducer<?, ?> producer);

        TxnResult<?> checkReady(TransactionalProducer<?, ?> producer);

        @Nullable
        String failedTopic(Transaction<?, ?> transaction, TxnError error);
    }

    private ProducerAccess() {}

    /** The class of the producers calls this when it is initialised, and so before any producer exists. */
    public static void register(Accessor ofProducers) {
        accessor = ofProducers;
    }

    /** The same as the other {@code create}, for serialized records. */
    public static TransactionalProducer<byte[], byte[]> create(ProducerSettings settings) {
        return create(settings, ByteArraySerializer::new, ByteArraySerializer::new);
    }

    /**
     * As {@link TransactionalProducer#create}, but the producer does not warn of an abort. The parts of this library
     * report their failed transactions themselves.
     */
    public static <K, V> TransactionalProducer<K, V> create(
            ProducerSettings settings,
            Supplier<? extends Serializer<? super K>> keySerializer,
            Supplier<? extends Serializer<? super V>> valueSerializer) {
        TransactionalProducer<K, V> producer = TransactionalProducer.create(settings, keySerializer, valueSerializer);
        accessor().silenceAborts(producer);
        return producer;
    }

    /** {@return a success if the producer can begin a transaction now} Sends no request, and does not block. */
    public static TxnResult<?> checkReady(TransactionalProducer<?, ?> producer) {
        return accessor().checkReady(producer);
    }

    /**
     * {@return the topic of the record whose failure is this error of the transaction} Null unless the action is
     * {@code STOP}, and for a {@code TopicAuthorizationException}, which has its topics itself.
     */
    public static @Nullable String failedTopic(Transaction<?, ?> transaction, TxnError error) {
        return accessor().failedTopic(transaction, error);
    }

    private static Accessor accessor() {
        return Objects.requireNonNull(accessor);
    }
}
