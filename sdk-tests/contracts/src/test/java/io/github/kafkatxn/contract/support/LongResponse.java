package io.github.kafkatxn.contract.support;

/** An exception that quotes the response of another system. Its stack trace in the log omits that message. */
public final class LongResponse extends RuntimeException {
    private static final long serialVersionUID = 1;

    public LongResponse(int length) {
        super("x".repeat(length));
    }

    @Override
    @SuppressWarnings("OverrideThrowableToString") // The message must stay long.
    public String toString() {
        return "a response";
    }
}
