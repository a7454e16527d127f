package io.github.kafkatxn.examples.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.metrics.TransactionMetrics;
import io.github.kafkatxn.producer.Consumers;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionListener.OffsetsPath;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.ErrorClassifier;
import io.github.kafkatxn.result.ErrorClassifier.Condition;
import io.github.kafkatxn.result.Operation;
import io.github.kafkatxn.result.TxnException;
import io.github.kafkatxn.result.TxnResult;
import io.github.resilience4j.core.IntervalFunction;
import io.github.resilience4j.retry.RetryConfig;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.TransactionAbortableException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The recipes of the guide {@code producer.md} do what its text says. */
@Timeout(120)
@SuppressWarnings("FutureReturnValueIgnored") // If a record fails, the commit fails.
class ProducerRecipesTest {
    @Test
    @WithKafka
    void theOwnerOfTheTransactionSendsTheResultsOfOtherThreads(ReferenceCluster kafka) {
        kafka.createTopics("payments");
        var orders = List.of(order("10 EUR"), order("20 EUR"));
        try (var producer = ready(settings(kafka))) {
            var calls = new ArrayList<CompletableFuture<ProducerRecord<String, String>>>();
            orders.forEach(order ->
                    calls.add(CompletableFuture.supplyAsync(() -> toPayment(order), Thread::startVirtualThread)));
            var payments = calls.stream().map(CompletableFuture::join).toList();
            try (var transaction = producer.beginTransaction().orElseThrow()) {
                payments.forEach(transaction::send);
                transaction.commit().orElseThrow();
            }
        }

        assertThat(kafka.records("payments")).extracting(TopicRecord::value).containsExactly("10 EUR", "20 EUR");
    }

    @Test
    @WithKafka
    void anotherThreadEndsATransactionOnlyWithItsProducer(ReferenceCluster kafka) {
        kafka.createTopics("payments");
        try (var producer = ready(settings(kafka))) {
            var transaction = withPayment(producer);

            assertThat(CompletableFuture.supplyAsync(
                                    transaction::abort, Thread.ofPlatform().daemon()::start)
                            .join()
                            .action())
                    .contains(Action.STOP);
            CompletableFuture.supplyAsync(
                            producer::recreate, Thread.ofPlatform().daemon()::start)
                    .join()
                    .orElseThrow();

            assertThat(transaction.commit().action()).contains(Action.RECREATE);
        }
        assertThat(kafka.records("payments")).isEmpty();
    }

    @Test
    @WithKafka
    void aProducerHasItsRetriesAndMeters(ReferenceCluster kafka) {
        var registry = new SimpleMeterRegistry();
        String servers = kafka.bootstrapServers();
        var metrics = TransactionMetrics.create(registry);
        var retry = RetryConfig.custom()
                .maxAttempts(5)
                .intervalFunction(IntervalFunction.ofExponentialRandomBackoff(Duration.ofMillis(100), 2))
                .build();
        var settings = ProducerSettings.builder()
                .bootstrapServers(servers)
                .transactionalId("payment-service-a")
                .callTimeout(Duration.ofMinutes(1))
                .retry(retry)
                .listener(metrics)
                .build();
        try (metrics;
                var producer = ready(settings.toBuilder())) {
            withPayment(producer).commit().orElseThrow();

            assertThat(registry.getMeters())
                    .anyMatch(meter -> meter.getId().getName().startsWith("kafka.txn.")
                            && meter.measure().iterator().next().getValue() == 1);
        }
    }

    @Test
    @WithKafka
    void afterAFailOnPurposeTheUsualRecoveryReturnsTheSameOrders(ReferenceCluster kafka) {
        kafka.createTopics("orders", "payments");
        kafka.produce("orders", "key", "10 EUR");
        var reason = new IllegalStateException("the limit of the day is reached");
        try (var producer = ready(settings(kafka));
                var consumer = consumer(kafka)) {
            consumer.assign(List.of(new TopicPartition("orders", 0)));
            try (var transaction = withPayment(producer)) {
                assertThat(transaction.poll(consumer, Duration.ofMinutes(1))).hasSize(1);
                transaction.fail(reason); // commit() now fails, so the usual recovery runs.
                transaction.commit().orElseThrow();
            } catch (TxnException e) {
                recoverOrEnd(e);
            }

            assertThat(producer.beginTransaction().orElseThrow().poll(consumer, Duration.ofMinutes(1)))
                    .map(ConsumerRecord::value)
                    .containsExactly("10 EUR");
            assertThat(kafka.records("payments")).isEmpty();
        }
    }

    @Test
    @WithKafka
    void anInstanceThatEndsAfterAFenceLeavesItsSuccessorAlone(ReferenceCluster kafka) {
        kafka.createTopics("orders", "payments");
        kafka.produce("orders", "key", "10 EUR");
        try (var fenced = ready(settings(kafka));
                var successor = ready(settings(kafka));
                var consumer = consumer(kafka)) {
            consumer.assign(List.of(new TopicPartition("orders", 0)));
            Runnable payNextPoll = () -> {
                try (var transaction = withPayment(fenced)) {
                    assertThat(transaction.poll(consumer, Duration.ofMinutes(1)))
                            .hasSize(1);
                    transaction.commit().orElseThrow();
                } catch (TxnException e) {
                    recoverOrEnd(e);
                }
            };

            // The first error can be ABORT_AND_REPLAY. Its abort then shows the fence.
            assertThatExceptionOfType(TxnException.class)
                    .isThrownBy(() -> List.of(payNextPoll, payNextPoll).forEach(Runnable::run))
                    .matches(e -> e.error().action() == Action.RECREATE);
            assertThat(commitPayment(successor).error()).isEmpty();
            assertThat(kafka.records("payments")).hasSize(1);
        }
    }

    private static void recoverOrEnd(TxnException e) {
        switch (e.error().action()) {
            case ABORT_AND_REPLAY, ABORT_AND_RESET_POSITIONS -> {}
            case RECREATE, RETRY_CALL, STOP -> throw e; // The next start continues at the committed offsets.
        }
    }

    /** Programs have copied these lines from an earlier guide. */
    @Test
    @WithKafka
    void afterAnAbortOnPurposeTheConsumerReturnsTheSameOrders(ReferenceCluster kafka) {
        kafka.createTopics("orders", "payments");
        kafka.produce("orders", "key", "10 EUR");
        var reason = new IllegalStateException("the limit of the day is reached");
        boolean running = true;
        try (var producer = ready(settings(kafka));
                var consumer = consumer(kafka)) {
            consumer.assign(List.of(new TopicPartition("orders", 0)));
            var orders = consumer.poll(Duration.ofMinutes(1));
            var transaction = withPayment(producer);
            transaction.abort().orElseThrow();

            var own = ErrorClassifier.classify(Operation.TRANSFORM, reason, ErrorClassifier.Condition.USABLE);
            Consumers.rewind(consumer, orders, transaction.failure().orElse(own), () -> running);

            assertThat(consumer.poll(Duration.ofMinutes(1)))
                    .map(ConsumerRecord::value)
                    .containsExactly("10 EUR");
        }
    }

    @Test
    void aTestCanForceTheFallbackToVersion5() {
        var registry = new SimpleMeterRegistry();
        var older = ClusterSettings.builder()
                .maxVersion(ApiKey.TXN_OFFSET_COMMIT, 5)
                .build();
        try (var kafka = ReferenceCluster.start(older);
                var metrics = TransactionMetrics.create(registry);
                var producer = ready(settings(kafka).listener(metrics));
                var consumer = consumer(kafka)) {
            kafka.createTopics("orders", "payments");
            var transaction = withPayment(producer);
            transaction.sendOffsetsToTransaction(
                    Map.of(new TopicPartition("orders", 0), new OffsetAndMetadata(1)), consumer.groupMetadata());
            transaction.commit().orElseThrow();

            assertThat(transaction.offsetsPath()).contains(OffsetsPath.OLD_COORDINATOR);
            assertThat(registry.get("kafka.txn.offsets")
                            .tag("path", "old_coordinator")
                            .counter()
                            .count())
                    .isOne();
        }
    }

    @Test
    @WithKafka(properties = "auto.create.topics.enable=false")
    void eachFaultOfTheGuideCausesItsResult(ReferenceCluster kafka) {
        kafka.createTopics("payments");
        try (var producer = ready(settings(kafka).callTimeout(Duration.ofSeconds(2)))) {
            var late = withPayment(producer);
            late.flush().orElseThrow();
            var held = kafka.faults().on(ApiKey.END_TXN).holdAnswer();
            assertThat(late.commit()).isInstanceOf(TxnResult.Retriable.class);
            held.release();
            late.commit().orElseThrow();

            assertThat(producer.partitionsFor("missing")).isInstanceOf(TxnResult.RefreshRetriable.class);

            kafka.faults().on(ApiKey.PRODUCE).answerWith(Errors.TRANSACTION_ABORTABLE);
            assertThat(commitPayment(producer)).isInstanceOf(TxnResult.Abortable.class);

            kafka.faults().on(ApiKey.PRODUCE).answerWith(Errors.TOPIC_AUTHORIZATION_FAILED);
            assertThat(commitPayment(producer)).isInstanceOf(TxnResult.InvalidConfiguration.class);

            kafka.faults().on(ApiKey.END_TXN).answerWith(Errors.PRODUCER_FENCED);
            var fenced = commitPayment(producer);
            assertThat(fenced).isInstanceOf(TxnResult.ApplicationRecoverable.class);
            assertThat(fenced.error().orElseThrow().inDoubt()).isTrue();
        }
    }

    @Test
    @WithKafka
    void aLastingErrorOfMetadataIsRefreshRetriable(ReferenceCluster kafka) {
        kafka.createTopics("payments");
        try (var producer = ready(settings(kafka).callTimeout(Duration.ofSeconds(1)))) {
            var fault = kafka.faults()
                    .on(ApiKey.METADATA)
                    .topic("payments")
                    .everyTime()
                    .answerWith(Errors.LEADER_NOT_AVAILABLE);

            // A call that ends before the first response is only Retriable.
            await().atMost(Duration.ofMinutes(1))
                    .untilAsserted(() -> assertThat(producer.partitionsFor("payments"))
                            .isInstanceOf(TxnResult.RefreshRetriable.class));

            fault.remove();
            assertThat(TxnResult.repeat(() -> producer.partitionsFor("payments"), () -> true)
                            .orElseThrow())
                    .hasSize(1);
        }
    }

    @Test
    void eachExceptionOfTheGuideCausesItsResult() {
        var missing = new TimeoutException(new UnknownTopicOrPartitionException());

        assertThat(result(Operation.COMMIT, new TimeoutException(), Condition.COMPLETING))
                .isInstanceOf(TxnResult.Retriable.class);
        assertThat(result(Operation.PARTITIONS_FOR, missing, Condition.USABLE))
                .isInstanceOf(TxnResult.RefreshRetriable.class);
        assertThat(result(Operation.SEND, new TransactionAbortableException(""), Condition.USABLE))
                .isInstanceOf(TxnResult.Abortable.class);
        assertThat(result(Operation.COMMIT, new ProducerFencedException(""), Condition.COMPLETING))
                .isInstanceOf(TxnResult.ApplicationRecoverable.class);
        assertThat(result(Operation.SEND, new TopicAuthorizationException(""), Condition.USABLE))
                .isInstanceOf(TxnResult.InvalidConfiguration.class);
    }

    private static TxnResult<?> result(Operation operation, Exception exception, Condition condition) {
        return TxnResult.failure(ErrorClassifier.classify(operation, exception, condition));
    }

    private static TxnResult<?> commitPayment(TransactionalProducer<String, String> producer) {
        try (var transaction = withPayment(producer)) {
            var result = transaction.commit();
            result.error().ifPresent(error -> System.out.println(error.description()));
            return result;
        }
    }

    private static Transaction<String, String> withPayment(TransactionalProducer<String, String> producer) {
        var transaction = producer.beginTransaction().orElseThrow();
        transaction.send(toPayment(order("10 EUR")));
        return transaction;
    }

    private static ConsumerRecord<String, String> order(String value) {
        return new ConsumerRecord<>("orders", 0, 0, "key", value);
    }

    private static ProducerRecord<String, String> toPayment(ConsumerRecord<String, String> order) {
        return new ProducerRecord<>("payments", order.key(), order.value());
    }

    private static KafkaConsumer<String, String> consumer(ReferenceCluster kafka) {
        Map<String, Object> properties = Map.of(
                "bootstrap.servers",
                kafka.bootstrapServers(),
                "group.id",
                "payment-service",
                "enable.auto.commit",
                false,
                "isolation.level",
                "read_committed",
                "auto.offset.reset",
                "earliest");
        return new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer());
    }

    private static ProducerSettings.Builder settings(ReferenceCluster kafka) {
        return ProducerSettings.builder()
                .bootstrapServers(kafka.bootstrapServers())
                .transactionalId("payment-service-a");
    }

    private static TransactionalProducer<String, String> ready(ProducerSettings.Builder settings) {
        TransactionalProducer<String, String> producer =
                TransactionalProducer.create(settings.build(), StringSerializer::new, StringSerializer::new);
        await().atMost(Duration.ofMinutes(1)).until(() -> producer.init().isSuccess());
        return producer;
    }
}
