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
 * Chooses how many records a transaction may have, so that it needs about a quarter of its time limit. Otherwise the
 * loop would repeat a transaction that is too slow for ever.
 */
final class TransactionSize {
    private static final int PART_OF_LIMIT = 4;

    /** One slow attempt can be a pause of the process. A share group allows five deliveries by default. */
    private static final int SLOW_ATTEMPTS = 3;

    /** How often each record has exceeded the time limit in a transaction of its own. */
    private final Map<String, Integer> slowAttempts = new HashMap<>();

    private int limit;

    TransactionSize(int first) {
        this.limit = first;
    }

    int limit() {
        return limit;
    }

    void committed(int records, Duration duration, TimeLimit allowed) {
        long fitting = fitting(records, duration, allowed);
        limit = (int) (fitting < records ? fitting : Math.max(limit, Math.min(fitting, 2L * records)));
    }

    /** The application has thrown an exception. Smaller transactions commit the records beside a bad one. */
    void threw(int records) {
        limit = Math.max(1, records / 2);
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
        if (fitting < records) {
            limit = (int) fitting;
        }
        // After a timeout, the application's code may only have waited for the brokers.
        boolean isTooSlow = records == 1
                && duration.compareTo(allowed.duration()) >= 0
                && work.compareTo(allowed.duration().dividedBy(2)) > 0
                && !(error.cause() instanceof TimeoutException);
        if (isTooSlow) {
            limit = 1;
        }
        if (!isTooSlow || slowAttempts.merge(first, 1, Integer::sum) < SLOW_ATTEMPTS) {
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

    private static long fitting(int records, Duration duration, TimeLimit allowed) {
        double factor = (double) allowed.duration().toNanos() / PART_OF_LIMIT / Math.max(1, duration.toNanos());
        return (long) Math.max(1, Math.min(Integer.MAX_VALUE, records * factor));
    }
}
