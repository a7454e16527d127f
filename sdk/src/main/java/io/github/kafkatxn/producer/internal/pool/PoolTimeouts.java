package io.github.kafkatxn.producer.internal.pool;

import io.github.kafkatxn.producer.internal.Replicas;
import io.github.kafkatxn.producer.internal.core.BareProducer;
import java.util.List;
import org.apache.kafka.common.PartitionInfo;

/**
 * Decides whether the producers of a pool need long transactions, because of too few {@link Replicas}, or of a batch
 * that does not fit into a short one. The call timeout stays short, so the deadline of a caller, or other waiting
 * batches, still end an attempt. Thread-safe.
 */
public final class PoolTimeouts {
    private final Replicas replicas = new Replicas();
    private volatile boolean mayOutlastOutage;
    private volatile boolean hasLongBatches;

    /** @param mayOutlastOutage false if the application has set {@code transaction.timeout.ms} */
    public PoolTimeouts(boolean mayOutlastOutage) {
        this.mayOutlastOutage = mayOutlastOutage;
    }

    boolean outlastOutage() {
        return mayOutlastOutage && (hasLongBatches || replicas.hasSeenOne());
    }

    /**
     * The parts of a batch have arrived one by one, but the transaction has timed out. Each further attempt would too.
     * An outage does not cause this, because it ends the wait for one part earlier.
     */
    void batchOutlastedTransaction() {
        hasLongBatches = true;
    }

    void committed(BareProducer<?, ?> producer, PendingBatch batch) {
        if (mayOutlastOutage && !replicas.hasSeenOne()) {
            note(replicas, producer, batch);
        }
    }

    /** The producer has just sent to the topics of the batch, so it knows them without a request. */
    static void note(Replicas replicas, BareProducer<?, ?> producer, PendingBatch batch) {
        for (String topic : batch.topics()) {
            replicas.note(producer.partitionsFor(topic).<List<PartitionInfo>>fold(found -> found, _ -> List.of()));
        }
    }

    /** The long timeout is above {@code transaction.max.timeout.ms} of the brokers. */
    void refused() {
        mayOutlastOutage = false;
    }
}
