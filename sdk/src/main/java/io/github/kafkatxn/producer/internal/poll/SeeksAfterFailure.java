package io.github.kafkatxn.producer.internal.poll;

import io.github.kafkatxn.internal.client.ConsumerState.Position;
import io.github.kafkatxn.internal.failure.WarningLimiter;
import io.github.kafkatxn.producer.TransactionalProducer;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which seeks of the application stay after a failed transaction. A seek to one of its records asks for another
 * attempt. To obey it would skip the earlier records, whose outputs are aborted, or repeat a commit in doubt. Only the
 * thread that polls uses this class.
 */
final class SeeksAfterFailure {
    private static final Logger LOG = LoggerFactory.getLogger(TransactionalProducer.class);

    /** The offsets that the failed transaction has passed. The end is exclusive. */
    private record Passed(long start, long end) {}

    private final ConsumerPositions positions;
    private final Map<TopicPartition, Passed> passed = new HashMap<>();
    private final WarningLimiter warnings = new WarningLimiter();

    SeeksAfterFailure(ConsumerPositions positions) {
        this.positions = positions;
    }

    /** This library has moved the consumer after the failure, so each later seek is one of the application. */
    void putBack(TopicPartition partition, long start, long end) {
        passed.put(partition, new Passed(start, end));
    }

    /** No seek stays in this partition. */
    void forget(TopicPartition partition) {
        passed.remove(partition);
    }

    void clear() {
        passed.clear();
    }

    /** {@return whether the application has sought to an offset before or behind the failed transaction} */
    boolean hasLeft(Consumer<?, ?> consumer, TopicPartition partition) {
        Passed range = passed.get(partition);
        if (range == null || !positions.hasSought(consumer, partition)) {
            return false;
        }
        Position position = positions.position(consumer, partition);
        if (position == null || position.offset() < range.start || position.offset() >= range.end) {
            return true;
        }
        if (position.offset() > range.start && warnings.allows(Passed.class, System.nanoTime())) {
            LOG.warn(
                    "ignores the seek to the offset {} of {}, which lies within a failed transaction. Its records come"
                            + " again unless they are committed, so delete that seek. To skip all records before an"
                            + " offset on purpose, commit it with commitSync.",
                    position.offset(),
                    partition);
        }
        return false;
    }
}
