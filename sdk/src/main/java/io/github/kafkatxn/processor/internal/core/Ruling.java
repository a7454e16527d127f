package io.github.kafkatxn.processor.internal.core;

import io.github.kafkatxn.processor.WaitReason;
import io.github.kafkatxn.processor.internal.core.failure.RetryOrigin;
import org.jspecify.annotations.Nullable;

/** The meaning of a polled record for its {@link Admission}. It follows from the topic and the headers. */
public sealed interface Ruling {
    Ruling INPUT = new Take(null);
    Ruling SKIP = new Skip();

    /** The core receives the record. An ordinary input has no origin. */
    record Take(@Nullable RetryOrigin origin) implements Ruling {}

    /** The record counts like an aborted one. */
    record Skip() implements Ruling {}

    /** The record holds its partition until {@link Reading#release}. */
    record Wait(WaitReason reason, String detail) implements Ruling {}

    /** The record holds its partition until an operator asks for its dead letter. */
    record Misplaced(String problem) implements Ruling {}
}
