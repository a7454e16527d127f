package io.github.kafkatxn.loop;

import org.apache.kafka.clients.producer.ProducerRecord;

/**
 * Sends the outputs of a loop that reads a consumer group.
 *
 * @param <K> key type
 * @param <V> value type
 */
public final class LoopOutputs<K, V> {
    private final LoopProducer<K, V>.Sender sender;

    LoopOutputs(LoopProducer<K, V>.Sender sender) {
        this.sender = sender;
    }

    /**
     * Sends a record in the transaction. Waits at most {@code max.block.ms} for metadata and memory. If the record
     * cannot be sent, the transaction fails, and {@link TransactionalLoop#transact} returns the error.
     *
     * @param output the record
     * @throws IllegalStateException on another thread than that of the loop, or after the code has returned. The loop
     *     then stops, because an input may be committed without its output
     */
    public void send(ProducerRecord<K, V> output) {
        sender.send(output);
    }
}
