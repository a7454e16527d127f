package io.github.kafkatxn.processor.internal.shell;

import io.github.kafkatxn.processor.internal.core.BufferedRecord;
import io.github.kafkatxn.processor.internal.core.failure.Fate;
import java.util.List;
import org.apache.kafka.common.TopicPartition;

/** Reports what has become of committed records. */
public final class CommittedRecords {
    private CommittedRecords() {}

    /**
     * Notifies the listeners.
     *
     * @param records how many input records are committed
     * @param failed those of them that have a dead letter, or have moved to a retry topic
     */
    public static void report(LaneContext lane, int records, List<BufferedRecord> failed) {
        for (BufferedRecord record : failed) {
            Fate.Failed fate = (Fate.Failed) record.result().fate();
            TopicPartition partition = record.queue.partition;
            long offset = record.input.offset();
            lane.notifyListeners(listener -> {
                switch (fate) {
                    case Fate.Retry move ->
                        listener.onMovedToRetryTopic(lane.number, partition, offset, move.topic(), move.cause());
                    case Fate.DeadLetter _ -> listener.onDeadLetter(lane.number, partition, offset, fate.cause());
                }
            });
        }
        int processed = records - failed.size();
        if (processed > 0) {
            lane.notifyListeners(listener -> listener.onProcessed(lane.number, processed));
        }
    }
}
