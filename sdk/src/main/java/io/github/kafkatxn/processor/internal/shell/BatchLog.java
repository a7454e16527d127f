package io.github.kafkatxn.processor.internal.shell;

import io.github.kafkatxn.internal.failure.WarningLimiter;
import io.github.kafkatxn.processor.internal.core.BufferedRecord;
import java.util.List;
import org.slf4j.Logger;

/** Logs why the lane tries the records of a batch one by one. Thread-safe. */
public final class BatchLog {

    private static final Logger LOG = ProcessorLog.LOGGER;

    private final WarningLimiter warnings = new WarningLimiter();

    private final LaneContext lane;

    public BatchLog(LaneContext lane) {
        this.lane = lane;
    }

    public void failed(List<BufferedRecord> batch, Throwable thrown) {
        LogContext.about(batch.getFirst(), () -> log(batch, thrown));
    }

    private void log(List<BufferedRecord> batch, Throwable thrown) {
        String message =
                "{}: could not process a batch of {} records that starts at {}; trying them one by one. Reason: {}";
        if (lane.isStopping()) {
            LOG.info(
                    "{}: the batch that starts at {} has failed during the stop, and stays unprocessed: {}",
                    lane,
                    batch.getFirst(),
                    thrown.toString());
        } else if (warnings.allows(
                List.of(thrown.getClass(), batch.getFirst().queue.partition.topic()), lane.now())) {
            LOG.warn(message, lane, batch.size(), batch.getFirst(), thrown.toString(), thrown);
        } else {
            LOG.debug(message, lane, batch.size(), batch.getFirst(), thrown.toString());
        }
    }
}
