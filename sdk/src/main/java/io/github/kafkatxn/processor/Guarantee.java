package io.github.kafkatxn.processor;

import java.util.Locale;

/** The delivery guarantee of a processor. In a share group, it depends on the ledger and on the cluster. */
public enum Guarantee {
    /**
     * The outputs of a record become visible once. Their transaction also contains the offset or the acknowledgement of
     * the record, or its entry in a {@linkplain ProcessorBuilder#ledgerTopicPrefix ledger}.
     */
    EXACTLY_ONCE,
    /**
     * The outputs of a record become visible at least once. The record is acknowledged after their transaction. If that
     * fails, the record is processed again.
     */
    AT_LEAST_ONCE;

    /** {@return the guarantee as text for logs, such as {@code exactly once}} */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }
}
