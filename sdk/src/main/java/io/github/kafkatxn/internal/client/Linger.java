package io.github.kafkatxn.internal.client;

import static io.github.kafkatxn.internal.client.ProducerInternals.field;

import java.lang.reflect.Field;
import java.util.Objects;
import java.util.function.IntConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.internals.RecordAccumulator;
import org.apache.kafka.clients.producer.internals.Sender;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Changes {@code linger.ms} of a running {@link KafkaProducer}, which has no API for that. */
public final class Linger {
    private static final Logger LOG = LoggerFactory.getLogger(Linger.class);

    private final Object accumulator;
    private final Sender sender;
    private final Field linger;

    /** Throws if this version of kafka-clients has other fields, or if the JVM refuses to change a final field. */
    private Linger(Producer<?, ?> producer) throws ReflectiveOperationException {
        accumulator =
                Objects.requireNonNull(field(KafkaProducer.class, "accumulator").get(producer));
        sender = (Sender)
                Objects.requireNonNull(field(KafkaProducer.class, "sender").get(producer));
        linger = field(RecordAccumulator.class, "lingerMs");
        linger.setInt(accumulator, linger.getInt(accumulator));
        sender.wakeup();
    }

    /** {@return a setter for {@code linger.ms}} If this version of kafka-clients has other fields, it does nothing. */
    public static IntConsumer of(Producer<?, ?> producer) {
        try {
            return new Linger(producer)::set;
        } catch (ReflectiveOperationException | RuntimeException | LinkageError e) {
            LOG.info("Cannot change linger.ms of a running producer ({}). A backlog is slower", e.toString());
            return _ -> {};
        }
    }

    private void set(int millis) {
        try {
            linger.setInt(accumulator, millis);
        } catch (IllegalAccessException e) {
            throw new IllegalStateException("the field was writable before", e);
        }
        // The I/O thread may sleep until the end of a longer linger.
        sender.wakeup();
    }
}
