package io.github.kafkatxn.deadletter;

import org.jspecify.annotations.Nullable;

/** A call of {@link DeadLetters} has ended early. It is always safe to repeat the call. */
public final class DeadLettersException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** The reason. Later versions may add constants. */
    public enum Kind {
        /** A broker has not answered in time, a transaction has failed, or the thread was interrupted. */
        UNAVAILABLE,

        /** Another replay or discard for the same group has taken over, or a transaction has timed out. */
        FENCED,

        /** A person must change a setting, a topic or a permission. The message names it. */
        CONFIGURATION,

        /** The state topic has lost its records. See {@link DeadLetters#acceptLostState()}. */
        STATE_LOST
    }

    /** The reason. */
    private final Kind kind;

    /** The dead letters in committed transactions. */
    private final long handled;

    /** The dead letters in a transaction whose outcome is unknown. */
    private final long inDoubt;

    /**
     * Creates an exception.
     *
     * @param kind the reason
     * @param message what has failed, and what a person can do
     * @param cause the exception of a client, or null
     * @param handled see {@link #handled()}
     * @param inDoubt see {@link #inDoubt()}
     */
    public DeadLettersException(Kind kind, String message, @Nullable Throwable cause, long handled, long inDoubt) {
        super(message, cause);
        this.kind = kind;
        this.handled = handled;
        this.inDoubt = inDoubt;
    }

    /** {@return the reason} */
    public Kind kind() {
        return kind;
    }

    /** {@return how many dead letters the call had replayed or discarded before it failed} */
    public long handled() {
        return handled;
    }

    /**
     * {@return how many further dead letters were in a commit without a known outcome} The next call finds out, and
     * handles them only if that commit has failed.
     */
    public long inDoubt() {
        return inDoubt;
    }
}
