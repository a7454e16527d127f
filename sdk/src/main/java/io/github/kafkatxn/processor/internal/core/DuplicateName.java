package io.github.kafkatxn.processor.internal.core;

import io.github.kafkatxn.internal.failure.FencingCounter;
import io.github.kafkatxn.internal.group.Fencing;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.StopReason.Kind;
import io.github.kafkatxn.processor.internal.core.failure.StopReasons;
import io.github.kafkatxn.result.TxnError;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Detects another running instance with the same name. Each producer of a lane counts its own fencings. After too many,
 * the lane stops without replacing that producer, so the other instance keeps the id.
 *
 * <p>Usually both producers are fenced, and the first one decides. But an instance that settles a commit in doubt uses
 * only the id of that commit, and cannot finish while this one keeps taking it.
 */
public final class DuplicateName {
    /** With equal limits, each instance could stop because of another producer. */
    private static final int EXTRA_OF_SECOND_PRODUCER = 6;

    private final CommitRules rules;
    private final FencingCounter fencings;

    /** The partitions of the transaction that was last fenced. */
    private List<PartitionQueue> fenced = List.of();

    public DuplicateName(CommitRules rules, int producer) {
        this.rules = rules;
        this.fencings = new FencingCounter(rules.lane() + producer * EXTRA_OF_SECOND_PRODUCER);
    }

    /** {@return why the processor must stop after this failure, or null} */
    @Nullable
    StopReason after(TransactionContents transaction, TxnError error, long now) {
        if (rules.instanceName() == null || !Fencing.ofProducer(error.cause(), transaction.isExpired(now))) {
            return null;
        }
        // A member of a consumer group may notice only after the fencing that the group has removed it.
        if (rules.evidence() == CommitRules.Evidence.OFFSETS
                && !fenced.isEmpty()
                && fenced.stream().allMatch(queue -> queue.ownership == Ownership.LOST)) {
            fencings.forgetLast();
        }
        fenced = List.copyOf(transaction.partitions());
        return fencings.isTooOften(now)
                ? StopReasons.of(
                        Kind.DUPLICATE_INSTANCE_NAME,
                        "Another running processor has the same instance name as this one (" + rules.instanceName()
                                + "). Give each processor of the group its own instance name, or no name",
                        error.cause())
                : null;
    }
}
