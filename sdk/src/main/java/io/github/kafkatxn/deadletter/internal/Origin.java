package io.github.kafkatxn.deadletter.internal;

/**
 * The input record that a dead letter or a retry stands for. It stays the same through all retries and replays.
 *
 * @param topic the input topic
 * @param partition the partition of the input record
 * @param offset the offset of the input record
 * @param timestamp the timestamp of the input record, or -1 if it had none. Other clients than Java's also write times
 *     before 1970
 * @param group the group that has failed to process the record
 */
public record Origin(String topic, int partition, long offset, long timestamp, String group) {}
