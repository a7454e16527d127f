package io.github.kafkatxn.contract.chaos;

/** Receives the phases of the transactions of a copy. */
interface PhaseListener {

    /**
     * A phase begins. With {@link Phase#SEND}, some records of the transaction have been sent and others have not; with
     * the other phases, the call comes next. May block.
     *
     * @param transaction number of the transaction, from 1
     */
    void begins(int transaction, Phase phase);

    /** A phase has ended: its call has returned and will not be repeated. */
    void ended(Phase phase);
}
