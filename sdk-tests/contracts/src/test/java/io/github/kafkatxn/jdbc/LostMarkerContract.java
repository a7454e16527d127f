package io.github.kafkatxn.jdbc;

import static io.github.kafkatxn.contract.support.Calls.error;
import static io.github.kafkatxn.contract.support.Calls.retry;
import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.ClusterProbe;
import io.github.kafkatxn.contract.support.ProducerFixture;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.NoCheckpointException;
import io.github.kafkatxn.result.TxnError;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.admin.AbortTransactionSpec;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerInterceptor;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The brokers skip a marker in the partition of the checkpoints, or in that of an outbox's positions (KAFKA-20734). No
 * probe may then abort a record that decides what the program sends next.
 */
abstract class LostMarkerContract extends ProducerFixture {

    /** {@return the broker that leads the outputs, which keep their markers} */
    abstract int healthyBroker();

    /** {@return the broker whose partitions can lose markers} */
    abstract int failingBroker();

    abstract void beginLosingMarkers(TopicPartition partition);

    abstract void endLosingMarkers();

    @Test
    void aRunningImportContinuesAtOnce() {
        Import running = new Import();
        running.endWithoutMarker(true);

        assertThat(running.producer.lastCheckpoint(running.checkpoints).orElseThrow())
                .isEqualTo("1");

        retry(running.begin("1", "2")::commit).orElseThrow();
        assertThat(probe().committedValues(running.out)).containsExactly("1", "2");
        assertThat(probe().committedValues(running.checkpoints.topic())).containsExactly("0", "1", "2");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aRestartedImportWaitsForTheStepsOfAnOperator(boolean committed) {
        Import restarted = new Import();
        restarted.endWithoutMarker(committed);
        restarted.producer = ready(withCallTimeout(Duration.ofSeconds(2)).transactionalId(restarted.id));

        TxnError waits = eventually("the error that names the defect")
                .until(
                        () -> error(restarted.producer.lastCheckpoint(restarted.checkpoints)),
                        error -> error.message().contains("KAFKA-20734"));
        assertThat(waits.action()).isEqualTo(Action.RETRY_CALL);
        assertThat(waits.message()).contains(restarted.checkpoints.toString(), "operations.md");
        followTheManual(restarted.checkpoints, committed);

        String last = restarted.last();
        assertThat(last).isEqualTo(committed ? "1" : "0");
        retry(restarted.begin(last, "2")::commit).orElseThrow();
        assertThat(probe().committedValues(restarted.out)).isEqualTo(committed ? List.of("1", "2") : List.of("2"));
    }

    /** The database fails after the commit in Kafka, so the relay must find the position of its batch. */
    @Test
    @Tag("exhaustive")
    void anOutboxWaitsForTheMarkerOfItsBatchInDoubt() throws Exception {
        try (Shop shop = shop()) {
            TopicPartition positions = create(shop.name, failingBroker(), "compact");
            Topic<String, String> payments = paymentsOf(shop);
            AtomicBoolean isDown = new AtomicBoolean();
            AfterPosition.ACTIONS.put(shop.name, () -> {
                isDown.set(true);
                beginLosingMarkers(positions);
            });
            Outbox outbox = outbox(shop, step -> {
                if (isDown.get() && step.startsWith("before execute")) {
                    throw new SQLException("the database is down", "08006");
                }
            });
            shop.send(outbox, payments, List.of("a"), List.of());
            assertThat(shop.valuesUntil(payments, "a")).containsExactly("a");
            awaitLostMarker(positions);
            isDown.set(false);

            Shop.await(() -> outbox.failure().toString().contains("KAFKA-20734")
                    || shop.query("SELECT 1 FROM #outbox").isEmpty());
            assertThat(outbox.failure().toString()).contains("KAFKA-20734", "operations.md");
            followTheManual(positions, true);

            shop.send(outbox, payments, List.of("b"), List.of());
            assertThat(shop.valuesUntil(payments, "b")).containsExactly("a", "b");
        }
    }

    /** The relay has noted the commit whose marker is lost. It fails after it has stored its next batch. */
    @Test
    void anOutboxDoesNotWaitForTheMarkerOfAnEarlierBatch() throws Exception {
        try (Shop shop = shop()) {
            TopicPartition positions = create(shop.name, failingBroker(), "compact");
            Topic<String, String> payments = paymentsOf(shop);
            AtomicBoolean mustFail = new AtomicBoolean();
            AtomicBoolean hasStoredBatch = new AtomicBoolean();
            AfterPosition.ACTIONS.put(shop.name, () -> beginLosingMarkers(positions));
            Outbox outbox = outbox(shop, step -> {
                if (mustFail.get() && ObservedDataSource.isCalledBy("beginBatch")) {
                    if (step.equals("after executeUpdate")) {
                        hasStoredBatch.set(true);
                    } else if (step.equals("after commit") && hasStoredBatch.get()) {
                        mustFail.set(false);
                        throw new SQLException("the response is lost", "08006");
                    }
                }
            });
            shop.send(outbox, payments, List.of("a"), List.of());
            shop.awaitEmpty("outbox");
            awaitLostMarker(positions);

            mustFail.set(true);
            shop.send(outbox, payments, List.of("b"), List.of());

            assertThat(shop.valuesUntil(payments, "b")).containsExactly("a", "b");
            assertThat(mustFail).isFalse();
        }
    }

    /** The steps of "A lost transaction marker" in operations.md. */
    private void followTheManual(TopicPartition partition, boolean committed) {
        ProducerState open = get(
                        probe().admin().describeProducers(List.of(partition)).partitionResult(partition))
                .activeProducers()
                .stream()
                .filter(producer -> producer.currentTransactionStartOffset().isPresent())
                .findAny()
                .orElseThrow();
        if (committed) {
            var record =
                    recordAt(partition, open.currentTransactionStartOffset().orElseThrow());
            try (var plain =
                    new KafkaProducer<>(target().clientConfig(), new StringSerializer(), new StringSerializer())) {
                assertThat(plain.send(new ProducerRecord<>(partition.topic(), 0, record.key(), record.value())))
                        .succeedsWithin(Duration.ofMinutes(1));
            }
        }
        get(probe().admin()
                .abortTransaction(new AbortTransactionSpec(
                        partition,
                        open.producerId(),
                        (short) open.producerEpoch(),
                        open.coordinatorEpoch().orElse(0)))
                .all());
    }

    private ConsumerRecord<String, String> recordAt(TopicPartition partition, long offset) {
        Map<String, Object> config = new HashMap<>(target().clientConfig());
        config.put("isolation.level", "read_uncommitted");
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(partition));
            consumer.seek(partition, offset);
            return eventually("the open record")
                    .until(() -> consumer.poll(Duration.ofMillis(100)), records -> !records.isEmpty())
                    .iterator()
                    .next();
        }
    }

    /** Waits until the coordinator has completed the last transaction, which stays open in the partition. */
    private void awaitLostMarker(TopicPartition partition) {
        ClusterProbe.awaitMarkers(probe().admin());
        endLosingMarkers();
        probe().awaitLeaders(partition.topic(), 1);
        assertThat(probe().hasOpenTransaction(partition.topic())).isTrue();
    }

    private TopicPartition create(String topic, int broker, String cleanupPolicy) {
        NewTopic placed = new NewTopic(topic, Map.of(0, List.of(broker)));
        get(probe().admin()
                .createTopics(List.of(placed.configs(Map.of("cleanup.policy", cleanupPolicy))))
                .all());
        probe().awaitLeaders(topic, 1);
        return new TopicPartition(topic, 0);
    }

    private Shop shop() throws Exception {
        return new Shop(
                String.valueOf(target().clientConfig().get("bootstrap.servers")),
                "jdbc:h2:mem:markers;DB_CLOSE_DELAY=-1");
    }

    private Topic<String, String> paymentsOf(Shop shop) {
        Topic<String, String> payments = shop.topic("healthy");
        create(payments.name(), healthyBroker(), "delete");
        return payments;
    }

    private static Outbox outbox(Shop shop, ObservedDataSource.Observer database) {
        return shop.outbox(
                shop.database(ObservedDataSource.of(shop.pool, database)),
                builder -> builder.property("interceptor.classes", AfterPosition.class.getName()));
    }

    /** Has committed the checkpoint "0". Each later checkpoint is also the value of one output. */
    private final class Import {
        final String id = unique("id");
        final TopicPartition checkpoints = create(unique("checkpoints"), failingBroker(), "compact");
        final String out = create(unique("out"), healthyBroker(), "delete").topic();
        TransactionalProducer<String, String> producer = ready(settings().transactionalId(id));

        Import() {
            assertThat(error(retry(() -> producer.lastCheckpoint(checkpoints))).cause())
                    .isInstanceOf(NoCheckpointException.class);
            Transaction<String, String> first = producer.beginTransaction().orElseThrow();
            first.checkpoint(null, "0");
            retry(first::commit).orElseThrow();
        }

        String last() {
            return retry(() -> producer.lastCheckpoint(checkpoints)).orElseThrow();
        }

        Transaction<String, String> begin(String from, String next) {
            Transaction<String, String> transaction = beginWithRecord(producer, out, next);
            transaction.checkpoint(from, next);
            retry(transaction::flush).orElseThrow();
            return transaction;
        }

        void endWithoutMarker(boolean commit) {
            Transaction<String, String> transaction = begin("0", "1");
            beginLosingMarkers(checkpoints);
            retry(commit ? transaction::commit : transaction::abort).orElseThrow();
            awaitLostMarker(checkpoints);
        }
    }

    /** Runs the action of a topic once, after its record is written and before the relay can commit. */
    public static final class AfterPosition implements ProducerInterceptor<byte[], byte[]> {
        static final Map<String, Runnable> ACTIONS = new ConcurrentHashMap<>();

        @Override
        public ProducerRecord<byte[], byte[]> onSend(ProducerRecord<byte[], byte[]> record) {
            return record;
        }

        @Override
        public void onAcknowledgement(RecordMetadata written, @Nullable Exception failure) {
            Runnable action = failure == null ? ACTIONS.remove(written.topic()) : null;
            if (action != null) {
                action.run();
            }
        }

        @Override
        public void configure(Map<String, ?> properties) {}

        @Override
        public void close() {}
    }
}
