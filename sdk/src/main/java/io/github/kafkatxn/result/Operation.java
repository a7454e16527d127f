package io.github.kafkatxn.result;

/** The call or processing step that failed. */
public enum Operation {
    /** Creating the client and {@code initTransactions}. */
    INIT("init"),
    /** {@code beginTransaction}. */
    BEGIN("begin"),
    /** Sending a record, from its serialization to the response of the broker. */
    SEND("send"),
    /** {@code sendOffsetsToTransaction}. */
    SEND_OFFSETS("sendOffsetsToTransaction"),
    /** {@code sendShareAcknowledgementsToTransaction} (KIP-1289). */
    SEND_SHARE_ACKNOWLEDGEMENTS("sendShareAcknowledgementsToTransaction"),
    /** {@code commit}. If the flush before it fails, the operation is {@link #SEND}. */
    COMMIT("commit"),
    /** {@code abort}. */
    ABORT("abort"),
    /** {@code close}. */
    CLOSE("close"),
    /** {@code partitionsFor}. */
    PARTITIONS_FOR("partitionsFor"),
    /** The poll of a processor. */
    POLL("poll"),
    /** The application's transform in a processor. */
    TRANSFORM("transform");

    private final String text;

    Operation(String text) {
        this.text = text;
    }

    /** {@return the name in messages and metric tags} */
    @Override
    public String toString() {
        return text;
    }
}
