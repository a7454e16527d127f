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
 * Detects another running instance with the same name. Both have the same transactional ids, so they fence each other
 * again and again. Each of the two producers of a lane counts how often it is fenced. After too many times, the lane
 * stops without replacing that producer, so the other instance keeps the id.
 *
 * <p>The lane stops as soon as one of its producers reaches its limit. Usually both are fenced, and producer 0 reaches
 * its limit first. But the other instance may be busy finding out whether one of its commits has succeeded. It then
 * uses only the transactional id of that commit, and so fences only one producer of this lane. If that were not enough
 * to stop this lane, it would keep fencing that id, and the other instance could never finish.
 */
public final class DuplicateName {
    /**
     * Producer 1 tolerates this many more fencings than producer 0. With equal limits, both instances could stop at the
     * same time: one because of its producer 0, and the other because of its producer 1.
     */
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
        // A fencing can be harmless: when the group removes a member, the next owner of its partitions fences it. The
        // member may learn of its removal only later. So if it has since lost all partitions of the last fenced
        // transaction, do not count that fencing as a sign of a duplicate name.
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
