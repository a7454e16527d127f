package io.github.kafkatxn.internal.client;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.Objects;
import java.util.Optional;
import org.apache.kafka.clients.Metadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.common.Cluster;
import org.apache.kafka.common.KafkaException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The cluster that a {@link KafkaProducer} currently uses. Thread-safe. */
public final class ProducerMetadata {
    private static final Logger LOG = LoggerFactory.getLogger(ProducerMetadata.class);

    private final Metadata metadata;
    private final Object sender;
    private final Method wakeup;

    private ProducerMetadata(Producer<?, ?> producer) throws ReflectiveOperationException {
        metadata = (Metadata) read(producer, "metadata");
        sender = read(producer, "sender");
        wakeup = sender.getClass().getMethod("wakeup");
    }

    /** {@return the metadata of a producer, or empty if kafka-clients has other fields than expected} */
    static Optional<ProducerMetadata> of(Producer<?, ?> producer) {
        try {
            return Optional.of(new ProducerMetadata(producer));
        } catch (ReflectiveOperationException | RuntimeException | LinkageError e) {
            LOG.info(
                    "Cannot read the metadata of KafkaProducer ({}). The connections for offsets and share"
                            + " acknowledgements start at bootstrap.servers.",
                    e.toString());
            return Optional.empty();
        }
    }

    /** {@return the brokers and the cluster id, or empty while the producer knows only its bootstrap addresses} */
    public Optional<Cluster> cluster() {
        Cluster cluster = metadata.fetch();
        return cluster.isBootstrapConfigured() || cluster.nodes().isEmpty() ? Optional.empty() : Optional.of(cluster);
    }

    /** Makes the producer fetch its metadata. If none of its brokers answers, it bootstraps again. Does not wait. */
    public void requestUpdate() {
        metadata.requestUpdate(false);
        try {
            wakeup.invoke(sender);
        } catch (ReflectiveOperationException e) {
            throw new KafkaException("cannot wake the I/O thread of KafkaProducer", e);
        }
    }

    private static Object read(Producer<?, ?> producer, String name) throws ReflectiveOperationException {
        Field field = KafkaProducer.class.getDeclaredField(name);
        field.setAccessible(true);
        return Objects.requireNonNull(field.get(producer), name);
    }
}
