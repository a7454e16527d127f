package io.github.kafkatxn.processor.internal.core;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Finds the acquired records that would wait for a worker far longer than {@link AcquisitionSize} has planned. That
 * happens when slow records follow quick ones. Other members could process them meanwhile.
 *
 * <p>It watches the records that have not started within the planned time, and measures how quickly they start. The
 * measurement is long enough that idle members have returned to small acquisitions by its end.
 */
final class SurplusRecords {
    private static final long MEASUREMENT = Duration.ofSeconds(2).toNanos();

    /** There is a surplus if the waiting records need this many times the planned time. */
    private static final int FAR_LONGER = 4;

    private final List<PartitionQueue> records;
    private final int workers;
    private final AcquisitionRoom room;
    private List<BufferedRecord> watched = List.of();
    private long watchedSince;

    /** Each queue has one record. */
    SurplusRecords(List<PartitionQueue> records, int workers, AcquisitionRoom room) {
        this.records = records;
        this.workers = workers;
        this.room = room;
    }

    /**
     * Returns the records that the lane should release. Call this several times a second.
     *
     * @param inOutage whether the records wait for another system, as they would in any other member
     */
    List<BufferedRecord> find(boolean inOutage, long now) {
        if (inOutage) {
            watched = List.of();
        } else if (watched.isEmpty()) {
            watched = all().filter(
                            record -> isUnstarted(record) && now - record.queue.oldestSince > AcquisitionSize.SOON)
                    .toList();
            watchedSince = now;
        } else if (now - watchedSince >= MEASUREMENT) {
            List<BufferedRecord> waiting =
                    watched.stream().filter(SurplusRecords::isUnstarted).toList();
            long startSoon = (watched.size() - waiting.size()) * AcquisitionSize.SOON / (now - watchedSince);
            watched = List.of();
            // Each poll acquires a record for each worker, however slowly a rate limit lets them start.
            if (waiting.size() > Math.max(workers, FAR_LONGER * startSoon) && !onlyFails()) {
                return waiting.subList((int) startSoon, waiting.size());
            }
        }
        return List.of();
    }

    /** The application does not declare each outage. */
    private boolean onlyFails() {
        return !room.hasSucceededSince(watchedSince) && all().anyMatch(BufferedRecord::hasFailed);
    }

    private Stream<BufferedRecord> all() {
        return records.stream().map(PartitionQueue::oldest).filter(Objects::nonNull);
    }

    private static boolean isUnstarted(BufferedRecord record) {
        return record.is(RecordState.WAITING) && !record.hasFailed() && record.queue.ownership == Ownership.OWNED;
    }
}
