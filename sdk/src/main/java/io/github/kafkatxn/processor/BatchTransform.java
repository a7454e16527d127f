package io.github.kafkatxn.processor;

import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * The application's code for several input records at once, for example for one database query instead of a hundred.
 *
 * <p>The rules of {@link RecordTransform} apply to the batch as a whole. The processor calls the transform again for
 * each record of a batch if a broker rejects an output, or if the brokers accept only some of the outputs in time and
 * sending them again does not help. These calls can run after the calls for later batches; the outputs still keep their
 * order.
 *
 * <p>The processor also transforms the records one by one if the outputs of a batch need more than a quarter of the
 * heap, or 1 GiB. A batch of large records has fewer of them.
 *
 * <p>If the brokers accept only some outputs in time, the recovery can take minutes for each batch. So use {@code on}
 * instead of {@code onBatch} if the brokers need more than 5 s for the outputs of 250 records.
 *
 * <p>If a call with several records fails, no metric counts that failure, and the log omits repeated warnings about
 * such calls.
 *
 * @param <K> key type of the input
 * @param <V> value type of the input
 */
@FunctionalInterface
public interface BatchTransform<K, V> {

    /**
     * Transforms consecutive records of one partition. All their outputs and offsets are committed in the same
     * transaction, or not at all.
     *
     * @param records from 1 to 250 records, in the order of their offsets
     * @param outputs receives the output records. Only this thread may use it, and only until this method returns
     * @throws Exception if the batch has failed. The processor then calls the transform again with one record at a
     *     time, to find the record that fails. If one of these calls fails because of an outage, the remaining records
     *     form a batch again after the outage. If that batch fails too, the processor calls the transform once for each
     *     of them. After {@link OutageException#forAllRecords}, it repeats the batch instead
     */
    void transform(List<ConsumerRecord<K, V>> records, Outputs outputs) throws Exception;
}
