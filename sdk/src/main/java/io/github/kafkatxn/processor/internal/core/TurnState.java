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
     * Takes no more outputs, and sends its offsets while the last outputs are still in flight. It still has the turn,
     * so the other producer gets no outputs.
     */
    SENDS_OFFSETS,
    /** The brokers have acknowledged all its outputs. It commits, while the other producer gets the new outputs. */
    HANDED_OVER,
    /**
     * Must abort its open transaction: an output was rejected, or the previous transaction was not committed or has an
     * unknown outcome. This producer still has the turn, so the other one gets no outputs.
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
