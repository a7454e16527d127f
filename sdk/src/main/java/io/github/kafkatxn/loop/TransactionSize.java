package io.github.kafkatxn.loop;

import io.github.kafkatxn.loop.Source.TimeLimit;
import io.github.kafkatxn.result.Operation;
import io.github.kafkatxn.result.TxnError;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.TimeoutException;

/**
 * Chooses how many records a transaction may have, so that the application's code needs about a quarter of its time
 * limit. Otherwise the loop would repeat a transaction that is too slow for ever.
 */
final class TransactionSize {
    private static final int PART_OF_LIMIT = 4;

    /** One slow attempt can be a pause of the process. A share group allows five deliveries by default. */
    static final int SLOW_ATTEMPTS = 3;

    /** How often each record has exceeded the time limit in a transaction of its own. */
    private final Map<String, Integer> slowAttempts = new HashMap<>();

    private final WorkTime workTime;
    private final int largest;

    /** The first transaction has no measurement, and takes a whole poll. */
    private int ofWork = Integer.MAX_VALUE;

    /** Falls only if a transaction times out, as under a quota. A slow commit takes as long with fewer records. */
    private int ofBrokers = Integer.MAX_VALUE;

    /** Under the rate limit of another system, a large transaction would use up all calls and then abort. */
    private int ofFailures = Integer.MAX_VALUE;

    TransactionSize(int largest, LoopForm form) {
        this.workTime = new WorkTime(form);
        this.largest = largest;
    }

    static Duration budget(TimeLimit allowed) {
        return allowed.duration().dividedBy(PART_OF_LIMIT);
    }

    int limit() {
        return Math.min(Math.min(largest, ofFailures), Math.min(ofWork, ofBrokers));
    }

    /** An exception of the code has aborted the work for this many records. A single one holds only its partition. */
    void codeFailed(int records) {
        if (records > 1) {
            ofFailures = (records + 1) / 2;
        }
    }

    void committed(int records, Duration duration, Duration work, TimeLimit allowed) {
        ofWork = workTime.fitting(records, work, budget(allowed));
        ofFailures = Math.max(ofFailures, 2 * records);
        long inHalfTheLimit = fitting(2L * records, duration, allowed);
        ofBrokers = (int) Math.max(ofBrokers, Math.min(Math.max(records + 1L, inHalfTheLimit), 2L * records));
    }

    /**
     * Takes note of a transaction that has failed.
     *
     * @param first the position of its first record
     * @param work the part of the duration that the application's code has needed
     * @return the reason to stop, if a single record is too slow again and again
     */
    Optional<TxnError> failed(
            int records, String first, Duration duration, Duration work, TimeLimit allowed, TxnError error) {
        long fitting = fitting(records, duration, allowed);
        boolean hasExpired = duration.compareTo(allowed.duration()) >= 0;
        if (fitting < records && (hasExpired || error.cause() instanceof TimeoutException)) {
            ofBrokers = (int) fitting;
        }
        boolean ofCode = isCodeTooSlow(duration, work, allowed, error);
        if (ofCode) {
            workTime.overran();
            ofWork = workTime.fitting(records, work, budget(allowed));
        }
        if (!ofCode || records > 1 || slowAttempts.merge(first, 1, Integer::sum) < SLOW_ATTEMPTS) {
            return Optional.empty();
        }
        String problem = "the record at " + first + " has exceeded " + allowed.setting() + "="
                + allowed.duration().toMillis() + " " + SLOW_ATTEMPTS + " times; the last attempt took "
                + duration.toMillis() + " ms";
        return Optional.of(LoopErrors.stop(
                Operation.TRANSFORM,
                new KafkaException(problem, error.cause()),
                "increase " + allowed.setting() + ", or use a processor, which transforms outside of transactions."));
    }

    /** {@return whether the application's code has made a failed transaction exceed its time limit} */
    static boolean isCodeTooSlow(Duration duration, Duration work, TimeLimit allowed, TxnError error) {
        // After a timeout, the application's code may only have waited for the brokers.
        return duration.compareTo(allowed.duration()) >= 0
                && work.compareTo(allowed.duration().dividedBy(2)) > 0
                && !(error.cause() instanceof TimeoutException);
    }

    private static long fitting(long records, Duration duration, TimeLimit allowed) {
        double factor = (double) allowed.duration().toNanos() / PART_OF_LIMIT / Math.max(1, duration.toNanos());
        return (long) Math.clamp(records * factor, 1, Integer.MAX_VALUE);
    }
}
