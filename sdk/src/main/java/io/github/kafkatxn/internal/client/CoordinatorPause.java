package io.github.kafkatxn.internal.client;

import io.github.kafkatxn.internal.time.BrokerDistance;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;

/**
 * Estimates how long the coordinator is still busy after its response to EndTxn. It must write the markers, and then
 * its own log. EndTxn needs one such write, so its usual duration is the unit of the estimate. This class has no thread
 * and no clock; each time is in nanoseconds.
 */
final class CoordinatorPause {
    /** Includes the round trip, during which the coordinator also works. */
    private static final long LONGEST = TimeUnit.MILLISECONDS.toNanos(12);

    /**
     * Brokers in several zones need this much more. Only holds show that, because EndTxn is just as slow if only the
     * client is distant. Near brokers under load get no extension, because a pool there needs each producer soon.
     */
    private static final long LONGEST_EXTENSION = TimeUnit.MILLISECONDS.toNanos(8);

    private static final long EXTENSION_FOR_A_HOLD = TimeUnit.MILLISECONDS.toNanos(2);

    // In durations of EndTxn. Three replicas need about 6, and a single broker needs fewer.
    private static final double FEWEST_ENDS = 2;
    private static final double FIRST_ENDS = 6;
    private static final double MOST_ENDS = 8;

    /** A single hold adds one EndTxn to the pause, and this many pauses without a hold remove one. */
    private static final int PAUSES_FOR_A_HOLD = 32;

    private static final int HOLDS_OF_A_SLEEPER = 2;

    private final long[] endDurations = new long[9];
    private long ends;
    private long usualEnd;
    private boolean isDistant;
    private long extension;
    private double endsInAPause = FIRST_ENDS;
    private long holdsInARow;
    private boolean needsWakeUps;

    void endTook(long nanos) {
        endDurations[(int) (ends++ % endDurations.length)] = nanos;
        long[] sorted = Arrays.copyOf(endDurations, (int) Math.min(ends, endDurations.length));
        Arrays.sort(sorted);
        usualEnd = sorted[(sorted.length - 1) / 2];
        isDistant = BrokerDistance.isSlow(sorted[0]);
    }

    /** {@return the median duration of the last EndTxn requests} */
    long usualEnd() {
        return usualEnd;
    }

    long length() {
        long longest = isDistant ? LONGEST + extension : LONGEST;
        return Math.max(0, Math.min((long) (endsInAPause * usualEnd), longest - usualEnd));
    }

    /** The first request of a transaction was held, although it left after the pause. */
    void wasTooShort() {
        holdsInARow++;
        endsInAPause = Math.min(MOST_ENDS, endsInAPause + holdsInARow);
        extension = holdsInARow > 1 ? LONGEST_EXTENSION : Math.min(LONGEST_EXTENSION, extension + EXTENSION_FOR_A_HOLD);
        needsWakeUps |= holdsInARow >= HOLDS_OF_A_SLEEPER;
    }

    /** The first request of a transaction has waited for the end of the pause, and was not held. */
    void wasLongEnough() {
        endsInAPause = Math.max(FEWEST_ENDS, endsInAPause - 1.0 / PAUSES_FOR_A_HOLD);
        extension = Math.max(0, extension - EXTENSION_FOR_A_HOLD / PAUSES_FOR_A_HOLD);
        holdsInARow = 0;
    }

    /**
     * {@return whether the coordinator's broker needs some request during the pause} It tells its followers of a
     * transaction's last write only after it has handled another request, of any kind. On an idle broker, that is the
     * next leader's request to add partitions, so no pause avoids the hold.
     */
    boolean needsWakeUps() {
        return needsWakeUps;
    }
}
