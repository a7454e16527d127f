package io.github.kafkatxn.loop;

import io.github.kafkatxn.internal.time.Deadline;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;

/** What one call of a loop has done so far. */
final class TransactionProgress {
    /** An input record whose dead letter is in the transaction. */
    record Letter(TopicPartition partition, long offset, Throwable cause) {}

    final List<Letter> letters = new ArrayList<>();

    /** The memory of the exceptions of the {@link #letters}. */
    long causeBytes;

    int records;

    /** For messages; empty before the transaction begins. */
    String firstRecord = "";

    /** From its beginning to the time after which it should take no further record. */
    Deadline budget = Deadline.in(Duration.ZERO);

    /** The part of the duration that the application's code has needed. */
    Duration work = Duration.ZERO;

    boolean isInWork;

    /** The position of the record that has taken longest; empty if the code receives lists. */
    String slowestRecord = "";

    long slowestNanos;

    void took(ConsumerRecord<?, ?> record, long nanos) {
        if (nanos > slowestNanos) {
            slowestNanos = nanos;
            slowestRecord = LoopErrors.position(record);
        }
    }

    Duration duration() {
        return Duration.ofNanos(System.nanoTime() - budget.startNanos());
    }
}
