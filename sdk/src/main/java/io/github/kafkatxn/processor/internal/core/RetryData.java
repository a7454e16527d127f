package io.github.kafkatxn.processor.internal.core;

/** The extra state of a record that has failed, alone or in a batch. Other records do without it. */
record RetryData(History history, Batching batching) {
    /** Whether the record may be part of a batch. */
    enum Batching {
        /**
         * Another system has refused the batch that began with this record, and has asked all transforms to wait. That
         * blames no record, so this one begins a batch again.
         */
        REFUSED,
        /**
         * Its batch has failed, so it runs alone, to find the bad record. If an outage turns out to be the cause, it
         * may join a batch again.
         */
        SUSPECT,
        /**
         * An outage has failed its batch, and it may join a batch again. If that batch fails too, the record runs alone
         * from then on. The batch itself may cause the outage, for example by exceeding a rate limit, and would fail
         * forever.
         */
        REJOINED,
        ALONE
    }
}
