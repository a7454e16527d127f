package io.github.kafkatxn.processor.internal.core;

import java.time.Duration;
import java.util.List;

/**
 * Decides how many further records a member of a share group acquires while it still has some. It does so only for
 * workers that slow or failed records leave idle. Quick records get their commit first, so that one transaction has a
 * whole acquisition.
 *
 * <p>The lane acquires nothing while as many records as workers wait for their commit, because the brokers are then
 * slow or unavailable. The same holds while a record waits for the ledger or for its turn to run alone, because a crash
 * would cost further records a delivery.
 */
final class AcquisitionRoom {
    /**
     * The lane stops acquiring when it has this many records more than workers without a success since their poll. They
     * can be a run of bad records. But in an outage of everything, each restart would cost them all a delivery.
     */
    static final int MOST_WITHOUT_SUCCESS = 200;

    private static final long SLOW = Duration.ofMillis(100).toNanos();

    private final List<PartitionQueue> records;
    private final int workers;
    private final AcquisitionSize size;
    private long lastSuccess = Times.AT_ONCE;

    /** Each queue has one record. */
    AcquisitionRoom(List<PartitionQueue> records, int workers, AcquisitionSize size) {
        this.records = records;
        this.workers = workers;
        this.size = size;
    }

    /** Only a commit proves a success, because the brokers can reject the outputs of a transform. */
    void committed(TransactionContents transaction, long now) {
        if (transaction.records.size() > transaction.failed.size()) {
            lastSuccess = now;
        }
    }

    boolean hasSucceededSince(long time) {
        return lastSuccess >= time;
    }

    /** {@return how many records the next poll may add; 0 if the lane must not poll} */
    int room(long now) {
        int running = 0;
        int uncommitted = 0;
        int withoutSuccess = 0;
        long bytes = 0;
        boolean hasSlowRecords = false;
        for (PartitionQueue queue : records) {
            BufferedRecord record = queue.oldest();
            if (record == null || record.is(RecordState.WAITING)) {
                // The record needs a worker, at the latest when the input has passed it on.
                return 0;
            }
            bytes += record.size + queue.outputBytes;
            if (record.hasOutputs()) {
                uncommitted++;
            } else {
                running += record.is(RecordState.RUNNING) ? 1 : 0;
                withoutSuccess += hasSucceededSince(queue.oldestSince) ? 0 : 1;
                hasSlowRecords |= record.hasFailed() || now - queue.oldestSince > SLOW;
            }
        }
        if (!hasSlowRecords || running >= workers || uncommitted >= workers || bytes >= size.mostBytes()) {
            return 0;
        }
        size.finished(now);
        long room = (long) size.size(now) * (workers - running) / workers;
        room = Math.min(room, (long) AcquisitionSize.largest(workers) + workers - records.size());
        if (withoutSuccess > 0) {
            room = Math.min(room, (long) MOST_WITHOUT_SUCCESS + workers - withoutSuccess);
        }
        return (int) Math.max(0, room);
    }
}
