package io.github.kafkatxn.result;

/** Contains a {@link TxnError}. {@link TxnResult#orElseThrow()} throws it, and futures fail with it. */
public final class TxnException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final transient TxnError error;

    /**
     * Creates an exception with the message and the cause of an error.
     *
     * @param error the error
     */
    public TxnException(TxnError error) {
        super(error.message(), error.cause());
        this.error = error;
    }

    /**
     * {@return the error, with the next step} Java serialization does not keep it: a deserialized copy returns null.
     */
    public TxnError error() {
        return error == null ? error : error.read();
    }
}
