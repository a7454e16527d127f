package io.github.kafkatxn.processor.internal.core;

import io.github.kafkatxn.processor.WaitReason;

/**
 * Why the lane does not fetch from a partition although the consumer knows where to continue: for example, an operator
 * has paused the topic, or the brokers deny access to it.
 *
 * @param since when the hold began
 * @param detail the cause and the remedy, for an operator; can be empty
 */
public record Hold(WaitReason reason, long since, String detail) {}
