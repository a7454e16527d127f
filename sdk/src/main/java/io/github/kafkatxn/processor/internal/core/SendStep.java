package io.github.kafkatxn.processor.internal.core;

import java.util.List;

/** The next step of the producer that is collecting outputs. Only one of a lane's two producers collects at a time. */
public sealed interface SendStep {
    /** Send all outputs of these records, in order. With {@code flushEach}, flush after each record. */
    record Send(List<BufferedRecord> records, boolean flushEach) implements SendStep {}

    /**
     * Flush, and report when the brokers have acknowledged the outputs. The flush shows whether a broker throttles the
     * producer because of a quota. If none does, the transaction may take more records. Otherwise it ends, so that the
     * quota cannot delay it beyond its timeout.
     */
    record Flush() implements SendStep {}

    /** There is nothing to send now. Ask again at this time, or earlier if the state of the lane changes. */
    record Wait(long until) implements SendStep {}

    /**
     * The transaction takes no more records. Send its offsets while the last outputs are still in flight, which saves a
     * round trip. Then flush, wait for the previous transaction, and continue with the commit.
     */
    record Offsets() implements SendStep {}

    /**
     * The transaction takes no more records. Flush, and continue with its commit or abort, as {@link CommitProtocol}
     * decides.
     */
    record End() implements SendStep {}
}
