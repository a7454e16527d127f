package io.github.kafkatxn.internal.client;

import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Gives a producer its {@link SpacedClient}. This class also loads if kafka-clients lacks the types of that one. */
final class SpacingSetup {
    private static final Logger LOG = LoggerFactory.getLogger(SpacingSetup.class);
    private static final AtomicBoolean LOGGED = new AtomicBoolean();

    private SpacingSetup() {}

    /** Call this before the producer's first transaction. If it fails, the producer works without waits. */
    static void install(KafkaProducer<?, ?> producer) {
        try {
            SpacedClient.install(producer);
        } catch (ReflectiveOperationException | RuntimeException | LinkageError e) {
            logOnce(e);
        }
    }

    static void logOnce(Throwable cause) {
        if (LOGGED.compareAndSet(false, true)) {
            LOG.warn(
                    "Cannot space the requests of KafkaProducer ({}). Small transactions are slower.",
                    cause.toString());
        }
    }
}
