package io.github.kafkatxn.processor.internal.commit;

import io.github.kafkatxn.processor.Guarantee;
import io.github.kafkatxn.processor.ProcessorListener.Settlement;
import io.github.kafkatxn.processor.internal.cluster.ClusterCheck;
import io.github.kafkatxn.processor.internal.core.CommitOutcome;
import io.github.kafkatxn.processor.internal.core.CommitStep.Ending;
import io.github.kafkatxn.processor.internal.core.CommitStep.GiveUp;
import io.github.kafkatxn.processor.internal.core.CommitStep.ReportFailure;
import io.github.kafkatxn.processor.internal.core.OutputFinding;
import io.github.kafkatxn.processor.internal.core.TransactionContents;
import io.github.kafkatxn.processor.internal.shell.BatchLog;
import io.github.kafkatxn.processor.internal.shell.CommittedRecords;
import io.github.kafkatxn.processor.internal.shell.LaneContext;
import io.github.kafkatxn.processor.internal.shell.LogContext;
import io.github.kafkatxn.processor.internal.shell.ProcessorLog;
import io.github.kafkatxn.processor.internal.shell.SharedCore;
import io.github.kafkatxn.result.TxnError;
import java.time.Duration;
import java.util.Set;
import org.slf4j.Logger;

/** Tells the log and the listeners how transactions have ended. */
public final class CommitReports {
    private static final Logger LOG = ProcessorLog.LOGGER;

    private final LaneContext lane;
    private final SharedCore.ForProducers shared;
    private final ClusterCheck check;
    private final BatchLog batchLog;

    public CommitReports(LaneContext lane, SharedCore.ForProducers shared, ClusterCheck check, BatchLog batchLog) {
        this.lane = lane;
        this.shared = shared;
        this.check = check;
        this.batchLog = batchLog;
    }

    void committed(TransactionContents contents) {
        CommittedRecords.report(lane, contents.records().size(), contents.failedRecords());
    }

    /** Reports the outcome of a commit that the coordinator has not confirmed at once. */
    void settled(TransactionContents contents, Ending ending) {
        CommitOutcome outcome = ending.outcome();
        if (outcome == CommitOutcome.COMMITTED_ON_RETRY) {
            notifySettled(Settlement.COMMITTED_ON_RETRY);
        } else if (ending.wasInDoubt() && outcome != null) {
            doubtEnded(contents, outcome);
        } else if (outcome == CommitOutcome.COMMITTED) {
            LOG.warn(
                    "{}: the coordinator has refused a commit, but the group has its offsets for {}. The lane does not"
                            + " send the outputs again",
                    lane,
                    contents.partitions());
        }
    }

    private void doubtEnded(TransactionContents contents, CommitOutcome outcome) {
        if (outcome == CommitOutcome.COMMITTED || outcome == CommitOutcome.NOT_COMMITTED) {
            boolean committed = outcome == CommitOutcome.COMMITTED;
            LOG.warn(
                    "{}: a commit was in doubt. The committed offsets show that the transaction was {}",
                    lane,
                    committed ? "committed" : "not committed");
            notifySettled(committed ? Settlement.COMMITTED : Settlement.NOT_COMMITTED);
        } else if (outcome == CommitOutcome.TAKEN_OVER) {
            LOG.warn(
                    "{}: cannot tell whether the transaction in doubt was committed: other members have "
                            + "taken over {}. They continue at the committed offsets, so no output is lost or "
                            + "written twice",
                    lane,
                    contents.offsets().keySet());
        }
    }

    private void notifySettled(Settlement settlement) {
        lane.notifyListeners(listener -> listener.onSettled(lane.number, settlement));
    }

    void found(OutputFinding finding) {
        switch (finding) {
            case OutputFinding.SplitBatch batch -> batchLog.failed(batch.records(), batch.cause());
            case OutputFinding.TooLarge large -> LogContext.about(large.record(), () -> log(large));
            case OutputFinding.TooSlow slow -> LogContext.about(slow.record(), () -> log(slow));
        }
    }

    private void log(OutputFinding.TooLarge large) {
        LOG.info(
                "{}: the {} of {} is too large for {}; trying another way",
                lane,
                large.fate().noun(),
                large.record(),
                large.topic());
    }

    /**
     * The brokers are too slow for the outputs of one record. The lane has sent them again with longer timeouts, and
     * that was not enough. It keeps trying. The transaction timeout doubles only while the result is at most one
     * minute, so by default up to 40 s. The call timeout doubles with it, by default up to 20 s.
     */
    private void log(OutputFinding.TooSlow slow) {
        LOG.warn(
                "{}: the brokers have not accepted all outputs of {} in time (number of outputs: {}). This can block the other records"
                        + " of this lane. Check that all output partitions are available. If the partitions are available, increase"
                        + " the timeouts of the producers (see \"Slow brokers\" in reference/settings.md)",
                lane,
                slow.record(),
                slow.outputs());
    }

    /** Reports a transaction that has failed because of the Kafka cluster. */
    void failed(ReportFailure step, TransactionContents contents, Set<String> topics, Duration pause) {
        TxnError error = step.reason();
        int records = contents.records().size();
        if (!lane.isStopping()) {
            LOG.warn(
                    "{}: a transaction with {}{} {}; {}. Reason: {}",
                    lane,
                    records == 0 ? "only offsets" : records + " input record" + (records == 1 ? "" : "s"),
                    topics.isEmpty() ? "" : " and outputs for " + topics,
                    error.inDoubt() ? "may have been committed" : "was not committed",
                    whatFollows(step, contents, pause),
                    error.description());
        }
        lane.notifyListeners(listener -> listener.onTransactionRetry(lane.number, error, records));
    }

    private String whatFollows(ReportFailure step, TransactionContents contents, Duration pause) {
        boolean lost = !contents.partitions().isEmpty()
                && contents.partitions().stream().allMatch(shared::isLost);
        if (lane.settings.hasLedger() && !lost) {
            return "sending the outputs again that the ledger does not show as committed";
        }
        if (lane.settings.shareGroup
                && (lost || (step.reason().inDoubt() && check.guarantee().orElseThrow() == Guarantee.EXACTLY_ONCE))) {
            return "the group can deliver its records again";
        }
        if (lost) {
            return "the next owners of its partitions continue at the committed offsets";
        }
        boolean sameOutputs = !contents.records().isEmpty() && !step.hasDiscardedOutputs();
        return (sameOutputs ? "sending its outputs" : "trying") + " again in " + pause.toMillis() + " ms";
    }

    void gaveUp(GiveUp step) {
        TxnError reason = step.reason();
        if (reason != null && !reason.inDoubt()) {
            LOG.warn(
                    "{}: a transaction was not committed during the stop. Another instance or the next start"
                            + " processes its input again. Reason: {}",
                    lane,
                    reason.description());
        }
    }
}
