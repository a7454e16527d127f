package io.github.kafkatxn.processor.internal.core;

/** The state of one of the two producers of a lane. */
enum TurnState implements State<TurnState> {
    /** Has no transaction. */
    IDLE,
    /** Has the turn, and sends outputs. */
    FILLING,
    /** The brokers have all its outputs. It commits while the other producer has the turn. */
    HANDED_OVER,
    /** Has the turn, but the previous transaction was not committed, or an output was rejected. */
    MUST_ABORT;

    @Override
    public boolean allows(TurnState next) {
        return switch (this) {
            case IDLE -> next == FILLING;
            case FILLING -> next != FILLING;
            case HANDED_OVER -> next == IDLE;
            case MUST_ABORT -> next == IDLE || next == MUST_ABORT;
        };
    }
}
