package io.github.kafkatxn.processor;

import io.github.kafkatxn.internal.client.Causes;
import io.github.kafkatxn.internal.client.SqlExceptions;
import io.github.kafkatxn.processor.OutputTopics.MissingTopicException;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the outages of a lane, separately for each system, SQL state and input topic. Limits the warnings, because a
 * rate limit can cause many short outages per second. Thread-safe.
 */
final class OutageLog {
    private static final Logger LOG = LoggerFactory.getLogger(Processor.class);
    /** The time between two warnings while the record that the last warning names is still waiting. */
    private static final Duration SAME_OUTAGE_INTERVAL = Duration.ofMinutes(5);
    /** The time between the warnings about two short outages. */
    private static final Duration SHORT_OUTAGE_INTERVAL = Duration.ofSeconds(10);
    /** An outage is short until a record has waited this long. */
    private static final Duration SHORT_OUTAGE = Duration.ofSeconds(2);

    /**
     * The last warning about a problem.
     *
     * @param time in {@link System#nanoTime()}
     * @param message the messages of the exception and its causes
     * @param waiting the record that the warning names, while it waits
     */
    private record Warning(
            long time, String message, @Nullable BufferedRecord waiting) {}

    private final Lane lane;
    private final Map<List<Object>, Warning> warnings = new HashMap<>();
    private boolean loggedCurrentOutage;

    OutageLog(Lane lane) {
        this.lane = lane;
    }

    /**
     * An attempt has failed because of an outage. Call this before you count the attempt in the record.
     *
     * @param cause the exception that shows the outage: {@code thrown}, or one of its causes
     */
    synchronized void failed(BufferedRecord record, Throwable cause, Throwable thrown) {
        // An application uses OutageException for all systems, so only the code that throws it tells them apart.
        Object system = cause instanceof OutageException
                ? Stream.of(cause.getStackTrace()).limit(3).toList()
                : cause.getClass();
        List<Object> problem = List.of(system, SqlExceptions.state(thrown), record.queue.partition.topic());
        long now = System.nanoTime();
        String message = Causes.of(thrown).map(Throwable::getMessage).collect(Collectors.joining("\n"));
        Warning last = warnings.get(problem);
        if (last == null
                || now - last.time() > interval(last, record, message, now).toNanos()) {
            warnings.put(problem, new Warning(now, message, record));
            loggedCurrentOutage = true;
            String limit = cause instanceof MissingTopicException ? " for at most one minute" : "";
            LOG.warn("{}: outage, {} cannot be processed now; trying again{}", lane, record, limit, thrown);
        }
    }

    private static Duration interval(Warning last, BufferedRecord record, String message, long now) {
        BufferedRecord waiting = last.waiting();
        if (waiting != null) {
            // Another message may name another system. It may also differ at each attempt, so the interval grows.
            Duration growing = SHORT_OUTAGE_INTERVAL.plusNanos(last.time() - waiting.waitingSince);
            return message.equals(last.message())
                    ? SAME_OUTAGE_INTERVAL
                    : Collections.min(List.of(growing, SAME_OUTAGE_INTERVAL));
        }
        boolean isShort = record.outageAttempts == 0 || now - record.waitingSince < SHORT_OUTAGE.toNanos();
        return isShort ? SHORT_OUTAGE_INTERVAL : SHORT_OUTAGE;
    }

    /** This record no longer waits for the end of an outage. */
    synchronized void waitEnded(BufferedRecord record) {
        warnings.replaceAll(
                (problem, last) -> last.waiting() == record ? new Warning(last.time(), last.message(), null) : last);
    }

    /** No record of the lane waits any more. */
    synchronized void ended(Duration duration) {
        if (loggedCurrentOutage && !lane.isStopping()) {
            LOG.info(
                    "{}: this lane no longer waits for the end of the outage that started {} ms ago",
                    lane,
                    duration.toMillis());
        }
        loggedCurrentOutage = false;
    }
}
