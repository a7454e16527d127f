package io.github.kafkatxn.contract.producer;

import static io.github.kafkatxn.contract.support.Calls.retry;
import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.contract.support.MisroutingProxy;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionPool;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.BatchResult;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnResult;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A producer has committed in one cluster, and then another cluster with the same topics takes over its address. */
@Timeout(180)
@WithKafka
class OneClusterTest {
    private ReferenceCluster other;
    private MisroutingProxy proxy;
    private ProducerSettings.Builder builder;
    private ProducerSettings settings;
    private TransactionalProducer<String, String> producer;

    @BeforeEach
    void commitInTheFirstCluster(ReferenceCluster first) throws IOException {
        other = ReferenceCluster.start();
        first.createTopics("in", "out");
        other.createTopics("in", "out", "only-in-other");
        proxy = new MisroutingProxy(first);
        builder = ProducerSettings.builder().bootstrapServers(proxy.address(0)).transactionalId("moving");
        settings = builder.build();
        producer = create(settings);
        retry(producer::init).orElseThrow();
        commit(producer).orElseThrow();
    }

    @AfterEach
    void close() {
        producer.close();
        proxy.close();
        other.close();
    }

    @Test
    void aSuccessorStops() {
        leadTo(other);

        assertStops(retry(producer::recreate).fold(this::commitAndClose, TxnResult::failure));
    }

    @Test
    void aSuccessorThatTheApplicationCreatesItselfStops() {
        leadTo(other);

        assertStops(commitAndClose(create(settings)));
    }

    @Test
    void aSuccessorInTheSameClusterContinues(ReferenceCluster first) {
        leadTo(first);

        commitAndClose(retry(producer::recreate).orElseThrow()).orElseThrow();

        assertThat(first.records("out")).hasSize(2);
    }

    @Test
    void aRestartedApplicationAndACopyOfTheSettingsWithAnotherAddressMayUseTheOtherCluster() {
        leadTo(other);

        commitAndClose(create(builder.build())).orElseThrow();
        commitAndClose(create(settings.toBuilder()
                        .bootstrapServers(other.bootstrapServers())
                        .build()))
                .orElseThrow();

        assertThat(other.records("out")).hasSize(2);
    }

    @Test
    void aRunningProducerBeginsNothing() {
        moveTheRunningProducer();

        assertStops(producer.beginTransaction());
    }

    @Test
    void aTransactionThatHasBegunBeforeIsNotCommitted() {
        var transaction = producer.beginTransaction().orElseThrow();
        moveTheRunningProducer();

        assertStops(transaction.commit());
    }

    /** Otherwise the application would read the other cluster from its beginning. */
    @Test
    void theTopicsOfTheOtherClusterDoNotLookRecreated() {
        var offsets = Map.of(new TopicPartition("in", 0), new OffsetAndMetadata(5));
        try (var transaction = producer.beginTransaction().orElseThrow()) {
            transaction.sendOffsetsToTransaction(offsets, outsider()).orElseThrow();
            transaction.commit().orElseThrow();
        }
        var transaction = producer.beginTransaction().orElseThrow();
        moveTheRunningProducer();

        assertStops(transaction.sendOffsetsToTransaction(offsets, outsider()));
    }

    @Test
    void aCorrectedAddressNeedsARestartToo(ReferenceCluster first) {
        moveTheRunningProducer();
        leadTo(first);

        assertStops(retry(producer::recreate));
    }

    @Test
    void aPoolStops() {
        try (var pool = TransactionPool.start(builder.build(), 2, StringSerializer::new, StringSerializer::new)) {
            assertThat(run(pool)).isInstanceOf(BatchResult.Committed.class);
            leadTo(other);

            assertThat(run(pool))
                    .isInstanceOfSatisfying(BatchResult.NotCommitted.class, not -> assertStops(not.error()));
        }
    }

    private static BatchResult run(TransactionPool<String, String> pool) {
        return pool.run(Duration.ofMinutes(1), batch -> batch.send(new ProducerRecord<>("out", "value")));
    }

    private void assertStops(TxnResult<?> result) {
        assertThat(result.error()).isPresent();
        assertStops(result.error().orElseThrow());
    }

    private void assertStops(TxnError error) {
        assertThat(error.action()).isEqualTo(Action.STOP);
        assertThat(error.inDoubt()).isFalse();
        assertThat(error.message()).contains("to the cluster", "instead of", "restart the application");
        assertThat(other.records("out")).isEmpty();
    }

    private void leadTo(ReferenceCluster target) {
        MisroutingProxy.Address address = proxy.advertised().get(0);
        address.die();
        address.leadTo(target.bootstrapServers());
    }

    private void moveTheRunningProducer() {
        leadTo(other);
        eventually("the producer in the other cluster")
                .until(() -> producer.partitionsFor("only-in-other").isSuccess());
    }

    private ConsumerGroupMetadata outsider() {
        Map<String, Object> config = Map.of("bootstrap.servers", proxy.address(0), "group.id", "group");
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            return consumer.groupMetadata();
        }
    }

    private TxnResult<?> commitAndClose(TransactionalProducer<String, String> next) {
        try (next) {
            return retry(next::init).fold(OneClusterTest::commit, TxnResult::failure);
        }
    }

    private static TxnResult<?> commit(TransactionalProducer<String, String> ready) {
        return ready.beginTransaction()
                .fold(
                        transaction -> {
                            var _ = transaction.send(new ProducerRecord<>("out", "value"));
                            return retry(transaction::commit);
                        },
                        TxnResult::failure);
    }

    private static TransactionalProducer<String, String> create(ProducerSettings settings) {
        return TransactionalProducer.create(settings, StringSerializer::new, StringSerializer::new);
    }
}
