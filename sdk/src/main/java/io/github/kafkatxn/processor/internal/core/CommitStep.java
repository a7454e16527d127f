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
 * The next step with which a producer ends its transaction, after it has sent the outputs. The producer answers each
 * step with a {@link CommitFact}. The {@code reason} of a step is the error that has made the step necessary. That
 * error is marked as in doubt only if the transaction may have been committed.
 */
public sealed interface CommitStep {

    /** Calls the action of this step, and returns the answer. */
    default CommitFact carryOut(Actions actions) throws InterruptedException {
        return switch (this) {
            case Wait _, SendAgain _ -> CommitFact.DONE;
            case AddInput _ -> actions.addInput();
            case Commit _ -> actions.commit();
            case Abort _ -> actions.abort();
            case Replace step -> actions.replace(step);
            case AwaitMarkers step -> actions.awaitMarkers(step);
            case Ask step -> actions.ask(step);
            case Probe step -> actions.probe(step);
            case AskProbedBroker step -> actions.askProbedBroker(step);
            case Examine step -> actions.examine(step);
            case CountPartitions step -> actions.countPartitions(step);
            case CheckLimits step -> actions.checkLimits(step);
            case ReportFailure step -> actions.reportFailure(step);
            case BackOff step -> {
                actions.backOff(step);
                yield CommitFact.DONE;
            }
            case Stop step -> {
                actions.stop(step);
                yield CommitFact.DONE;
            }
            case CompleteInput step -> {
                actions.completeInput(step);
                yield CommitFact.DONE;
            }
            case ReportOutputs step -> {
                actions.reportOutputs(step);
                yield CommitFact.DONE;
            }
            case ReportCommit _ -> {
                actions.reportCommit();
                yield CommitFact.DONE;
            }
            case GiveUp step -> {
                actions.giveUp(step);
                yield CommitFact.DONE;
            }
        };
    }

    default boolean isLast() {
        return this instanceof ReportCommit || this instanceof SendAgain || this instanceof GiveUp;
    }

    /**
     * The calls with which a producer carries out the steps, one method for each. The commit thread and the simulation
     * in the tests both implement it, so neither can omit a step. A step whose method returns nothing is answered with
     * {@code Done}.
     */
    interface Actions {
        /**
         * Adds the offsets or the share acknowledgements to the transaction. Returns {@code Done} or {@code Failed}.
         */
        CommitFact addInput() throws InterruptedException;

        /** Commits the transaction. Returns {@code Committed} or {@code Failed}. */
        CommitFact commit();

        Usable abort();

        Usable replace(Replace step) throws InterruptedException;

        Usable awaitMarkers(AwaitMarkers step) throws InterruptedException;

        /**
         * Asks whether the transaction was committed. Returns the {@code Offsets} of a consumer group, {@code Settled}
         * in a share group, or {@code Failed}.
         */
        CommitFact ask(Ask step) throws InterruptedException;

        /** Writes offsets as a trial, in a transaction that will be aborted. Returns {@code Done} or {@code Failed}. */
        CommitFact probe(Probe step);

        /**
         * Fetches the committed offsets from the broker that has just accepted the offsets which {@link #probe} wrote
         * as a trial. Only the current group coordinator accepts them, so its answer is up to date. Returns
         * {@code Offsets} or {@code Failed}.
         */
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
     * Says whether the lane had to check the commit of a transaction, and what it has found.
     *
     * @param outcome the result of checking a commit that the coordinator did not confirm at once. Null if no check was
     *     needed: the first commit call has succeeded, the transaction has failed before that call, or a broker has
     *     refused the commit of a share group
     * @param wasInDoubt true if the transaction might have been committed despite its last failure, as after a commit
     *     that times out. False if nothing has failed, or if a broker has refused the commit
     */
    record Ending(@Nullable CommitOutcome outcome, boolean wasInDoubt) {}

    /**
     * Wait until the previous transaction has ended, and then ask for the next step again. A lane has two producers,
     * whose transactions must end in order, and the previous transaction belongs to the other one. The caller of
     * {@link CommitProtocol} does the waiting, so this step has no action.
     */
    record Wait() implements CommitStep {}

    /** Add the offsets or the acknowledgements to the transaction. */
    record AddInput() implements CommitStep {}

    /** Commit, or repeat the commit. */
    record Commit() implements CommitStep {}

    /** Abort the open transaction. */
    record Abort() implements CommitStep {}

    /**
     * Replace the producer. The init of the new one ends the transaction of the old one, and returns only after the
     * markers are written. The new producer is unusable only if the lane stops.
     */
    record Replace(TxnError reason) implements CommitStep {}

    /**
     * Wait for the transaction markers of a successful commit. To do so, replace the producer: the init of a new one
     * returns only after the markers are written. Until then, the group coordinator would accept a late request with
     * the offsets of this transaction, which could overwrite those of the next one.
     */
    record AwaitMarkers(TxnError reason) implements CommitStep {}

    /**
     * Ask whether the transaction was committed. In a consumer group, fetch the committed offsets of these partitions
     * from whichever broker the cluster names as the coordinator.
     */
    record Ask(List<PartitionQueue> partitions) implements CommitStep {}

    /**
     * Begin a transaction, and write the offsets of these partitions as a member of the group. Never commit it. Only
     * the current group coordinator can accept the write, so this shows which broker has up-to-date offsets.
     */
    record Probe(List<PartitionQueue> partitions) implements CommitStep {}

    /**
     * Fetch the committed offsets from the broker that has just accepted the trial write of {@link Probe}. Another
     * broker could be a former coordinator with old offsets.
     */
    record AskProbedBroker(List<PartitionQueue> partitions) implements CommitStep {}

    /** A call has failed. Wait before the next attempt to find out whether the transaction was committed. */
    record BackOff(TxnError reason) implements CommitStep {}

    /** Stop the processor. */
    record Stop(StopReason reason) implements CommitStep {}

    /**
     * Tell the code that reads the group that the transaction is committed, for example so that it can acknowledge the
     * records of a share group.
     */
    record CompleteInput(Ending ending) implements CommitStep {}

    /**
     * The transaction counts as not committed. Tell the code that reads the group, and report which outputs the
     * producer could not deliver.
     */
    record Examine(Ending ending, TxnError reason) implements CommitStep {}

    /** Ask how many partitions these output topics have now. */
    record CountPartitions(Set<String> topics) implements CommitStep {}

    /**
     * Read the settings of these topics again, such as {@code max.message.bytes}. Report which of these records have an
     * output that the topics would reject.
     */
    record CheckLimits(Set<String> topics, List<BufferedRecord> records) implements CommitStep {}

    /** Log which outputs were too large or too slow, and which batches now run record by record. */
    record ReportOutputs(List<OutputFinding> findings) implements CommitStep {}

    /**
     * Count and log a failed transaction for which the cluster is to blame, rather than a record. The answer is the
     * pause before the next transaction.
     *
     * @param hasDiscardedOutputs whether the lane has discarded the outputs of some records, because they have made the
     *     transaction fail. The log then must not say that the next transaction sends the same outputs again
     */
    record ReportFailure(TxnError reason, boolean hasDiscardedOutputs) implements CommitStep {}

    /** Report the commit to the listeners. Its records have already left the memory. The last step. */
    record ReportCommit() implements CommitStep {}

    /** The transaction has failed, and a later one sends the outputs of its records again. The last step. */
    record SendAgain() implements CommitStep {}

    /**
     * The lane stops, and commits nothing more. The last step.
     *
     * @param reason the temporary failure of this transaction, if that is why the lane commits nothing more; otherwise
     *     null
     */
    record GiveUp(@Nullable TxnError reason) implements CommitStep {}
}
