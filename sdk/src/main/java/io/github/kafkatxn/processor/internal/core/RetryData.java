package io.github.kafkatxn.processor.internal.core;

/** The extra state of a record that has failed, alone or in a batch. Other records do without it. */
record RetryData(History history, Batching batching) {
    /** Whether the record may be part of a batch. */
    enum Batching {
        /**
         * An external system has refused the batch that began with this record, and has asked all transforms to wait.
         * No record is at fault, so this one runs in a batch again, and not alone.
         */
        REFUSED,
        /**
         * Its batch has failed, so it runs alone, to find the bad record. If an outage turns out to be the cause, it
         * may join a batch again.
         */
        SUSPECT,
        /**
         * The batch of this record has failed during an outage, so the record may join a batch once more. If that batch
         * fails too, the record runs alone from then on. Otherwise a batch that itself causes the outage, for example
         * by exceeding a rate limit, would fail forever.
         */
        REJOINED,
        ALONE
    }
}
