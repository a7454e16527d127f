package io.github.kafkatxn.contract.commit;

import static io.github.kafkatxn.contract.support.Calls.createProducer;
import static io.github.kafkatxn.contract.support.Calls.failure;
import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.contract.support.ClusterProbe;
import io.github.kafkatxn.contract.support.WithThreeNodes;
import io.github.kafkatxn.jdbc.Database;
import io.github.kafkatxn.jdbc.Outbox;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorListener;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionPool;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.BatchResult;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnResult;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.producer.ProducerInterceptor;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A commit request is slow, so the client closes the connection and sends the request again. The coordinator handles
 * the first request only during the next transaction, and must not commit a part of that one.
 */
@Timeout(180)
class LateCommitTest {
    private static final Topic<String, String> IN = Topic.of("in", Serdes::String, Serdes::String);
    private static final Topic<String, String> OTHER = Topic.of("other", Serdes::String, Serdes::String);
    private static final Topic<String, String> OUT = Topic.of("out", Serdes::String, Serdes::String);

    /** The next transaction of this producer would have the same epoch, so the action is RECREATE. */
    @Test
    @WithKafka(transactionVersion = 1)
    void version1NeedsANewProducer(ReferenceCluster cluster) {
        assertNextTransactionIsComplete(cluster, Optional.of(Action.RECREATE));
    }

    @Test
    @WithKafka(transactionVersion = 2)
    void version2ContinuesWithTheSameProducer(ReferenceCluster cluster) {
        assertNextTransactionIsComplete(cluster, Optional.empty());
    }

    /** The two producers of a lane take turns. So the new producer is needed during the stop, or before it. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    @WithKafka(transactionVersion = 1, nodes = 3, properties = WithThreeNodes.REPLICAS)
    void aProcessorReplacesItsProducerWithoutAFailure(int transactionsBeforeStop, ReferenceCluster cluster) {
        cluster.createTopics("in:1", "out:1");
        ClusterProbe.commitStart(cluster, "late-commit", "in", 1);
        cluster.faults().on(ApiKey.END_TXN).closeAfterHandling();
        CompletableFuture<Boolean> lastStarted = new CompletableFuture<>();
        CompletableFuture<Boolean> stopping = new CompletableFuture<>();
        try (CapturedLog log = new CapturedLog()) {
            try (Processor processor = ExactlyOnceProcessor.builder(cluster.bootstrapServers(), "late-commit")
                    .on(IN, (record, outputs) -> {
                        if (record.value().equals("last")) {
                            lastStarted.complete(true);
                            stopping.get();
                        }
                        outputs.send(OUT, null, record.value());
                    })
                    .build()) {
                processor.start();
                for (int i = 0; i < transactionsBeforeStop; i++) {
                    cluster.produce("in", null, "earlier");
                    cluster.awaitLagZero("late-commit", "in");
                }
                cluster.produce("in", null, "last");
                assertThat(lastStarted).succeedsWithin(Duration.ofMinutes(1));

                processor.stop();
                stopping.complete(true);
            }

            assertThat(log.lines("refused")).isEmpty();
            awaitOutputs(cluster, transactionsBeforeStop + 1);
        }
    }

    @Test
    @WithKafka(transactionVersion = 1)
    void theWarningAboutAFailedReplacementNamesItsReason(ReferenceCluster cluster) {
        cluster.createTopics("in:1");
        try (CapturedLog log = new CapturedLog();
                Processor processor = ExactlyOnceProcessor.builder(cluster.bootstrapServers(), "late-commit")
                        .producerProperty("transaction.timeout.ms", 10_000)
                        .on(IN, (record, outputs) -> {})
                        .build()) {
            processor.start();
            cluster.produce("in", null, "starts a transaction");
            cluster.awaitLagZero("late-commit", "in");
            cluster.faults().on(ApiKey.INIT_PRODUCER_ID).answerWith(Errors.INVALID_TRANSACTION_TIMEOUT);
            cluster.faults().on(ApiKey.END_TXN).closeAfterHandling();

            eventually("the warning").until(() -> {
                cluster.produce("in", null, "starts a transaction");
                return !log.lines("could not replace a producer").isEmpty();
            });

            assertThat(log.lines("could not replace a producer").get(0)).contains("InvalidTxnTimeoutException");
        }
    }

    /** An output with a partition needs the metadata of a producer. */
    @Test
    @WithKafka(transactionVersion = 1, nodes = 3, properties = WithThreeNodes.REPLICAS)
    void aTransformWaitsWhileItsLaneReplacesAProducer(ReferenceCluster cluster) {
        cluster.createTopics("in:1", "other:1", "out:1");
        CompletableFuture<Thread> worker = new CompletableFuture<>();
        CompletableFuture<Boolean> replacing = new CompletableFuture<>();
        CompletableFuture<Boolean> sent = new CompletableFuture<>();
        OnNewClient.action = () -> {
            if (worker.isDone() && replacing.complete(true)) {
                eventually("the send")
                        .until(() -> sent.isDone() || worker.join().getState() == Thread.State.TIMED_WAITING);
            }
        };
        try (Processor processor = ExactlyOnceProcessor.builder(cluster.bootstrapServers(), "late-commit")
                .instance("name")
                .parallelism(2)
                .producerProperty("interceptor.classes", OnNewClient.class.getName())
                .on(IN, (record, outputs) -> {
                    worker.complete(Thread.currentThread());
                    replacing.get();
                    try {
                        outputs.send(OUT, new ProducerRecord<>("out", 0, null, "output"));
                        sent.complete(true);
                    } finally {
                        sent.complete(false);
                    }
                })
                .on(OTHER, (record, outputs) -> {})
                .build()) {
            replaceProducerDuringTransform(cluster, processor, worker, replacing);

            assertThat(sent).succeedsWithin(Duration.ofMinutes(1)).isEqualTo(true);
        }
    }

    /** A transform that waits may hold a lock of the application, or of a database. */
    @Test
    @WithKafka(transactionVersion = 1, nodes = 3, properties = WithThreeNodes.REPLICAS)
    void aTransformDoesNotWaitForTheListenerOfAReplacement(ReferenceCluster cluster) {
        cluster.createTopics("in:1", "other:1", "out:1");
        CompletableFuture<Boolean> started = new CompletableFuture<>();
        CompletableFuture<Boolean> replaced = new CompletableFuture<>();
        CompletableFuture<Boolean> sent = new CompletableFuture<>();
        try (Processor processor = ExactlyOnceProcessor.builder(cluster.bootstrapServers(), "late-commit")
                .instance("name")
                .parallelism(2)
                .listener(new ProcessorListener() {
                    @Override
                    public void onProducerRecreated(int lane, String transactionalId, TxnError error) {
                        replaced.complete(true);
                        sent.join();
                    }
                })
                .on(IN, (record, outputs) -> {
                    started.complete(true);
                    replaced.get();
                    outputs.send(OUT, new ProducerRecord<>("out", 0, null, "output"));
                    sent.complete(true);
                })
                .on(OTHER, (record, outputs) -> {})
                .build()) {
            replaceProducerDuringTransform(cluster, processor, started, replaced);

            try {
                assertThat(sent).succeedsWithin(Duration.ofSeconds(30));
            } finally {
                sent.complete(false);
            }
        }
    }

    private static void replaceProducerDuringTransform(
            ReferenceCluster cluster,
            Processor processor,
            CompletableFuture<?> transformStarted,
            CompletableFuture<?> replacing) {
        cluster.produce("in", null, "waits");
        processor.start();
        assertThat(transformStarted).succeedsWithin(Duration.ofMinutes(1));
        // The lane asks only the first of its two producers for metadata.
        cluster.faults()
                .on(ApiKey.END_TXN)
                .transactionalId("late-commit/name/0/0")
                .closeAfterHandling();
        eventually("the new producer").until(() -> {
            cluster.produce("other", null, "starts a transaction");
            return replacing.isDone();
        });
    }

    /** Runs an action while a client is being created. */
    public static final class OnNewClient implements ProducerInterceptor<byte[], byte[]> {
        private static volatile Runnable action = () -> {};

        @Override
        public void configure(Map<String, ?> properties) {
            action.run();
        }

        @Override
        public ProducerRecord<byte[], byte[]> onSend(ProducerRecord<byte[], byte[]> record) {
            return record;
        }

        @Override
        public void close() {}
    }

    @Test
    @WithKafka(transactionVersion = 1)
    void aPoolReplacesItsProducerBeforeTheNextCall(ReferenceCluster cluster) {
        cluster.createTopics("out:1");
        ProducerSettings settings = ProducerSettings.builder()
                .bootstrapServers(cluster.bootstrapServers())
                .transactionalId("late-commit")
                .build();
        try (TransactionPool<String, String> pool =
                TransactionPool.start(settings, 1, StringSerializer::new, StringSerializer::new)) {
            Runnable call = () -> assertThat(
                            pool.run(Duration.ofMinutes(1), batch -> batch.send(new ProducerRecord<>("out", "a"))))
                    .isInstanceOf(BatchResult.Committed.class);
            call.run();
            FaultRule init = cluster.faults().on(ApiKey.INIT_PRODUCER_ID).observe();
            cluster.faults().on(ApiKey.END_TXN).closeAfterHandling();

            call.run();

            init.awaitHit();
        }
    }

    @Test
    @WithKafka(transactionVersion = 1)
    void anOutboxReplacesItsProducerEvenDuringTheClose(ReferenceCluster cluster) throws SQLException {
        cluster.createTopics("out:1");
        cluster.faults().on(ApiKey.END_TXN).closeAfterHandling();
        try (CapturedLog log = new CapturedLog()) {
            withOutbox(cluster, (outbox, connection) -> {
                outbox.send(connection, OUT, null, "a");
                connection.commit();
                awaitOutputs(cluster, 1);

                outbox.send(connection, OUT, null, "b");
                connection.commit();
            });

            assertThat(log.lines("refused")).isEmpty();
            awaitOutputs(cluster, 2);
        }
    }

    @Test
    @WithKafka(transactionVersion = 1)
    void theCloseOfAnOutboxEndsAlthoughEachTransactionNeedsANewProducer(ReferenceCluster cluster) throws SQLException {
        int rows = 300;
        cluster.createTopics("out:1");
        for (int row = 0; row < rows; row++) {
            // A rule counts only the calls that no earlier rule has hit, so each repeated commit succeeds.
            cluster.faults().on(ApiKey.END_TXN).onCall(row + 1).closeAfterHandling();
        }
        try (CapturedLog log = new CapturedLog()) {
            withOutbox(cluster, (outbox, connection) -> {
                for (int row = 0; row < rows; row++) {
                    outbox.send(connection, OUT, null, "a");
                }
                connection.commit();
            });
            cluster.faults().clear();

            assertThat(log.lines("still has rows")).hasSize(1);
            assertThat(log.lines("not finished in time")).isEmpty();
        }
    }

    private interface OutboxAction {
        void run(Outbox outbox, Connection connection) throws SQLException;
    }

    /** Starts an outbox with a new database, runs the action, and closes the outbox. */
    private static void withOutbox(ReferenceCluster cluster, OutboxAction action) throws SQLException {
        JdbcDataSource h2 = new JdbcDataSource();
        h2.setURL("jdbc:h2:mem:" + UUID.randomUUID());
        Database database = Database.of(h2);
        try (Connection connection = h2.getConnection()) {
            database.createTables();
            connection.setAutoCommit(false);
            try (Outbox outbox = Outbox.builder(database, cluster.bootstrapServers(), "late-commit")
                    .start()) {
                action.run(outbox, connection);
            }
        }
    }

    private static void awaitOutputs(ReferenceCluster cluster, int count) {
        eventually("the outputs")
                .untilAsserted(() -> assertThat(cluster.records("out")).hasSize(count));
    }

    private static void assertNextTransactionIsComplete(ReferenceCluster cluster, Optional<Action> action) {
        FaultRule late = cluster.faults().on(ApiKey.END_TXN).hold();
        try (TransactionalProducer<String, String> producer =
                createProducer(cluster, settings -> settings.property("request.timeout.ms", 500))) {
            producer.init().orElseThrow();
            Transaction<String, String> first = producer.beginTransaction().orElseThrow();
            assertThat(failure(first.send(new ProducerRecord<>("out", "a")))).isEmpty();
            first.commit().orElseThrow();

            TxnResult<Transaction<String, String>> begun = producer.beginTransaction();
            try (TransactionalProducer<String, String> usable =
                    begun.isSuccess() ? producer : producer.recreate().orElseThrow()) {
                Transaction<String, String> next = begun.isSuccess()
                        ? begun.orElseThrow()
                        : usable.beginTransaction().orElseThrow();
                assertThat(failure(next.send(new ProducerRecord<>("out", "b")))).isEmpty();
                late.release();
                assertThat(failure(next.send(new ProducerRecord<>("out", "c")))).isEmpty();
                next.commit().orElseThrow();
            }
            assertThat(begun.action()).isEqualTo(action);
        }
    }
}
