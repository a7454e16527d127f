package io.github.kafkatxn.examples.demo;

/** How the instances read their input, and what makes them exactly-once. */
enum Mode {
    /** The transactions contain the offsets. */
    CONSUMER_GROUP,
    /** The same, with a {@code TransactionalLoop} instead of a processor. */
    LOOP,
    /** The transactions contain the acknowledgements (KIP-1289). Only the reference cluster supports that. */
    SHARE_GROUP,
    /** The transactions contain claims in a ledger topic. */
    SHARE_GROUP_WITH_LEDGER;

    boolean isShareGroup() {
        return this == SHARE_GROUP || this == SHARE_GROUP_WITH_LEDGER;
    }
}
