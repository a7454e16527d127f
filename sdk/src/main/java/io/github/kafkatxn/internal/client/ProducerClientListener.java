package io.github.kafkatxn.internal.client;

import org.apache.kafka.clients.producer.Producer;

/**
 * A producer calls those of its listeners that also implement this interface, for each of its Kafka clients. A client
 * can be created before its predecessor with the same {@code client.id} is closed.
 */
public interface ProducerClientListener {
    /** The producer has created this client, but has not initialised it yet. */
    void onClientCreated(Producer<?, ?> client);

    /** The producer has closed this client. Any thread can call this. */
    default void onClientClosed(Producer<?, ?> client) {}
}
