package io.github.kafkatxn.processor.internal.commit;

import io.github.kafkatxn.producer.TransactionListener;
import io.github.kafkatxn.producer.internal.offsets.OffsetsListener;
import org.apache.kafka.common.Node;
import org.jspecify.annotations.Nullable;

/** Remembers what has become of the offset requests of one producer's open transaction. For its commit thread. */
final class OffsetRequests implements TransactionListener, OffsetsListener {
    private boolean unanswered;
    private @Nullable Node coordinator;

    /** A transaction begins. */
    void clear() {
        unanswered = false;
        coordinator = null;
    }

    @Override
    public void onUnanswered() {
        unanswered = true;
    }

    @Override
    public void onWritten(Node broker) {
        coordinator = broker;
    }

    boolean hasUnanswered() {
        return unanswered;
    }

    /** {@return the broker that has last written offsets; null also if kafka-clients has unknown internals} */
    @Nullable
    Node coordinator() {
        return coordinator;
    }
}
