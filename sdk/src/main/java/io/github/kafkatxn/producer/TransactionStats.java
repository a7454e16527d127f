package io.github.kafkatxn.producer;

import java.time.Duration;

/**
 * The size and duration of a transaction.
 *
 * @param records how many records were sent in it
 * @param duration time from {@code beginTransaction} to the response to the commit or abort. In the result of
 *     {@code flush()}, the time until that call returns
 */
public record TransactionStats(long records, Duration duration) {}
