package io.github.kafkatxn.processor.internal.transform;

import io.github.kafkatxn.internal.failure.Causes;
import io.github.kafkatxn.internal.failure.SqlExceptions;
import io.github.kafkatxn.processor.OutageException;
import io.github.kafkatxn.processor.internal.core.BufferedRecord;
import io.github.kafkatxn.processor.internal.core.MissingTopicException;
import io.github.kafkatxn.processor.internal.shell.LaneContext;
import io.github.kafkatxn.processor.internal.shell.ProcessorLog;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Logs the outages of a lane, separately for each system, SQL state and input topic. Limits the warnings, because a
 * rate limit can cause many short outages per second. Not thread-safe.
 */
final class OutageLog {
    private static final Logger LOG = ProcessorLog.LOGGER;
    /** The time between two warnings while the record that the last warning names is still waiting. */
    private static final Duration SAME_OUTAGE_INTERVAL = Duration.ofMinutes(5);
    /** The time between the warnings about two short outages. */
    private static final Duration SHORT_OUTAGE_INTERVAL = Duration.ofSeconds(10);
    /** An outage is short until a record has waited this long. */
    private static final Duration SHORT_OUTAGE = Duration.ofSeconds(2);

    /**
     * The last warning about a problem.
     *
     * @param time on the clock of the lane
     * @param message the messages of the exception and its causes
     * @param waiting the record that the warning names, until no record of the lane waits
     */
    private record Warning(
            long time, String message, @Nullable BufferedRecord waiting) {}

    private final Map<List<Object>, Warning> warnings = new HashMap<>();
    private boolean loggedCurrentOutage;

    private final LaneContext lane;
    private final Function<BufferedRecord, OptionalLong> waitingSince;

    OutageLog(LaneContext lane, Function<BufferedRecord, OptionalLong> waitingSince) {
        this.lane = lane;
        this.waitingSince = waitingSince;
    }

    /**
     * An attempt has failed because of an outage.
     *
     * @param cause the exception that shows the outage: {@code thrown}, or one of its causes
     */
    void failed(BufferedRecord record, Throwable cause, Throwable thrown) {
        // An application uses OutageException for all systems, so only the code that throws it tells them apart.
        Object system = cause instanceof OutageException
                ? Stream.of(cause.getStackTrace()).limit(3).toList()
                : cause.getClass();
        List<Object> problem = List.of(system, SqlExceptions.state(thrown), record.queue.partition.topic());
        long now = lane.now();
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

    private Duration interval(Warning last, BufferedRecord record, String message, long now) {
        OptionalLong since = last.waiting() == null ? OptionalLong.empty() : waitingSince.apply(last.waiting());
        if (since.isPresent()) {
            // Another message may name another system. It may also differ at each attempt, so the interval grows.
            Duration growing = SHORT_OUTAGE_INTERVAL.plusNanos(last.time() - since.getAsLong());
            return message.equals(last.message())
                    ? SAME_OUTAGE_INTERVAL
                    : Collections.min(List.of(growing, SAME_OUTAGE_INTERVAL));
        }
        boolean isShort = now - waitingSince.apply(record).orElse(now) < SHORT_OUTAGE.toNanos();
        return isShort ? SHORT_OUTAGE_INTERVAL : SHORT_OUTAGE;
    }

    /** No record of the lane waits any more. */
    void ended(Duration duration) {
        if (loggedCurrentOutage && !lane.isStopping()) {
            LOG.info(
                    "{}: this lane no longer waits for the end of the outage that started {} ms ago",
                    lane,
                    duration.toMillis());
        }
        loggedCurrentOutage = false;
        warnings.replaceAll((_, last) -> new Warning(last.time(), last.message(), null));
    }
}
