package io.github.kafkatxn.producer;

import java.time.Duration;

/**
 * The size and duration of a transaction.
 *
 * @param records how many records were sent in it
 * @param inputPartitions number of partitions whose input offsets were added
 * @param duration time from {@code beginTransaction} to the response to the commit or abort; after a {@code flush}, to
 *     the end of that call
 */
public record TransactionStats(long records, int inputPartitions, Duration duration) {}
