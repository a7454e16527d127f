package io.github.kafkatxn.cluster.fault;

/** A fault that applies to the cluster until {@link #remove()}. Thread-safe. */
public interface FaultRule {

    /** {@return how often the fault has happened} */
    int hits();

    /** Waits until the fault has happened. Throws an {@link AssertionError} after 60 seconds. */
    void awaitHit();

    /**
     * Waits until the fault has happened several times. Throws an {@link AssertionError} after 60 seconds.
     *
     * @param count how often
     */
    void awaitHits(int count);

    /**
     * Lets the nodes continue with everything that this rule holds, in the order of arrival. From now on the rule holds
     * nothing.
     */
    void release();

    /**
     * Ends the fault and releases everything that this rule holds. Does nothing if the rule is already removed.
     *
     * <p>{@link FaultPlan#verifyUsed()} does not check a removed rule, so call {@link #awaitHit()} first.
     */
    void remove();
}
