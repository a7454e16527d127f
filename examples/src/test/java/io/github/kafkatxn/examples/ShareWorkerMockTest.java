package io.github.kafkatxn.examples;

import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.never;
import static org.mockito.Mockito.times;
import static org.mockito.Mockito.verify;
import static org.mockito.Mockito.when;

import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionStats;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.ErrorClassifier;
import io.github.kafkatxn.result.ErrorClassifier.Condition;
import io.github.kafkatxn.result.Operation;
import io.github.kafkatxn.result.TxnResult;
import io.github.kafkatxn.share.ShareAcknowledgements;
import io.github.kafkatxn.share.ShareGroupMetadata;
import io.github.kafkatxn.share.TransactionalShareConsumer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.Test;

/**
 * Tests single calls without a cluster. Mockito 5 can mock the final classes, and {@link ErrorClassifier} creates real
 * errors.
 *
 * <p>These arguments of {@code ErrorClassifier.classify} give each type of result:
 *
 * <ul>
 *   <li>{@code Retriable}: {@code COMMIT, new TimeoutException(), COMPLETING}
 *   <li>{@code RefreshRetriable}: {@code PARTITIONS_FOR, new TimeoutException(new UnknownTopicOrPartitionException()),
 *       USABLE}
 *   <li>{@code Abortable}: {@code SEND, new TransactionAbortableException(""), USABLE}
 *   <li>{@code ApplicationRecoverable}: {@code COMMIT, new ProducerFencedException(""), COMPLETING}
 *   <li>{@code InvalidConfiguration}: {@code SEND, new TopicAuthorizationException(""), USABLE}
 * </ul>
 *
 * <p>The last argument is the state of the producer: {@code COMPLETING} while it waits for the response to a commit or
 * abort, and otherwise {@code USABLE}. The exceptions are in {@code org.apache.kafka.common.errors}.
 */
class ShareWorkerMockTest {
    private final TransactionalShareConsumer<String, String> consumer = mock();
    private final TransactionalProducer<String, String> producer = mock();
    private final Transaction<String, String> transaction = mock();

    @Test
    void aCommitInDoubtIsRepeatedButItsRecordsAreNot() {
        ShareAcknowledgements taken = mock();
        when(consumer.acknowledgementsForTransaction()).thenReturn(TxnResult.success(taken));
        when(consumer.shareGroupMetadata()).thenReturn(TxnResult.success(new ShareGroupMetadata("workers", "a", 1)));
        when(producer.beginTransaction()).thenReturn(TxnResult.success(transaction));
        var committed = TxnResult.success(new TransactionStats(1, Duration.ZERO));
        var doubt = ErrorClassifier.classify(Operation.COMMIT, new TimeoutException(), Condition.COMPLETING);
        when(transaction.commit()).thenReturn(TxnResult.failure(doubt)).thenReturn(committed);
        var job = new ConsumerRecord<>("jobs", 0, 0, "42", "paint");

        new ShareWorker(consumer, producer, () -> true)
                .process(new ConsumerRecords<>(Map.of(new TopicPartition("jobs", 0), List.of(job)), Map.of()));

        verify(transaction, times(2)).commit();
        var _ = verify(transaction).send(new ProducerRecord<>("results", "42", "done paint"));
        verify(consumer, never()).takeBack(taken);
    }
}
