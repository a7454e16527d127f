package io.github.kafkatxn.deadletter;

/**
 * A probable mistake in the settings or the filter of a call. The call has done what it was asked to do.
 *
 * <p>A hint does not stop a call, so make a {@linkplain DeadLetters#dryRun() dry run} first.
 *
 * @param kind the mistake
 * @param message what the call has found, with the names that exist. It quotes no key, value or message of a dead
 *     letter
 */
public record LetterHint(Kind kind, String message) {

    /** The mistakes. Later versions may add constants. */
    public enum Kind {
        /** The group has no dead letters, and the brokers do not confirm that it exists. Its id may be misspelt. */
        UNKNOWN_GROUP,

        /** The group has dead letters, but the filter selects none of them. */
        NO_MATCH,

        /**
         * The brokers do not confirm that the group reads the target of a replay. Dead letters that are sent there
         * leave the list, and may never be processed. Or the replay or retry topic is the input topic of a dead letter,
         * which other groups may read. {@link DeadLetters#dryRun()} finds both before it happens.
         *
         * <p>If the principal may read the target, a replay also checks whether one of the first ten records there is a
         * retry or a replay. If none is, the target is probably an input topic. This check can miss a wrong target that
         * is empty.
         */
        UNCONFIRMED_TARGET
    }
}
