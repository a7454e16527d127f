package io.github.kafkatxn.loop;

import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * The application's code in a {@link TransactionalLoop}. It can run again for the same records; only its outputs are
 * exactly-once.
 *
 * @param <K> key type of the input
 * @param <V> value type of the input
 * @param <O> {@link LoopOutputs} or {@link ShareOutputs}
 * @param <E> the checked exception of the code, if it has one
 */
@FunctionalInterface
public interface Work<K, V, O, E extends Exception> {
    /**
     * Processes records, on the thread that has called {@link TransactionalLoop#transact}.
     *
     * @param records at least one; unmodifiable. In a consumer group, the records of a partition are in order
     * @param outputs only for this thread, and only until this method returns
     * @throws E aborts the transaction, like any other exception. The records come again
     */
    void process(List<ConsumerRecord<K, V>> records, O outputs) throws E;
}
