package io.github.kafkatxn.processor.internal.simulation;

/** A run of one lane without random faults. It controls the clock, so it can limit how long the lane stands still. */
interface Day {
    /** Advances the clock: slowly while a transform runs, or a poll has something to do. */
    void passTime(SimulatedLane lane, boolean isBusy);

    /** {@return whether the lane must read the records of this partition} */
    default boolean needsPolls(ModelBroker.Log log) {
        return true;
    }
}
