package io.github.kafkatxn.processor.internal.core;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/**
 * The failed records of one topic, and what the successes of other records show about them. The order in which records
 * use up their attempts shows nothing, because the back-off moves all bad records of a backlog to its end.
 */
final class Suspects {
    /** How much speaks for a fault of the record, if it fails once more. */
    enum Evidence {
        NONE,

        /** A record that began during its first attempt has succeeded. An outage may have begun since then. */
        OVERTAKEN,

        /** A record that began after its first failure has succeeded. */
        OUTLASTED
    }

    private static final class Suspect {
        final BufferedRecord record;
        final long number;
        final long startedAt;
        final long failedAt;
        Evidence evidence = Evidence.NONE;

        /** The evidence that is older than the running attempt. */
        Evidence earlier = Evidence.NONE;

        Suspect(BufferedRecord record, long number, long startedAt, long failedAt) {
            this.record = record;
            this.number = number;
            this.startedAt = startedAt;
            this.failedAt = failedAt;
        }

        BufferedRecord learn(Evidence found) {
            evidence = found;
            earlier = record.is(RecordState.RUNNING) ? earlier : found;
            return record;
        }
    }

    private final Map<BufferedRecord, Suspect> all = new HashMap<>();

    /** Those that have not outlasted a success, in the order of their first failures. */
    private final TreeSet<Suspect> open = new TreeSet<>(Comparator.comparingLong(suspect -> suspect.number));

    private long added;
    private long lastSuccessStart = Times.AT_ONCE;

    /** An attempt has failed. Only the first failure of a record has an effect. */
    void failed(BufferedRecord record, long startedAt, long now) {
        if (!all.containsKey(record)) {
            Suspect suspect = new Suspect(record, added++, startedAt, now);
            suspect.evidence = startedAt < lastSuccessStart ? Evidence.OVERTAKEN : Evidence.NONE;
            all.put(record, suspect);
            open.add(suspect);
        }
    }

    /**
     * Notes a success.
     *
     * @param vouches how many records can outlast it. Without a limit, one record that passes a filter during an outage
     *     would condemn all others
     * @return the records about which there is new evidence
     */
    List<BufferedRecord> succeeded(long startedAt, long vouches) {
        lastSuccessStart = Math.max(lastSuccessStart, startedAt);
        if (open.isEmpty()) {
            return List.of();
        }
        List<BufferedRecord> judged = new ArrayList<>();
        while (judged.size() < vouches && !open.isEmpty() && open.first().failedAt <= startedAt) {
            Suspect oldest = open.first();
            open.remove(oldest);
            judged.add(oldest.learn(Evidence.OUTLASTED));
        }
        for (Suspect suspect : open.descendingSet()) {
            if (suspect.failedAt <= startedAt) {
                break;
            }
            if (suspect.startedAt < startedAt && suspect.evidence == Evidence.NONE) {
                judged.add(suspect.learn(Evidence.OVERTAKEN));
            }
        }
        return judged;
    }

    /** {@return the evidence that the attempt which has just failed confirms} */
    Evidence confirmed(BufferedRecord record) {
        Suspect suspect = all.get(record);
        return suspect == null ? Evidence.NONE : suspect.earlier;
    }

    /** Ends a failed attempt. Returns whether there is evidence that only another attempt can confirm. */
    boolean attemptEnded(BufferedRecord record) {
        Suspect suspect = all.get(record);
        if (suspect == null || suspect.earlier == suspect.evidence) {
            return false;
        }
        suspect.earlier = suspect.evidence;
        return true;
    }

    boolean contains(BufferedRecord record) {
        return !all.isEmpty() && all.containsKey(record);
    }

    boolean isEmpty() {
        return all.isEmpty();
    }

    /** {@return how many records have not outlasted a success} */
    int unvouched() {
        return open.size();
    }

    boolean hasSucceeded() {
        return lastSuccessStart != Times.AT_ONCE;
    }

    void remove(BufferedRecord record) {
        Suspect suspect = all.isEmpty() ? null : all.remove(record);
        if (suspect != null) {
            open.remove(suspect);
        }
    }

    void retainOwned() {
        all.keySet().removeIf(record -> record.queue.ownership != Ownership.OWNED);
        open.removeIf(suspect -> suspect.record.queue.ownership != Ownership.OWNED);
    }
}
