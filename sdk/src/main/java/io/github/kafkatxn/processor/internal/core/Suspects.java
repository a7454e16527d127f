package io.github.kafkatxn.processor.internal.core;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/**
 * The failed records of one topic, and what the successes of other records show about them. If another record begins
 * after the first failure of a record and succeeds, the system works. If the failed record then fails again, it is bad.
 *
 * <p>It would not be enough to count the records that use up their attempts in a row. Bad records wait between their
 * attempts while good ones finish. So at the end of a backlog, all bad records fail in a row, although the system
 * works.
 */
final class Suspects {
    /**
     * How strongly the successes of other records suggest that a failed record is bad, provided that it fails once
     * more.
     */
    enum Evidence {
        NONE,

        /**
         * Weak evidence: another record has begun during the first attempt of this one, and has succeeded. This one may
         * still be good, because an outage may have begun just after that success.
         */
        OVERTAKEN,

        /** Strong evidence: another record has begun after the first failure of this one, and has succeeded. */
        OUTLASTED
    }

    private static final class Suspect {
        final BufferedRecord record;
        final long number;
        final long startedAt;
        final long failedAt;
        Evidence evidence = Evidence.NONE;

        /**
         * The evidence that this record is bad, as it was before the record's running attempt began. If the attempt
         * fails, only this evidence counts. Another record may succeed during the attempt, but that may only mean that
         * an outage has ended just too late for this attempt.
         */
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

    /** The failed records that no later success has proved bad yet, in the order of their first failures. */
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
     * Notes that a record which began at {@code startedAt} has succeeded. The success shows that the system works, so
     * it is evidence that the records which had failed before it began are bad, and not victims of an outage.
     *
     * @param vouches the most failed records that this one success can prove bad. Without a limit, one record that
     *     needs no database could succeed during an outage, and turn all waiting records into dead letters
     * @return the records about which there is new evidence
     */
    @SuppressWarnings("MixedMutabilityReturnType") // Callers only read the result.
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

    /**
     * {@return how strongly the successes of other records suggest that this record is bad, after it has just failed
     * again} Only successes from before the failed attempt count. A success during the attempt may only mean that an
     * outage has ended just too late for it.
     */
    Evidence confirmed(BufferedRecord record) {
        Suspect suspect = all.get(record);
        return suspect == null ? Evidence.NONE : suspect.earlier;
    }

    /**
     * Ends a failed attempt. Returns whether a success during that attempt has given new evidence that this record is
     * bad. The evidence counts only if the record fails once more.
     */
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

    /** {@return how many failed records no later success has proved bad yet} */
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
