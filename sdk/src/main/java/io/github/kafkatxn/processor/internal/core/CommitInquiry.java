package io.github.kafkatxn.processor.internal.core;

import io.github.kafkatxn.internal.commit.CommitProof;
import io.github.kafkatxn.processor.StopReason.Kind;
import io.github.kafkatxn.processor.internal.core.CommitFact.Failed;
import io.github.kafkatxn.processor.internal.core.CommitFact.Offsets;
import io.github.kafkatxn.processor.internal.core.CommitFact.Settled;
import io.github.kafkatxn.processor.internal.core.CommitFact.Usable;
import io.github.kafkatxn.processor.internal.core.CommitRules.Evidence;
import io.github.kafkatxn.processor.internal.core.CommitStep.Abort;
import io.github.kafkatxn.processor.internal.core.CommitStep.Ask;
import io.github.kafkatxn.processor.internal.core.CommitStep.AskProbedBroker;
import io.github.kafkatxn.processor.internal.core.CommitStep.BackOff;
import io.github.kafkatxn.processor.internal.core.CommitStep.Probe;
import io.github.kafkatxn.processor.internal.core.CommitStep.Replace;
import io.github.kafkatxn.processor.internal.core.CommitStep.Stop;
import io.github.kafkatxn.processor.internal.core.failure.StopReasons;
import io.github.kafkatxn.result.ErrorClassifier;
import io.github.kafkatxn.result.ErrorClassifier.Condition;
import io.github.kafkatxn.result.Operation;
import io.github.kafkatxn.result.TxnError;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether a transaction was committed, after its commit has failed or had no response. It is a part of
 * {@link CommitProtocol}. The next transaction cannot commit meanwhile.
 *
 * <p>First an abort or a new producer ends the transaction, so that its outcome cannot change. Then the lane compares
 * the committed offsets of the group with those of the transaction. If they differ, a former coordinator may have
 * returned outdated offsets. To rule that out, the producer writes offsets in a trial transaction, the <i>probe</i>,
 * and aborts it. Only the current coordinator accepts that write, so the lane then asks the same broker again.
 * {@link CommitProof} judges the answers.
 *
 * <p>In a share group, the lane compares no offsets and writes no probe. It asks the code that reads the group.
 */
final class CommitInquiry {
    private enum Stage {
        BEGINNING,
        ABORTING,
        REPLACING,
        ASKING,
        PROBING,
        BACKING_OFF,
        STOPPING
    }

    private final TransactionContents transaction;
    private final Evidence evidence;
    private final CommitProof proof;
    private Stage stage = Stage.BEGINNING;
    private boolean stopping;

    /**
     * Whether a broker has accepted a trial write of offsets since the last failure. That proves that it is the current
     * group coordinator, so its offsets are up to date.
     */
    private boolean probed;

    /** Whether a call has failed since the last back-off. */
    private boolean mustBackOff;

    /** Whether the producer has no open transaction, and can begin one. */
    boolean usable;

    /** The last failure. */
    private TxnError error;

    /** The partitions whose committed offsets the lane has last asked for. */
    private List<PartitionQueue> asked = List.of();

    /** Whether the transaction was committed, or why that stays unknown. Null until the inquiry has ended. */
    @Nullable
    CommitOutcome outcome;

    CommitInquiry(TransactionContents transaction, Evidence evidence, TxnError error, boolean usable) {
        this.transaction = transaction;
        this.evidence = evidence;
        this.proof = new CommitProof("processor", !transaction.records.isEmpty());
        this.error = error;
        this.usable = usable;
    }

    /** {@return the next step, or null once there is an {@link #outcome}} */
    @Nullable
    CommitStep next(CommitFact fact, boolean isStopping) {
        stopping = isStopping;
        return switch (stage) {
            case BEGINNING -> proceed();
            case ABORTING -> {
                usable = ((Usable) fact).usable();
                yield proceed();
            }
            case REPLACING -> {
                usable = ((Usable) fact).usable();
                yield usable ? proceed() : end(CommitOutcome.UNANSWERED);
            }
            case ASKING -> answered(fact);
            case PROBING -> probeEnded(fact);
            case BACKING_OFF -> stopping ? end(CommitOutcome.UNANSWERED) : proceed();
            case STOPPING -> end(CommitOutcome.UNANSWERED);
        };
    }

    private @Nullable CommitStep proceed() {
        if (!usable) {
            return stopping ? end(CommitOutcome.UNANSWERED) : move(Stage.REPLACING, new Replace(error));
        }
        if (mustBackOff) {
            mustBackOff = false;
            return move(Stage.BACKING_OFF, new BackOff(error));
        }
        if (evidence != Evidence.OFFSETS) {
            return move(Stage.ASKING, new Ask(asked));
        }
        asked = transaction.provingPartitions();
        return asked.isEmpty()
                ? end(transaction.onlyRepeats() ? CommitOutcome.UNKNOWN : CommitOutcome.TAKEN_OVER)
                : move(Stage.ASKING, probed ? new AskProbedBroker(asked) : new Ask(asked));
    }

    private @Nullable CommitStep answered(CommitFact fact) {
        if (fact instanceof Settled settled) {
            return end(settled.outcome());
        }
        if (fact instanceof Failed failed) {
            failed(failed.error());
            return proceed();
        }
        // The member has lost a partition while it waited for the answer. The new owner may have committed the same
        // offset, which would look like this transaction's commit. So ask again without that partition.
        if (!asked.equals(transaction.provingPartitions())) {
            return proceed();
        }
        return switch (proof.judge(transaction.witnesses(), ((Offsets) fact).committed(), probed)) {
            case COMMITTED -> end(CommitOutcome.COMMITTED);
            case NOT_COMMITTED -> end(CommitOutcome.NOT_COMMITTED);
            case NEEDS_PROBE -> move(Stage.PROBING, new Probe(asked));
            case CONTRADICTED -> {
                failed(ErrorClassifier.classify(Operation.POLL, proof.contradiction(), Condition.USABLE));
                yield proceed();
            }
            case OFFSETS_LOST -> {
                String remedy =
                        ". Compare the outputs with the input, and set the offsets of the group before the next start";
                yield move(Stage.STOPPING, new Stop(StopReasons.of(Kind.GAVE_UP, proof.lostOffsets() + remedy)));
            }
        };
    }

    private @Nullable CommitStep probeEnded(CommitFact fact) {
        probed = true;
        if (fact instanceof Failed failed) {
            failed(failed.error());
            if (!CommitProtocol.canAbort(error)) {
                usable = false;
                return proceed();
            }
        }
        return move(Stage.ABORTING, new Abort());
    }

    private void failed(TxnError failure) {
        error = failure;
        probed = false;
        mustBackOff = true;
    }

    private @Nullable CommitStep end(CommitOutcome found) {
        outcome = found;
        return null;
    }

    private CommitStep move(Stage next, CommitStep step) {
        stage = next;
        return step;
    }
}
