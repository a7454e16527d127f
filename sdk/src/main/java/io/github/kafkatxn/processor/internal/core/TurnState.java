package io.github.kafkatxn.processor.internal.core;

/**
 * The state of one of the two producers of a lane. They take turns: one gets the new outputs, while the other commits.
 */
enum TurnState implements CheckedState<TurnState> {
    /** Has no transaction. */
    IDLE,
    /** Has an open transaction, and is the producer that gets the new outputs. */
    FILLING,
    /**
     * Takes no more outputs, and sends its offsets while the last outputs are still in flight. New outputs wait: in
     * this state, neither of the lane's two producers gets them.
     */
    SENDS_OFFSETS,
    /**
     * The brokers have acknowledged all outputs of this producer. A lane has two producers, so this one commits while
     * the other one gets the new outputs.
     */
    HANDED_OVER,
    /**
     * Must abort its open transaction: an output was rejected, or the previous transaction was not committed or has an
     * unknown outcome. Until the abort, neither of the lane's two producers gets new outputs.
     */
    MUST_ABORT;

    @Override
    public boolean allows(TurnState next) {
        return switch (this) {
            case IDLE -> next == FILLING;
            case FILLING -> next != FILLING;
            case SENDS_OFFSETS -> next != FILLING && next != SENDS_OFFSETS;
            case HANDED_OVER -> next == IDLE;
            case MUST_ABORT -> next == IDLE || next == MUST_ABORT;
        };
    }
}
