package io.github.kafkatxn.processor.internal.core;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Holds back a few records that have not run yet, so that the {@link DeadLetterGuard} can later see a success. The
 * guard allows only a limited number of dead letters in a row, because an outage could be their cause, and then waits
 * until a record succeeds. But the records of a failing key wait for each other, while those of other keys run ahead.
 * At the end of a backlog, only bad records would be left, and none could succeed.
 *
 * <p>So the last records of a partition wait until the guard needs a success. This delays no commit: a partition
 * commits in order, so their outputs could not be committed before the earlier records of the failing key.
 */
final class ReservedRecords {
    private final List<PartitionQueue> partitions;
    private final DeadLetterGuard guard;
    private final Set<PartitionQueue> keeping = new LinkedHashSet<>();
    private @Nullable BufferedRecord lastCalled;

    ReservedRecords(List<PartitionQueue> partitions, DeadLetterGuard guard) {
        this.partitions = partitions;
        this.guard = guard;
    }

    /**
     * {@return whether this record, which has not run yet, must wait although a worker is free} The later records of
     * its partition then wait too. After many failures in a row, the success of this record shows that no outage has
     * caused them.
     */
    boolean keeps(BufferedRecord record) {
        long limit = guard.limit();
        long needed = Math.ceilDiv(record.queue.backlog.behindFailures(), limit);
        if (record.queue.sizeFrom(record) > needed || behindFailures() <= 2 * limit) {
            return false;
        }
        if (guard.needsSuccess() && (lastCalled == null || !lastCalled.is(RecordState.RUNNING))) {
            lastCalled = record;
            return false;
        }
        keeping.add(record.queue);
        return true;
    }

    private long behindFailures() {
        return partitions.stream()
                .mapToLong(queue -> queue.backlog.behindFailures())
                .sum();
    }

    /**
     * Returns the partitions whose last records were held back, so that the scheduler tries them again. Call this when
     * a transform has ended. If that transform has failed, the {@link DeadLetterGuard} may now need a success as
     * evidence that there is no outage, before it allows more dead letters. A record that was held back can provide it.
     */
    @SuppressWarnings("MixedMutabilityReturnType") // Callers only read the result.
    List<PartitionQueue> reconsider() {
        if (keeping.isEmpty()) {
            return List.of();
        }
        List<PartitionQueue> queues = new ArrayList<>(keeping);
        keeping.clear();
        return queues;
    }
}
