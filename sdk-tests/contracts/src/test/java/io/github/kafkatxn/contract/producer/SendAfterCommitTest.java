package io.github.kafkatxn.contract.producer;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProducerFixture;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionPool;
import io.github.kafkatxn.producer.TransactionPool.Batch;
import io.github.kafkatxn.producer.TransactionalProducer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;

/**
 * An application sends a record on another thread, after the transaction was committed. It ignores the futures of the
 * executor and of the record, so only the log can show that the record is missing.
 */
@SuppressWarnings("FutureReturnValueIgnored")
@OnCluster(REFERENCE)
class SendAfterCommitTest extends ProducerFixture {
    @Test
    void aLateRecordForABatchIsLogged() throws InterruptedException {
        String out = topic("out");
        try (TransactionPool<String, String> pool =
                TransactionPool.start(settings().build(), 1, StringSerializer::new, StringSerializer::new)) {
            List<Batch<String, String>> batches = new ArrayList<>();
            var _ = pool.run(Duration.ofSeconds(60), batches::add);

            assertThat(logOf(() -> batches.get(0).send(new ProducerRecord<>(out, "late"))))
                    .anyMatch(line -> line.contains(out));
        }
    }

    @Test
    void aLateRecordForATransactionIsLogged() throws InterruptedException {
        String out = topic("out");
        TransactionalProducer<String, String> producer = ready(settings());
        Transaction<String, String> transaction = beginWithRecord(producer, out, "a");
        transaction.commit().orElseThrow();

        assertThat(logOf(() -> transaction.send(new ProducerRecord<>(out, "late"))))
                .anyMatch(line -> line.contains(out));
    }

    /** Runs the code on another thread and returns the log lines with level WARN or higher. */
    private static List<String> logOf(Runnable code) throws InterruptedException {
        try (CapturedLog log = new CapturedLog()) {
            ExecutorService threads = Executors.newSingleThreadExecutor();
            threads.submit(code);
            threads.shutdown();
            assertThat(threads.awaitTermination(60, TimeUnit.SECONDS)).isTrue();
            return log.lines();
        }
    }
}
