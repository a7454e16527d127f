package io.github.kafkatxn.processor;

/**
 * Which records of a consumer group wait for each other before their transform starts. With every order, the processor
 * sends the outputs in the order of their input partition. If a broker rejects an output, for example because it is too
 * large, the transaction is aborted, and the input record has a failed attempt. The processor then calls the transform
 * again, possibly during or after the calls for later records, even with the same key or with {@link #PARTITION}. It
 * also calls the transform again if the brokers repeatedly accept only some outputs of a {@link BatchTransform}.
 *
 * <p>An order applies within the partition from which the processor has read a record. So a record from a retry topic
 * or the replay topic can be transformed at the same time as any record of its input partition.
 *
 * <p>While a record waits for its next attempt, the outputs of the later records of its partition wait too, and other
 * partitions continue. With {@link #KEY}, the processor still transforms those later records that have another key or
 * no key. With a {@link DatabaseTransform}, and by default with {@code onBatch}, it transforms no later record of that
 * partition.
 */
public enum TransformOrder {
    /**
     * A transform starts after those of all earlier records with the same key in the same partition. Records without a
     * key do not wait. With {@code onBatch}, this is the same as {@link #PARTITION}.
     */
    KEY,
    /** A transform starts after those of all earlier records of the same partition. */
    PARTITION,
    /** Transforms start in any order. */
    NONE
}
