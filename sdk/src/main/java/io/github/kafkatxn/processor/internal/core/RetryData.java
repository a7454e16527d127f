package io.github.kafkatxn.processor.internal.core;

/** The state that only a record has which has failed, alone or in a batch. */
record RetryData(History history, Batching batching) {
    /** Whether the record may be part of a batch. */
    enum Batching {
        /** Another system has refused the batch that began with this record, whatever its records were. */
        REFUSED,
        /** Its batch has failed. If an outage was the cause, it joins a batch again afterwards. */
        SUSPECT,
        /**
         * That happens only once, because the batch itself may cause the outage, for example by exceeding a rate limit.
         */
        REJOINED,
        ALONE
    }
}
