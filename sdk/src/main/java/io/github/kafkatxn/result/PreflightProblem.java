package io.github.kafkatxn.result;

/**
 * A problem that the preflight check of a processor has found in the cluster.
 *
 * @param severity whether the processor can work despite the problem
 * @param message names the topic, ACL or setting, and says what to change
 */
public record PreflightProblem(Severity severity, String message) {

    /** The effect of a problem on the processor. */
    public enum Severity {
        /** The processor will stop, unless the problem ends in time, for example because a broker creates the topic. */
        ERROR,
        /** The processor can work, but records are at risk; or a part of the check has no result. */
        WARNING
    }

    /** {@return the severity and the message} */
    @Override
    public String toString() {
        return severity + ": " + message;
    }
}
