package io.github.kafkatxn.processor.internal.core;

import io.github.kafkatxn.processor.WaitReason;
import io.github.kafkatxn.processor.internal.core.failure.RetryOrigin;
import org.jspecify.annotations.Nullable;

/**
 * The lane's decision about a polled record: process it, skip it, or stop the partition at it. The topic and the
 * headers of the record decide.
 */
public sealed interface AdmissionDecision {
    AdmissionDecision INPUT = new Take(null);
    AdmissionDecision SKIP = new Skip();

    /**
     * The lane buffers and processes the record. The {@code origin} says where a retried or replayed record first came
     * from, and is null for an ordinary input.
     */
    record Take(@Nullable RetryOrigin origin) implements AdmissionDecision {}

    /**
     * The lane ignores the record, as a consumer ignores an aborted one. It is not transformed, and the committed
     * offset moves past it.
     */
    record Skip() implements AdmissionDecision {}

    /**
     * The lane reads neither this record nor later ones of its partition until {@link Reading#release} ends the wait.
     * For example, the application has changed its group id, and this is a retry that the former group has written.
     * While that group may still process the record, this lane must not process it too.
     */
    record Wait(WaitReason reason, String detail) implements AdmissionDecision {}

    /**
     * The record does not belong in this topic: for example, it is the group's own dead letter. The partition stops at
     * it until an operator asks to make it a dead letter.
     */
    record Misplaced(String problem) implements AdmissionDecision {}
}
