package io.github.kafkatxn.processor.internal.core;

/** An enum of states with a table of legal moves. */
interface CheckedState<S extends CheckedState<S>> {
    boolean allows(S next);

    /**
     * Returns the next state, or throws if the move is illegal. An illegal move is a bug in this library, so the lane
     * commits nothing afterwards.
     */
    default S moveTo(S next, Object owner) {
        if (!allows(next)) {
            throw new IllegalStateException(owner + " cannot move from " + this + " to " + next);
        }
        return next;
    }
}
