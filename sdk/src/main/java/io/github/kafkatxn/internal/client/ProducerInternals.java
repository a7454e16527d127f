package io.github.kafkatxn.internal.client;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.common.Node;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the producer id, the epoch and the transaction version of a {@link KafkaProducer}, which has no API for them.
 *
 * <p>The constructor checks that this version of kafka-clients has the expected fields and methods. Any thread may read
 * them.
 */
public final class ProducerInternals {
    private static final Logger LOG = LoggerFactory.getLogger(ProducerInternals.class);
    private static final AtomicBoolean WARNED = new AtomicBoolean();

    private final Object transactionManager;
    private final Method identity;
    private final Method version2;
    private final Field transactionStarted;
    private final Field groupCoordinator;
    private final Field producerId;
    private final Field epoch;
    private final Optional<ProducerMetadata> metadata;

    private ProducerInternals(Producer<?, ?> producer) throws ReflectiveOperationException {
        transactionManager = Objects.requireNonNull(
                accessible(KafkaProducer.class.getDeclaredField("transactionManager"))
                        .get(producer),
                "transactionManager");
        Class<?> type = transactionManager.getClass();
        identity = type.getDeclaredMethod("producerIdAndEpoch");
        identity.setAccessible(true);
        version2 = type.getDeclaredMethod("isTransactionV2Enabled");
        version2.setAccessible(true);
        transactionStarted = accessible(type.getDeclaredField("transactionStarted"));
        groupCoordinator = accessible(type.getDeclaredField("consumerGroupCoordinator"));
        producerId = accessible(identity.getReturnType().getDeclaredField("producerId"));
        epoch = accessible(identity.getReturnType().getDeclaredField("epoch"));
        transactionStarted.getBoolean(transactionManager);
        readIdentity();
        readVersion2();
        metadata = ProducerMetadata.of(producer);
    }

    /**
     * Identifies the producer in requests.
     *
     * @param producerId the producer id
     * @param epoch the producer epoch of the open transaction
     */
    public record Identity(long producerId, short epoch) {}

    /**
     * Finds the internals of a producer. If kafka-clients has other internals than expected, this logs a warning once
     * per JVM.
     *
     * @param producer a transactional producer
     * @return the internals, or empty if they are unknown
     */
    public static Optional<ProducerInternals> of(Producer<?, ?> producer) {
        try {
            if (producer instanceof KafkaProducer) {
                return Optional.of(new ProducerInternals(producer));
            }
            warnOnce("it is a " + producer.getClass().getName());
        } catch (ReflectiveOperationException | RuntimeException | LinkageError e) {
            warnOnce(e.toString());
        }
        return Optional.empty();
    }

    /**
     * {@return whether the open transaction has version 2 (KIP-890)} In version 2, brokers add partitions and groups to
     * the transaction when they receive the first records or offsets.
     */
    public boolean isTransactionVersion2() {
        try {
            return readVersion2();
        } catch (ReflectiveOperationException e) {
            throw changed(e);
        }
    }

    /** {@return the producer id and epoch in the open transaction} */
    public Identity identity() {
        try {
            return readIdentity();
        } catch (ReflectiveOperationException e) {
            throw changed(e);
        }
    }

    /** {@return the metadata of the producer, or empty if it cannot be read} */
    public Optional<ProducerMetadata> metadata() {
        return metadata;
    }

    /** {@return the broker to which the producer has last sent offsets} */
    public Optional<Node> groupCoordinator() {
        try {
            return Optional.ofNullable((Node) groupCoordinator.get(transactionManager));
        } catch (ReflectiveOperationException e) {
            throw changed(e);
        }
    }

    /**
     * Makes the producer send EndTxn at the end of the transaction, even if it has sent no records itself. Call this
     * before you send other requests for the transaction.
     */
    public void markTransactionStarted() {
        try {
            transactionStarted.setBoolean(transactionManager, true);
        } catch (ReflectiveOperationException e) {
            throw changed(e);
        }
    }

    /**
     * {@return whether KafkaProducer can still send requests} An {@code OutOfMemoryError} can end its I/O thread. All
     * calls then time out.
     *
     * @param producer the producer
     */
    public static boolean isRunning(Producer<?, ?> producer) {
        try {
            return !(producer instanceof KafkaProducer)
                    || !(accessible(KafkaProducer.class.getDeclaredField("ioThread"))
                                    .get(producer)
                            instanceof Thread thread)
                    || thread.isAlive();
        } catch (ReflectiveOperationException | RuntimeException _) {
            return true;
        }
    }

    private boolean readVersion2() throws ReflectiveOperationException {
        return (boolean) Objects.requireNonNull(version2.invoke(transactionManager));
    }

    private Identity readIdentity() throws ReflectiveOperationException {
        Object current = Objects.requireNonNull(identity.invoke(transactionManager));
        return new Identity(producerId.getLong(current), epoch.getShort(current));
    }

    /** {@return a field of a class of the producer, made accessible} */
    static Field field(Class<?> owner, String name) throws NoSuchFieldException {
        return accessible(owner.getDeclaredField(name));
    }

    private static Field accessible(Field field) {
        field.setAccessible(true);
        return field;
    }

    private static IllegalStateException changed(ReflectiveOperationException e) {
        return new IllegalStateException("cannot read the internals of KafkaProducer any more", e);
    }

    /**
     * Logs a warning, once per JVM, that kafka-clients has other internals than expected.
     *
     * @param why the missing field or method
     */
    public static void warnOnce(String why) {
        if (WARNED.compareAndSet(false, true)) {
            LOG.warn(
                    "The internals of KafkaProducer differ from those in kafka-clients "
                            + ClientVersion.RECOMMENDED + ": {}. KafkaProducer therefore sends"
                            + " the input offsets itself. It does not know which topic ids the consumer has read,"
                            + " reports one error for all partitions,"
                            + " and can delay an abort after an input topic was deleted. To avoid this, use"
                            + " kafka-clients " + ClientVersion.RECOMMENDED + ".",
                    why);
        }
    }
}
