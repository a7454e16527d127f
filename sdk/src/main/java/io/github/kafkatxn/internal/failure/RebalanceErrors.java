package io.github.kafkatxn.internal.failure;

import org.apache.kafka.common.errors.IllegalGenerationException;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.StaleMemberEpochException;

/** Recognises the errors with which a group coordinator refuses offsets because of a rebalance. */
public final class RebalanceErrors {
    private RebalanceErrors() {}

    /** {@return whether the member can send the same offsets again in its next generation} */
    public static boolean isRebalance(Throwable refusal) {
        return refusal instanceof IllegalGenerationException
                || refusal instanceof StaleMemberEpochException
                || refusal instanceof RebalanceInProgressException;
    }
}
