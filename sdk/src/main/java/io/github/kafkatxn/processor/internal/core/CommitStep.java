package io.github.kafkatxn.processor.internal.core;

import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.internal.core.CommitFact.PartitionCounts;
import io.github.kafkatxn.processor.internal.core.CommitFact.Pause;
import io.github.kafkatxn.processor.internal.core.CommitFact.Undelivered;
import io.github.kafkatxn.processor.internal.core.CommitFact.Usable;
import io.github.kafkatxn.processor.internal.core.CommitFact.Violations;
import io.github.kafkatxn.result.TxnError;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The next step of a producer that has sent the outputs of its transaction. The producer answers each step with a
 * {@link CommitFact}. An error in a step says why the step is necessary. It is in doubt only if the transaction may
 * have been committed.
 */
public sealed interface CommitStep {

    /** Calls the action of this step, and returns the answer. */
    CommitFact carryOut(Actions actions) throws InterruptedException;

    default boolean isLast() {
        return this instanceof ReportCommit || this instanceof SendAgain || this instanceof GiveUp;
    }

    /**
     * What a producer does for each step. The commit thread and the simulation both implement it, so neither can omit a
     * step. An action without a result answers {@code Done}.
     */
    interface Actions {
        /** {@return {@code Done} or {@code Failed}} */
        CommitFact addInput() throws InterruptedException;

        /** {@return {@code Committed} or {@code Failed}} */
        CommitFact commit();

        Usable abort();

        Usable replace(Replace step) throws InterruptedException;

        Usable awaitMarkers(AwaitMarkers step) throws InterruptedException;

        /** {@return {@code Offsets}, {@code Settled} or {@code Failed}} */
        CommitFact ask(Ask step) throws InterruptedException;

        /** {@return {@code Done} or {@code Failed}} */
        CommitFact probe(Probe step);

        /** {@return {@code Offsets} or {@code Failed}} */
        CommitFact askProbedBroker(AskProbedBroker step) throws InterruptedException;

        void backOff(BackOff step) throws InterruptedException;

        void stop(Stop step);

        void completeInput(CompleteInput step);

        Undelivered examine(Examine step) throws InterruptedException;

        PartitionCounts countPartitions(CountPartitions step);

        Violations checkLimits(CheckLimits step);

        void reportOutputs(ReportOutputs step);

        Pause reportFailure(ReportFailure step) throws InterruptedException;

        void reportCommit();

        void giveUp(GiveUp step);
    }

    /**
     * How a transaction has ended.
     *
     * @param outcome null if the commit was confirmed at once, or was certainly not made
     * @param wasInDoubt whether the first error has left the commit in doubt, in contrast to a refusal
     */
    record Ending(@Nullable CommitOutcome outcome, boolean wasInDoubt) {}

    /** Wait for a change of the core. The caller of the protocol does that itself. */
    record Wait() implements CommitStep {
        @Override
        public CommitFact carryOut(Actions actions) {
            return CommitFact.DONE;
        }
    }

    /** Add the offsets or the acknowledgements to the transaction. */
    record AddInput() implements CommitStep {
        @Override
        public CommitFact carryOut(Actions actions) throws InterruptedException {
            return actions.addInput();
        }
    }

    /** Commit, or repeat the commit. */
    record Commit() implements CommitStep {
        @Override
        public CommitFact carryOut(Actions actions) {
            return actions.commit();
        }
    }

    /** Abort the open transaction. */
    record Abort() implements CommitStep {
        @Override
        public CommitFact carryOut(Actions actions) {
            return actions.abort();
        }
    }

    /**
     * Replace the producer. The init of the new one ends the transaction of the old one, and returns only after the
     * markers are written. The new producer is unusable only if the lane stops.
     */
    record Replace(TxnError reason) implements CommitStep {
        @Override
        public CommitFact carryOut(Actions actions) throws InterruptedException {
            return actions.replace(this);
        }
    }

    /** Like {@link Replace}, but the transaction is committed, and nothing has failed. */
    record AwaitMarkers(TxnError reason) implements CommitStep {
        @Override
        public CommitFact carryOut(Actions actions) throws InterruptedException {
            return actions.awaitMarkers(this);
        }
    }

    /**
     * Ask whether the transaction was committed; any broker may answer. A consumer group names the offsets of these
     * partitions.
     */
    record Ask(List<PartitionQueue> partitions) implements CommitStep {
        @Override
        public CommitFact carryOut(Actions actions) throws InterruptedException {
            return actions.ask(this);
        }
    }

    /** Begin a transaction, and write the offsets of these partitions as a member of the group. Never commit it. */
    record Probe(List<PartitionQueue> partitions) implements CommitStep {
        @Override
        public CommitFact carryOut(Actions actions) {
            return actions.probe(this);
        }
    }

    /** Fetch the offsets from the broker that has written the probe. */
    record AskProbedBroker(List<PartitionQueue> partitions) implements CommitStep {
        @Override
        public CommitFact carryOut(Actions actions) throws InterruptedException {
            return actions.askProbedBroker(this);
        }
    }

    /** Wait before the next question. */
    record BackOff(TxnError reason) implements CommitStep {
        @Override
        public CommitFact carryOut(Actions actions) throws InterruptedException {
            actions.backOff(this);
            return CommitFact.DONE;
        }
    }

    /** Stop the processor. */
    record Stop(StopReason reason) implements CommitStep {
        @Override
        public CommitFact carryOut(Actions actions) {
            actions.stop(this);
            return CommitFact.DONE;
        }
    }

    /** Tell the input that the transaction is committed. */
    record CompleteInput(Ending ending) implements CommitStep {
        @Override
        public CommitFact carryOut(Actions actions) {
            actions.completeInput(this);
            return CommitFact.DONE;
        }
    }

    /** Give the records back to the input, and name the outputs that have failed. */
    record Examine(Ending ending, TxnError reason) implements CommitStep {
        @Override
        public CommitFact carryOut(Actions actions) throws InterruptedException {
            return actions.examine(this);
        }
    }

    /** Ask how many partitions these output topics have now. */
    record CountPartitions(Set<String> topics) implements CommitStep {
        @Override
        public CommitFact carryOut(Actions actions) {
            return actions.countPartitions(this);
        }
    }

    /** Read the limits of these topics again, and compare the outputs of these records with them. */
    record CheckLimits(Set<String> topics, List<BufferedRecord> records) implements CommitStep {
        @Override
        public CommitFact carryOut(Actions actions) {
            return actions.checkLimits(this);
        }
    }

    /** Log the findings about the outputs. */
    record ReportOutputs(List<OutputFinding> findings) implements CommitStep {
        @Override
        public CommitFact carryOut(Actions actions) {
            actions.reportOutputs(this);
            return CommitFact.DONE;
        }
    }

    /**
     * Count and report the failure of the cluster.
     *
     * @param hasDiscardedOutputs whether the next attempt has other outputs than this transaction had
     */
    record ReportFailure(TxnError reason, boolean hasDiscardedOutputs) implements CommitStep {
        @Override
        public CommitFact carryOut(Actions actions) throws InterruptedException {
            return actions.reportFailure(this);
        }
    }

    /** The transaction is committed, and the core has removed its records. The last step. */
    record ReportCommit() implements CommitStep {
        @Override
        public CommitFact carryOut(Actions actions) {
            actions.reportCommit();
            return CommitFact.DONE;
        }
    }

    /** The core has the records back, and a producer sends their outputs again. The last step. */
    record SendAgain() implements CommitStep {
        @Override
        public CommitFact carryOut(Actions actions) {
            return CommitFact.DONE;
        }
    }

    /**
     * The lane stops, and commits nothing more. The last step.
     *
     * @param reason null unless a temporary failure of this transaction has ended the commits
     */
    record GiveUp(@Nullable TxnError reason) implements CommitStep {
        @Override
        public CommitFact carryOut(Actions actions) {
            actions.giveUp(this);
            return CommitFact.DONE;
        }
    }
}
