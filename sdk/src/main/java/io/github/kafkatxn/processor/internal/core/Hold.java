package io.github.kafkatxn.processor.internal.core;

import io.github.kafkatxn.processor.WaitReason;

/**
 * Why the lane does not read a partition although it has a position.
 *
 * @param since when the hold began
 * @param detail the cause and the remedy, for an operator; can be empty
 */
public record Hold(WaitReason reason, long since, String detail) {}
