package io.github.kafkatxn.examples;

import io.github.kafkatxn.loop.LoopListener;
import java.util.HashMap;
import java.util.Map;
import java.util.function.ToLongFunction;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;

/** Numbers the records of each partition without a gap. An abort takes back the numbers of its transaction. */
final class Numbering implements LoopListener {
    private final Map<TopicPartition, Long> committed = new HashMap<>();
    private final Map<TopicPartition, Long> current = new HashMap<>();
    private final ToLongFunction<TopicPartition> lastNumber;

    Numbering(ToLongFunction<TopicPartition> lastNumber) {
        this.lastNumber = lastNumber;
    }

    long next(ConsumerRecord<?, ?> record) {
        return current.merge(new TopicPartition(record.topic(), record.partition()), 1L, Long::sum);
    }

    @Override
    public void onAssigned(TopicPartition partition, long offset) {
        committed.put(partition, lastNumber.applyAsLong(partition));
        current.put(partition, committed.get(partition));
    }

    @Override
    public void onCommitted(Map<TopicPartition, Long> offsets) {
        committed.putAll(current);
    }

    @Override
    public void onAborted() {
        current.putAll(committed);
    }

    @Override
    public void onRevoked(TopicPartition partition) {
        committed.remove(partition);
        current.remove(partition);
    }
}
