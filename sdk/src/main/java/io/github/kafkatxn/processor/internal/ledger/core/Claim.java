package io.github.kafkatxn.processor.internal.ledger.core;

import org.apache.kafka.common.Uuid;

/**
 * A record in the ledger topic. It says that its transaction contains the outputs or dead letters of some records of
 * one input partition. If it is committed, no other transaction may commit those records.
 *
 * @param id random; the writer recognises its claim by it
 * @param records the offsets of the input records
 * @param floor the highest start offset of the share partition that the writer has seen, from a broker or in claims.
 *     The group has finished all input records below it
 * @param cut an offset of the ledger. The claims before it may be deleted, because each of them is aborted, or names
 *     only records below the floor
 */
public record Claim(Uuid id, OffsetRanges records, long floor, long cut) {

    /**
     * {@return the claim of a lane that has not read the ledger partition} Its floor and its cut are 0, so it declares
     * no input record finished, and allows no deletion.
     */
    public static Claim withoutView(Uuid id, OffsetRanges records) {
        return new Claim(id, records, 0, 0);
    }
}
