package io.github.kafkatxn.result.internal;

/** The reader of an error's next step. The callers of a producer differ in the input of their transactions. */
public enum Reader {
    /** Has a producer, and may have offsets, share acknowledgements, or both. The classifier assumes this reader. */
    ANY_INPUT,
    /**
     * Has given its producer no input. It may still have a consumer, if its first transaction has failed before the
     * offsets. So its steps must also be right for that program.
     */
    NO_INPUT,
    /** Reads with {@code Transaction.poll}, which seeks by itself. */
    POLL,
    /** Polls its consumer itself, and sends the offsets. */
    OWN_OFFSETS,
    /** Reads only share groups, and so has no offsets to continue at. */
    ACKNOWLEDGEMENTS,
    /** Reads a source outside Kafka, and commits checkpoints. */
    CHECKPOINT,
    /** Has no transaction to abort, and no input record for a dead letter. */
    POOL,
    /** Runs a processor or a loop, which ends its transactions itself. */
    PROCESSOR;

    public boolean hasProducer() {
        return this != POOL && this != PROCESSOR;
    }
}
