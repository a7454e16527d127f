package io.github.kafkatxn.processor;

import io.github.kafkatxn.processor.OutputTopics.MissingTopicException;
import io.github.kafkatxn.processor.TransactionContents.FailedOutput;
import io.github.kafkatxn.result.ErrorClassifier;
import io.github.kafkatxn.result.ErrorClassifier.Condition;
import io.github.kafkatxn.result.Operation;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.errors.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds the input records whose outputs have made a transaction fail. */
final class FailedOutputs {
    private static final Logger LOG = LoggerFactory.getLogger(Processor.class);

    private final Lane lane;

    FailedOutputs(Lane lane) {
        this.lane = lane;
    }

    /**
     * Finds the input records whose outputs a broker has rejected because of their content. The transform is called
     * again for them. If a broker rejects a whole record batch, the lane sends its outputs again one by one, to find
     * the invalid one.
     *
     * @param slow whether the transaction was too slow. The lane then sends the outputs one by one, too
     * @return whether a broker has rejected an output, or the topic of an output was deleted
     */
    boolean handleRejected(TransactionContents batch, boolean slow) {
        Map<BufferedRecord, Throwable> refused = new HashMap<>();
        Map<String, BufferedRecord> undelivered = new HashMap<>();
        for (FailedOutput output : batch.failedOutputs) {
            if (isBecauseOfContent(output.cause())) {
                refused.put(output.input(), output.cause());
                lane.topicLimits.rejectedByBroker(output.topic());
            } else if (output.cause() instanceof TimeoutException) {
                undelivered.putIfAbsent(output.topic(), output.input());
            }
        }
        Map<BufferedRecord, MissingTopicException> deleted = new HashMap<>();
        undelivered.forEach((topic, record) -> {
            MissingTopicException missing = lane.outputTopics.deleted(topic);
            if (missing != null) {
                deleted.put(record, missing);
            }
        });
        if (!deleted.isEmpty()) {
            deleted.forEach(lane.failures::refused);
            return true;
        }
        if (!refused.isEmpty() && rejectForbiddenOutputs(batch)) {
            return true;
        }
        // A slow transaction must not hide the rejection of a record that was sent alone.
        if (refused.size() > 1 || (slow && !refused.containsKey(batch.failedRecord))) {
            lane.commits.useSmallTransactions();
        } else {
            refused.forEach(lane.failures::refused);
        }
        return !refused.isEmpty();
    }

    /**
     * Finds all transformed records with an output that its topic forbids. Otherwise each of them would abort another
     * transaction.
     *
     * @return whether there are such records
     */
    private boolean rejectForbiddenOutputs(TransactionContents batch) {
        List<BufferedRecord> records = new ArrayList<>(batch.records);
        records.addAll(lane.commits.takeUnsent());
        // Skip dead letters and outputs that a database has stored. Their rejection stops the processor, so the broker
        // must decide.
        records.removeIf(record -> record.deadLetter != null || record.queue.route.databaseTransform() != null);
        boolean found = false;
        for (BufferedRecord record : records) {
            RuntimeException violation = lane.topicLimits.violation(record, record.outputs);
            if (violation != null) {
                lane.failures.refused(record, violation);
                found = true;
            }
        }
        return found;
    }

    /**
     * Handles a record whose own outputs arrive only in part, so that no smaller transaction can help. If they are the
     * outputs of a batch, the transform is called again for each of its records.
     */
    void handleSlow(TransactionContents batch, TxnError reason) {
        BufferedRecord record = batch.failedRecord;
        if (record == null || !batch.hasDeliveredOutput) {
            return;
        }
        if (record.batch != null) {
            batch.batchOutputsDiscarded = true;
            lane.failures.refused(record, reason.cause());
        } else {
            LOG.warn(
                    "{}: the brokers have not accepted all outputs of {} in time (number of outputs: {}). This can block the other records"
                            + " of this lane. Check that all output partitions are available. If the partitions are available, increase"
                            + " the timeouts of the producers (see \"Slow brokers\" in the guide settings.md)",
                    lane,
                    record,
                    record.outputs.size());
        }
    }

    /** A TxnException means that this record was not sent, because an earlier record of the transaction had failed. */
    private static boolean isBecauseOfContent(Throwable refusal) {
        return !(refusal instanceof TxnException)
                && ErrorClassifier.classify(Operation.SEND, refusal, Condition.USABLE)
                        .recordLevel();
    }
}
