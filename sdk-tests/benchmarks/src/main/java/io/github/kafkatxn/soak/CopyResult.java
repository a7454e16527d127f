package io.github.kafkatxn.soak;

import io.github.kafkatxn.soak.OutputCheck.Harm;
import java.util.OptionalInt;
import java.util.Set;

/**
 * The result of one event for one copy of a program.
 *
 * @param harms the harms that are new in this event
 * @param orders the committed orders of the event; empty if the copy has stalled or stopped, which is judged as a harm
 * @param leastInputs the input partitions of the least loaded instance; empty for such a copy, and without a group
 * @param longestGapMillis the longest time from an order to its output
 */
record CopyResult(
        ProgramCopy copy, Set<Harm> harms, OptionalInt orders, OptionalInt leastInputs, long longestGapMillis) {}
