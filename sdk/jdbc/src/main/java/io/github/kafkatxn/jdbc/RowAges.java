package io.github.kafkatxn.jdbc;

import java.time.Duration;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Tells how long the oldest row of an outbox has waited at least. The table has no timestamps, but ids grow: a row is
 * older than the first observation of its id or a higher one. Not thread-safe.
 */
final class RowAges {
    private static final int MAX_OBSERVATIONS = 10_000;

    /** The time at which each id was first the highest one. */
    private final NavigableMap<Long, Long> firstSeen = new TreeMap<>();

    /** Adds an observation of the table at this {@link System#nanoTime()}, and returns the age of the lowest id. */
    Duration observe(long lowestId, long highestId, long now) {
        firstSeen.headMap(lowestId).clear();
        if (firstSeen.size() >= MAX_OBSERVATIONS) {
            dropEverySecond();
        }
        if (firstSeen.ceilingKey(highestId) == null) {
            firstSeen.put(highestId, now);
        }
        return Duration.ofNanos(now - firstSeen.firstEntry().getValue());
    }

    /** Adds an observation of an empty table, and returns zero. */
    Duration observeEmpty() {
        firstSeen.clear();
        return Duration.ZERO;
    }

    private void dropEverySecond() {
        var ids = firstSeen.keySet().iterator();
        for (boolean drop = false; ids.hasNext(); drop = !drop) {
            ids.next();
            if (drop) {
                ids.remove();
            }
        }
    }
}
