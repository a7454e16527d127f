package io.github.kafkatxn.loop;

import io.github.kafkatxn.internal.wire.Deadline;
import io.github.kafkatxn.producer.Transaction;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * The input of a loop: a consumer group or a share group. It remembers the records that it has returned until their
 * transaction is {@link #committed} or has {@link #failed}.
 *
 * <p>The methods throw a {@code TxnException}, or the exception of a Kafka client.
 */
interface Source<K, V, O> {
    /**
     * {@return the first records of a transaction; none if none arrive in time} Before it polls, it makes the recovery
     * that {@link #failed} has left. The producer has no open transaction.
     */
    List<ConsumerRecord<K, V>> poll(Duration timeout, int limit);

    /** {@return further records for the open transaction; none unless there is a backlog} */
    List<ConsumerRecord<K, V>> pollBacklog(Deadline deadline, int limit);

    /** {@return the outputs for the records of the last poll} */
    O outputs();

    /** Adds the offsets or acknowledgements of the records to their transaction. */
    void addTo(Transaction<?, ?> transaction);

    void committed();

    /** The records must come again, unless their transaction was committed after all. Does not wait or throw. */
    void failed(Ending ending);

    /** {@return how long the member can keep its records without a poll} */
    TimeLimit timeLimit();

    /** Leaves the group. */
    void close();

    /** How a failed transaction has ended, as far as the input must know. */
    enum Ending {
        /** The transaction was not committed, and the records are still valid. */
        NOT_COMMITTED,
        /** The transaction may have been committed. */
        IN_DOUBT,
        /** It was not committed, and the loop needs a new consumer: a topic was recreated, or locks have expired. */
        INPUT_OUTDATED
    }

    /** A limit for the duration of a transaction, and the setting that changes it. */
    record TimeLimit(String setting, Duration duration) {
        TimeLimit orShorter(TimeLimit other) {
            return other.duration.compareTo(duration) < 0 ? other : this;
        }
    }
}
