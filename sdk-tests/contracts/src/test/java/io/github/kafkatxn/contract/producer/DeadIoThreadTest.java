package io.github.kafkatxn.contract.producer;

import static io.github.kafkatxn.contract.support.Calls.retry;
import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProducerFixture;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionPool;
import io.github.kafkatxn.producer.TransactionStats;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.BatchResult;
import io.github.kafkatxn.result.TxnResult;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.producer.ProducerInterceptor;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.metrics.KafkaMetric;
import org.apache.kafka.common.metrics.MetricsReporter;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;

/** An {@code OutOfMemoryError} ends the I/O thread of a {@code KafkaProducer}. The application can still recover. */
@OnCluster(REFERENCE)
class DeadIoThreadTest extends ProducerFixture {
    /** Whether the next new connection of a producer fails. */
    private static final AtomicBoolean FAIL = new AtomicBoolean();

    /** Throws on the I/O thread, when the producer opens its first connection to a broker. */
    public static final class FailingReporter implements MetricsReporter {
        @Override
        public void init(List<KafkaMetric> metrics) {}

        @Override
        public void metricChange(KafkaMetric metric) {
            if (Thread.currentThread().getName().startsWith("kafka-producer-network-thread")
                    && FAIL.compareAndSet(true, false)) {
                throw new OutOfMemoryError("Java heap space");
            }
        }

        @Override
        public void metricRemoval(KafkaMetric metric) {}

        @Override
        public void close() {}

        @Override
        public void configure(Map<String, ?> configs) {}
    }

    /** Throws on the I/O thread, when a broker has accepted a record. */
    public static final class FailingInterceptor implements ProducerInterceptor<byte[], byte[]> {
        @Override
        public ProducerRecord<byte[], byte[]> onSend(ProducerRecord<byte[], byte[]> record) {
            return record;
        }

        @Override
        public void onAcknowledgement(RecordMetadata metadata, Exception exception) {
            if (FAIL.compareAndSet(true, false)) {
                throw new OutOfMemoryError("Java heap space");
            }
        }

        @Override
        public void close() {}

        @Override
        public void configure(Map<String, ?> configs) {}
    }

    @Test
    void aPoolSendsTheBatchAgainWithANewProducer() {
        String out = topic("out");
        FAIL.set(true);
        var settings = settings().property("interceptor.classes", FailingInterceptor.class.getName());
        try (var pool = TransactionPool.<String, String>start(
                settings.build(), 1, StringSerializer::new, StringSerializer::new)) {
            BatchResult result = pool.run(Duration.ofSeconds(30), batch -> batch.send(new ProducerRecord<>(out, "a")));

            assertThat(FAIL).isFalse();
            assertThat(result).isInstanceOf(BatchResult.Committed.class);
            assertThat(probe().committedValues(out)).containsExactly("a");
        }
    }

    @Test
    void initSucceedsIfItIsRepeated() {
        FAIL.set(true);
        TransactionalProducer<String, String> producer =
                create(withShortCallTimeout().property("metric.reporters", FailingReporter.class.getName()));

        TxnResult<TransactionalProducer<String, String>> result = producer.init();
        for (int i = 0; i < 8 && !result.isSuccess(); i++) {
            result = result.action().orElseThrow() == Action.RETRY_CALL ? producer.init() : producer.recreate();
        }
        assertThat(FAIL).isFalse();

        closeAfterTest(result.orElseThrow());
    }

    @Test
    void aCommitIsNotRepeatedForever() {
        TxnResult<TransactionStats> commit = retry(beginBeforeFailingConnection()::commit);

        assertThat(FAIL).isFalse();
        assertThat(commit.action()).isNotEqualTo(Optional.of(Action.RETRY_CALL));
    }

    @Test
    void anAbortNeedsANewProducer() {
        Transaction<String, String> transaction = beginBeforeFailingConnection();
        assertThat(transaction.abort().isSuccess()).isFalse();
        String ioThread = "kafka-producer-network-thread | producer-" + transaction.transactionalId();
        eventually("the end of the I/O thread")
                .until(() -> Thread.getAllStackTraces().keySet().stream()
                        .noneMatch(thread -> thread.getName().equals(ioThread)));

        assertThat(transaction.abort().action()).contains(Action.RECREATE);
    }

    /** The coordinator moves to a broker that was not running until now, so the producer must open a connection. */
    private Transaction<String, String> beginBeforeFailingConnection() {
        cluster().stopNode(1);
        String out = probe().createTopic(unique("out"), 1, 2);
        String id = unique("id");
        TransactionalProducer<String, String> producer = ready(withShortCallTimeout()
                .transactionalId(id)
                .property("metric.reporters", FailingReporter.class.getName()));
        Transaction<String, String> transaction = beginWithRecord(producer, out, "a");
        cluster().startNode(1);
        cluster().moveTransactionCoordinator(id, 1);
        FAIL.set(true);
        return transaction;
    }
}
