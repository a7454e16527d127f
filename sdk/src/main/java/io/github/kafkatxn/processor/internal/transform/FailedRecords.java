package io.github.kafkatxn.processor.internal.transform;

import static io.github.kafkatxn.internal.group.LetterFlood.FLOOD;

import io.github.kafkatxn.internal.failure.WarningLimiter;
import io.github.kafkatxn.internal.group.LetterFlood;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.processor.internal.core.BufferedRecord;
import io.github.kafkatxn.processor.internal.core.Result;
import io.github.kafkatxn.processor.internal.core.Task;
import io.github.kafkatxn.processor.internal.core.failure.Consequence;
import io.github.kafkatxn.processor.internal.core.failure.Fate;
import io.github.kafkatxn.processor.internal.shell.DeadLetter;
import io.github.kafkatxn.processor.internal.shell.LaneContext;
import io.github.kafkatxn.processor.internal.shell.ProcessorLog;
import io.github.kafkatxn.processor.internal.shell.RetryRecords;
import io.github.kafkatxn.processor.internal.shell.SharedCore;
import io.github.kafkatxn.tracing.internal.ContextHeaders;
import java.util.List;
import org.slf4j.Logger;

/** Creates the result of a record that gets no further attempt now, and logs that. Thread-safe. */
final class FailedRecords {
    private static final Logger LOG = ProcessorLog.LOGGER;

    private final WarningLimiter warnings = new WarningLimiter();
    private final LaneContext lane;
    private final SharedCore.ForWorkers shared;

    FailedRecords(LaneContext lane, SharedCore.ForWorkers shared) {
        this.lane = lane;
        this.shared = shared;
    }

    /** {@return the move to a retry topic, or the dead letter} */
    Result create(Task task, Consequence.Leaves leaves, ContextHeaders context) {
        BufferedRecord record = task.first;
        Fate.Failed fate = leaves.fate();
        Fate.Retry tooLarge = task.history.tooLargeMove();
        if (tooLarge != null) {
            ProcessorLog.warnOrDebug(
                    warnings.allows(tooLarge.topic(), lane.now()),
                    "{}: {} is too large for the retry topic {}, and goes to {} instead. Increase max.message.bytes of the retry topic",
                    lane,
                    record,
                    tooLarge.topic(),
                    lane.settings.topicOf(fate));
        }
        boolean isReplay = record.origin != null && record.origin.isReplay();
        if (isReplay) {
            warnOfFailedReplays(record, leaves);
        }
        if (fate instanceof Fate.Retry move) {
            ProcessorLog.warnOrDebug(
                    warnings.allows(List.of(move.topic(), move.cause().getClass()), lane.now()),
                    "{}: {} has failed (attempts: {}); if its transaction commits, it moves to {}, for another attempt in {}",
                    lane,
                    record,
                    move.attempts(),
                    move.topic(),
                    RetryRecords.delay(lane, move),
                    move.cause());
            return DeadLetter.result(lane, record, RetryRecords.write(lane, record, move), move, context);
        }
        boolean unguarded = lane.settings.maxDeadLettersInARow == Integer.MAX_VALUE;
        if (unguarded && !isReplay && leaves.inARow() == FLOOD + 1) {
            LOG.error(
                    "{}: {} (Spring Boot: max-dead-letters-in-a-row)",
                    lane,
                    LetterFlood.describe(record.original().topic(), "the lane"),
                    fate.cause());
        }
        boolean inFlood = (unguarded || isReplay) && leaves.inARow() > FLOOD;
        return DeadLetter.create(lane, record, fate.attempts(), fate.cause(), context, !inFlood);
    }

    private void warnOfFailedReplays(BufferedRecord record, Consequence.Leaves leaves) {
        String message = "{}: {} replays of the topic {} in a row have failed again, so their cause is probably not"
                + " corrected. The last one is {}, which goes to {}. maxDeadLettersInARow does not hold replays. After {}"
                + " of them, the lane logs their dead letters only at the level DEBUG, until a replay succeeds";
        String topic = record.original().topic();
        if (leaves.inARow() > Math.min(FLOOD, lane.settings.maxDeadLettersInARow)
                && warnings.allows(List.of(message, topic), lane.now())) {
            Fate.Failed fate = leaves.fate();
            LOG.warn(message, lane, leaves.inARow(), topic, record, lane.settings.topicOf(fate), FLOOD, fate.cause());
        }
    }

    /** {@return the dead letter for which an operator has asked} */
    Result onRequest(Task task) {
        String failure = shared.ask(core -> core.lastFailure(task.first.queue));
        return DeadLetter.create(
                lane,
                task.first,
                task.history.failedAttempts(),
                new RejectedRecordException("An operator has asked for this dead letter"
                        + (failure.isEmpty() ? "" : ". Last failure: " + failure)));
    }
}
