package io.github.kafkatxn.check;

import java.util.List;

/**
 * The result of a check.
 *
 * @param explanation the counterexample, or why the check cannot decide
 * @param faults the number of runs with a planned fault, up to the first one that did not pass
 * @param missed the names of the runs whose fault never happened, because the application did not send the request
 * @param cleanOutputs the committed outputs of a run without a fault, sorted; empty if that run has no result
 */
public record Verdict(Kind kind, String explanation, int faults, List<String> missed, List<String> cleanOutputs) {
    /** Only {@code PASSED} should pass a test. */
    public enum Kind {
        /** All runs agree. A fault can be missed, for example because its run has used fewer transactions. */
        PASSED,
        /** A run has an extra output, or lacks one although the offsets of all inputs are committed. */
        NOT_EXACTLY_ONCE,
        /**
         * Two clean runs differ, for example with different sizes of polls. Or an output topic is not named, or the
         * application does not start, finish or stop.
         */
        UNDECIDED
    }

    @Override
    public String toString() {
        return kind + ": " + explanation + "\nFaults tried: " + faults + ". Never happened: " + missed.size()
                + (missed.isEmpty() ? "." : " " + missed + ".")
                + (cleanOutputs.isEmpty()
                        ? ""
                        : "\nOutputs without a fault: " + cleanOutputs.size() + "\n  "
                                + String.join("\n  ", cleanOutputs));
    }
}
