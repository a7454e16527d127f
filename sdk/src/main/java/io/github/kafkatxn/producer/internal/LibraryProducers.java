package io.github.kafkatxn.producer.internal;

import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionalProducer;
import java.util.Objects;
import java.util.function.Supplier;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.Serializer;
import org.jspecify.annotations.Nullable;

/**
 * Creates the producers of loops, processors, the pool, the outbox and the calls for dead letters. These report their
 * failed transactions themselves, so their producers do not warn of an abort. Thread-safe.
 */
public final class LibraryProducers {
    private static volatile @Nullable Accessor accessor;

    /** Reaches a part of a producer that is no public API. */
    public interface Accessor {
        void silenceAborts(TransactionalProducer<?, ?> producer);
    }

    private LibraryProducers() {}

    /** The class of the producer calls this when it is initialised, and so before any producer exists. */
    public static void register(Accessor ofProducers) {
        accessor = ofProducers;
    }

    /** As {@link TransactionalProducer#create}, for serialized records. */
    public static TransactionalProducer<byte[], byte[]> create(ProducerSettings settings) {
        return create(settings, ByteArraySerializer::new, ByteArraySerializer::new);
    }

    /** As {@link TransactionalProducer#create}. */
    public static <K, V> TransactionalProducer<K, V> create(
            ProducerSettings settings,
            Supplier<? extends Serializer<? super K>> keySerializer,
            Supplier<? extends Serializer<? super V>> valueSerializer) {
        TransactionalProducer<K, V> producer = TransactionalProducer.create(settings, keySerializer, valueSerializer);
        Objects.requireNonNull(accessor).silenceAborts(producer);
        return producer;
    }
}
