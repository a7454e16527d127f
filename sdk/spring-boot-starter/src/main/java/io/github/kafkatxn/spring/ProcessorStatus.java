package io.github.kafkatxn.spring;

import io.github.kafkatxn.result.PreflightProblem;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of one processor in this instance. Each start resets all values.
 *
 * @param state the state
 * @param stopReason the kind and message of the {@code StopReason} if the processor has failed, otherwise null
 * @param waitReason why the processor has not started although it has reached the brokers, or null
 * @param lag the consumer lag of the partitions of this instance, updated every few seconds; null if the processor does
 *     not run or uses a share group
 * @param lastCommit when the processor last committed an input record, or null
 * @param outage the oldest current outage of another system, or null
 * @param positions the offset of the first record that is not committed, by partition, such as {@code orders-0}; empty
 *     for a share group
 * @param preflight the problems that the preflight check found before the start. A failed connection is listed only
 *     until the processor reaches the brokers
 */
public record ProcessorStatus(
        State state,
        @Nullable String stopReason,
        @Nullable String waitReason,
        @Nullable Long lag,
        @Nullable Instant lastCommit,
        @Nullable Outage outage,
        Map<String, Long> positions,
        List<PreflightProblem> preflight) {

    /** The states of a processor. */
    public enum State {
        /** The processor waits for the brokers or for its topics. */
        STARTING,
        /** The processor reads records, or waits for the end of an outage. */
        RUNNING,
        /** The application has paused the processor. */
        PAUSED,
        /** The application has stopped the processor, or has not started it. */
        STOPPED,
        /** The processor has stopped by itself, with all its lanes. It needs a restart. */
        FAILED
    }

    /**
     * An outage of a system that a transform needs.
     *
     * @param since when it started
     * @param cause class and message of its first exception, and of the root cause
     */
    public record Outage(Instant since, String cause) {}
}
