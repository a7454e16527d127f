package io.github.kafkatxn.processor.internal.input;

import io.github.kafkatxn.processor.internal.core.PartitionQueue;
import java.time.Duration;
import java.util.Collection;

/** Removes partitions from the lane, with their uncommitted records. */
@FunctionalInterface
public interface PartitionRelease {
    /** First waits up to the limit until the running transforms have ended and their outputs are committed. */
    void release(Collection<PartitionQueue> queues, Duration limit) throws InterruptedException;
}
