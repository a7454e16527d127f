package io.github.kafkatxn.processor.internal.simulation;

/** The promises of the engine. */
enum Promise {
    /** A transaction contains all outputs of a record, or none, and no other committed transaction contains them. */
    COMPLETE_OUTPUTS,
    /** In a consumer group, outputs keep the order of their input partition, also across the two producers. */
    ORDER_OF_OUTPUTS,
    /** One transform runs for a key at a time, in order, unless the application has chosen no order. */
    ORDER_OF_TRANSFORMS,
    /** A transaction commits only after the one before it, and writes its offsets after those of that one. */
    ORDER_OF_TRANSACTIONS,
    /** An offset is committed only with the outputs of all earlier records, and only by the owner of the partition. */
    SAFE_OFFSETS,
    /** The owner of a quiet partition commits its offset again, long before it can expire. */
    LASTING_OFFSETS,
    /** A failed transform causes no abort, and a graceful stop or rebalance commits the finished work. */
    NO_WASTED_WORK,
    /** A waiting record blocks only its own partition. */
    INDEPENDENT_PARTITIONS,
    /** A partition whose own records succeed makes progress, whatever fails in other input topics. */
    INDEPENDENT_TOPICS,
    /** The memory is bounded in bytes. */
    BOUNDED_MEMORY,
    /** If a record can make progress, it does. */
    PROGRESS,
    /**
     * Only a record that fails by its own fault becomes a dead letter, apart from a limited number during a total
     * failure.
     */
    FAIR_DEAD_LETTERS,
    /** Bad records among good ones wait only for their own attempts. */
    BAD_RECORDS_PASS,

    /** A failed record goes to the next retry topic that can hold it. */
    NEXT_PLACE,

    /** The status of a partition names the record for which it waits. */
    VISIBLE_WAITS,
    /** No transform starts during its delay, a pause, a stop, a revocation, or an outage of an earlier record. */
    RESTRAINT;

    void check(boolean kept, String problem, Object subject) {
        if (!kept) {
            throw new AssertionError(this + ": " + problem + ": " + subject);
        }
    }
}
