package io.github.kafkatxn.internal.engine;

/** Ends a call of a transform that the processor repeats with a stricter isolation level. No record has failed. */
public final class IsolationNeededException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public IsolationNeededException() {
        super("A @Transactional method needs a stricter isolation level than the transaction of the record has."
                + " The processor rolls back, and repeats the record with that level");
    }
}
