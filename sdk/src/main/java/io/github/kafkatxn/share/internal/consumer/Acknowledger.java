package io.github.kafkatxn.share.internal.consumer;

import org.apache.kafka.clients.consumer.AcknowledgeType;

/** Acknowledges one record in a consumer, which replaces its earlier acknowledgement. */
public interface Acknowledger {
    void acknowledge(AcknowledgeType type);
}
