package io.github.kafkatxn.processor.internal.ledger.core;

import org.apache.kafka.common.Uuid;

/**
 * Whether the ledger topic shows that some transaction has committed an input record. The lane asks this only for a
 * record that is in none of its own open transactions.
 */
public sealed interface Standing {

    /**
     * No transaction is known to have the record, so the lane processes it. Another member may still do the same, which
     * the check of the ledger before the commit detects.
     */
    record Free() implements Standing {}

    /**
     * The transaction with this claim has committed the outputs of the record. The lane only acknowledges the record.
     */
    record Committed(Uuid claim) implements Standing {}

    /**
     * A transaction has claimed the record, at this offset of the ledger. The lane must look up whether it was
     * committed.
     */
    record Contested(long ledgerOffset) implements Standing {}

    /**
     * The start offset of the share partition has once reached {@code floor}, and the record is below that. So the
     * ledger may no longer have its claim. The lane must neither process nor accept it. {@link ResetDetector} decides
     * whether the group has finished it, or the group's offsets were reset.
     */
    record BelowFloor(long floor) implements Standing {}
}
