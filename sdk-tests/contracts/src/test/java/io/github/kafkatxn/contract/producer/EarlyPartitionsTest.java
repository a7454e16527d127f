package io.github.kafkatxn.contract.producer;

import static io.github.kafkatxn.contract.support.Calls.error;
import static io.github.kafkatxn.contract.support.Calls.groupMetadata;
import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.Fault;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.fault.LoggedRequest;
import io.github.kafkatxn.cluster.fault.RequestQuery;
import io.github.kafkatxn.contract.producer.offsets.LostRequest;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProducerFixture;
import io.github.kafkatxn.loop.RecordLoop;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionPool;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.BatchResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigData;
import org.apache.kafka.common.config.provider.ConfigProvider;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;
import org.assertj.core.util.introspection.FieldSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The request of {@code addPartitionsEarly}, and its failures. The producer omits it if a leader has been silent for a
 * second, which can happen on a busy machine. So each test commits transactions until one has met its case.
 */
@OnCluster(REFERENCE)
class EarlyPartitionsTest extends ProducerFixture {
    private static final int PARTITIONS = 3;
    private static final int LINGER_MILLIS = 10_000;

    private final List<String> committed = new ArrayList<>();
    private String id;
    private String out;

    @BeforeEach
    void createTopic() {
        id = unique("id");
        out = probe().createTopic(unique("out"), PARTITIONS, 3);
        committed.clear();
        Provider.CALLS.set(0);
        Provider.answer = CompletableFuture.completedFuture(null);
    }

    @AfterEach
    void endFaults() {
        Provider.answer.complete(null);
        cluster().faults().clear();
    }

    @Test
    void oneRequestAddsAllPartitionsBeforeTheRecordsAndTheRecordsPrecedeTheOffsets() {
        var offsets = Map.of(new TopicPartition(topic("in"), 0), new OffsetAndMetadata(1));
        TransactionalProducer<String, String> producer = ready(early());

        eventually("a transaction that uses the option").pollInSameThread().untilAsserted(() -> {
            cluster().requests().clear();
            Transaction<String, String> transaction = begin(producer, "value");
            transaction
                    .sendOffsetsToTransaction(offsets, groupMetadata(id, -1, ""))
                    .orElseThrow();
            transaction.commit().orElseThrow();

            List<LoggedRequest> requests = cluster()
                    .requests()
                    .onAny()
                    .fromClients()
                    .transactionalId(id)
                    .list();
            assertThat(requests.stream().map(LoggedRequest::api).distinct())
                    .containsExactly("AddPartitionsToTxn", "Produce", "TxnOffsetCommit", "EndTxn");
        });

        var request = (AddPartitionsToTxnRequestData) earlyRequests().await().request();
        assertThat(request.v3AndBelowTopics().find(out).partitions()).containsExactlyInAnyOrder(0, 1, 2);
    }

    /** A normal stop of its broker would leave it without a leader at once (KAFKA-20734). */
    @Test
    void theRequestOmitsAPartitionWithOneReplica() {
        String unreplicated = topic("unreplicated");
        TransactionalProducer<String, String> producer = ready(early());

        repeatUntil(() -> earlyRequests().count() >= 5, () -> {
            Transaction<String, String> transaction = begin(producer, "value");
            var unused = transaction.send(new ProducerRecord<>(unreplicated, "value"));
            transaction.commit().orElseThrow();
        });

        assertThat(earlyRequests().topic(unreplicated).list()).isEmpty();
    }

    @Test
    void theRecordsLingerLongerOnlyDuringTheRequest() {
        TransactionalProducer<String, String> producer = ready(early());
        Set<Integer> duringRequest = ConcurrentHashMap.newKeySet();
        onEarlyRequest()
                .where(AddPartitionsToTxnRequestData.class, request -> duringRequest.add(lingerMillis(producer)))
                .everyTime()
                .observe();

        repeatUntil(() -> duringRequest.contains(LINGER_MILLIS + 100), () -> commit(producer));

        assertThat(lingerMillis(producer)).isEqualTo(LINGER_MILLIS);
    }

    @Test
    void withoutTheOptionAProducerNeedsNoRequestThreadOrConfigProvider() {
        TransactionalProducer<String, String> producer = ready(withProvider(early().addPartitionsEarly(false)));
        int callsOfTheStart = Provider.CALLS.get();

        for (int i = 0; i < 10; i++) {
            commit(producer);
        }

        assertThat(earlyRequests().list()).isEmpty();
        assertThat(ownThreads()).isEmpty();
        assertThat(Provider.CALLS).hasValue(callsOfTheStart);
    }

    @Test
    void withTransactionVersion1OnlyKafkaProducerAddsPartitions() {
        try (ReferenceCluster version1 = ReferenceCluster.start(
                ClusterSettings.builder().nodes(1).transactionVersion(1).build())) {
            version1.createTopics(out + ":" + PARTITIONS);
            try (var producer = ready(early().bootstrapServers(version1.bootstrapServers()))) {
                for (int i = 0; i < 10; i++) {
                    Transaction<String, String> transaction = begin(producer, "value");
                    eventually("the request of KafkaProducer")
                            .until(() -> version1.state()
                                            .transaction(id)
                                            .orElseThrow()
                                            .state()
                                    == TransactionState.ONGOING);
                    transaction.commit().orElseThrow();
                }

                assertThat(ownThreads()).isEmpty();
            }
            assertThat(version1.records(out)).hasSize(10 * PARTITIONS);
        }
    }

    @Test
    void refusedRecordsProveNoLeader() {
        TransactionalProducer<String, String> producer = ready(early());
        cluster().faults().on(ApiKey.PRODUCE).transactionalId(id).everyTime().answerWith(Errors.TRANSACTION_ABORTABLE);

        for (int i = 0; i < 5; i++) {
            Transaction<String, String> transaction = begin(producer, "refused");
            assertThat(transaction.commit().isSuccess()).isFalse();
            transaction.abort().orElseThrow();
        }

        assertThat(earlyRequests().list()).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(
            names = {
                "PRODUCER_FENCED",
                "NOT_COORDINATOR",
                "TOPIC_AUTHORIZATION_FAILED",
                "CONCURRENT_TRANSACTIONS",
                "UNKNOWN_SERVER_ERROR"
            })
    void anErrorOfTheRequestDecidesNoResult(Errors error) {
        assertCommitsDespite(onEarlyRequest().everyTime().answerWith(error));
    }

    @ParameterizedTest
    @EnumSource
    void aLostRequestDecidesNoResult(LostRequest loss) {
        assertCommitsDespite(loss.apply(onEarlyRequest().everyTime()));
    }

    @Test
    void theProducerRepeatsTheRequestWhileTheCoordinatorIsBusy() {
        TransactionalProducer<String, String> producer = ready(early());
        onEarlyRequest().everyTime().answerWith(Errors.CONCURRENT_TRANSACTIONS);

        repeatUntil(() -> earlyRequests().count() > 1, () -> {
            cluster().requests().clear();
            commit(producer);
        });

        assertEachCommittedValueOnce();
    }

    @Test
    void theProducerSendsTheRequestAgainAfterALostConnection() {
        TransactionalProducer<String, String> producer = ready(early());
        onEarlyRequest().once().closeBeforeHandling();

        repeatUntil(() -> earlyRequests().answered().count() > 0, () -> commit(producer));

        assertEachCommittedValueOnce();
    }

    @Test
    void anInterruptStaysSetAndDecidesNoResult() {
        TransactionalProducer<String, String> producer = ready(early());
        FaultRule held = onEarlyRequest().once().hold();

        repeatUntil(() -> held.hits() > 0, () -> {
            Transaction<String, String> transaction = begin(producer, "value");
            Thread.currentThread().interrupt();
            boolean isCommitted = transaction.commit().isSuccess();
            assertThat(Thread.interrupted()).isTrue();
            assertThat(isCommitted).isTrue();
        });

        assertThat(lingerMillis(producer)).isEqualTo(LINGER_MILLIS);
    }

    @Test
    void aCloseDuringTheRequestLeavesNoTransactionAndNoThread() {
        TransactionalProducer<String, String> producer = ready(early());
        FaultRule held = onEarlyRequest().once().hold();
        CompletableFuture<?> closed = CompletableFuture.supplyAsync(() -> {
            eventually("the request").until(() -> held.hits() > 0);
            return producer.close(Duration.ofSeconds(30)).orElseThrow();
        });

        // Each of these calls can meet the close.
        repeatUntil(() -> held.hits() > 0, () -> {
            var begun = producer.beginTransaction();
            if (begun.isSuccess()) {
                Transaction<String, String> transaction = begun.orElseThrow();
                var unusedRecord = transaction.send(new ProducerRecord<>(out, 0, null, "value"));
                var unusedFlush = transaction.flush();
                if (held.hits() == 0) {
                    transaction.close();
                }
            }
        });
        assertThat(closed).succeedsWithin(Duration.ofSeconds(60));
        held.release();

        assertThat(lingerMillis(producer)).isEqualTo(LINGER_MILLIS);
        eventually("the end of the transaction and of the threads").untilAsserted(() -> {
            assertThat(cluster().state().transaction(id).orElseThrow().state())
                    .isEqualTo(TransactionState.COMPLETE_ABORT);
            assertThat(ownThreads()).isEmpty();
        });
        assertThat(cluster().records(out)).isEmpty();
    }

    @Test
    void theConnectionClosesBeforeACloseAborts() {
        TransactionalProducer<String, String> producer = ready(early());
        repeatUntil(() -> earlyRequests().count() > 0, () -> commit(producer));
        begin(producer, "aborted").flush().orElseThrow();
        assertThat(ownThreads()).isNotEmpty();
        FaultRule abort =
                cluster().faults().on(ApiKey.END_TXN).transactionalId(id).hold();

        CompletableFuture<?> closed = CompletableFuture.runAsync(producer::close);
        abort.awaitHit();

        eventually("the end of the network thread")
                .untilAsserted(() -> assertThat(ownThreads()).isEmpty());
        assertThat(closed).isNotDone();
        abort.release();
        assertThat(closed).succeedsWithin(Duration.ofSeconds(60));
    }

    @Test
    void aConfigProviderThatHangsDelaysOnlyTheRequest() {
        TransactionalProducer<String, String> producer = ready(withProvider(early()));
        int callsOfTheStart = Provider.CALLS.get();
        Provider.answer = new CompletableFuture<>();

        repeatUntil(() -> Provider.CALLS.get() > callsOfTheStart, () -> commit(producer));
        commit(producer);
        assertThat(earlyRequests().list()).isEmpty();
        assertThat(lingerMillis(producer)).isEqualTo(LINGER_MILLIS);

        Provider.answer.complete(null);
        repeatUntil(() -> earlyRequests().count() > 0, () -> commit(producer));
        assertEachCommittedValueOnce();
    }

    @Test
    void aPoolTakesTheOptionFromItsSettings() {
        try (var pool = TransactionPool.<String, String>start(
                settings()
                        .transactionalId(id)
                        .addPartitionsEarly(true)
                        .property("linger.ms", 1_000)
                        .build(),
                1,
                StringSerializer::new,
                StringSerializer::new)) {
            repeatUntil(this::hasEarlyRequestForTheOutput, () -> {
                String value = unique("value");
                assertThat(pool.run(
                                Duration.ofSeconds(60), batch -> batch.send(new ProducerRecord<>(out, 0, null, value))))
                        .isInstanceOf(BatchResult.Committed.class);
                committed.add(value);
            });
        }

        assertEachCommittedValueOnce();
    }

    @Test
    void aLoopTakesTheOptionFromItsSettings() {
        Topic<String, String> input = Topic.of(topic("in"), Serdes::String, Serdes::String);
        Topic<String, String> output = Topic.of(out, Serdes::String, Serdes::String);
        try (var loop = RecordLoop.builder(early().build())
                .on(input, (record, outputs) -> outputs.send(output, "key", record.value()))
                .consume(id)) {
            repeatUntil(this::hasEarlyRequestForTheOutput, () -> {
                String value = unique("value");
                cluster().produce(input.name(), null, value);
                committed.add(value);
                eventually("the output")
                        .pollInSameThread()
                        .until(() -> loop.transact(Duration.ofMillis(50))
                                        .orElseThrow()
                                        .inputs()
                                > 0);
            });
        }

        assertEachCommittedValueOnce();
    }

    private void assertCommitsDespite(FaultRule fault) {
        TransactionalProducer<String, String> producer = ready(early());

        repeatUntil(() -> fault.hits() > 0, () -> commit(producer));
        commit(producer);

        assertThat(lingerMillis(producer)).isEqualTo(LINGER_MILLIS);
        assertEachCommittedValueOnce();
    }

    private void assertEachCommittedValueOnce() {
        assertThat(cluster().records(out))
                .extracting(TopicRecord::value)
                .containsExactlyInAnyOrderElementsOf(committed);
    }

    private ProducerSettings.Builder early() {
        return settings().transactionalId(id).addPartitionsEarly(true).property("linger.ms", LINGER_MILLIS);
    }

    private static ProducerSettings.Builder withProvider(ProducerSettings.Builder settings) {
        return settings.property("config.providers", "vault")
                .property("config.providers.vault.class", Provider.class.getName())
                .property("ssl.key.password", "${vault:kafka:password}");
    }

    private void commit(TransactionalProducer<String, String> producer) {
        String value = unique("value");
        begin(producer, value).commit().orElseThrow();
        for (int partition = 0; partition < PARTITIONS; partition++) {
            committed.add(value);
        }
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The commit returns the failure.
    private Transaction<String, String> begin(TransactionalProducer<String, String> producer, String value) {
        Transaction<String, String> transaction = producer.beginTransaction().orElseThrow();
        for (int partition = 0; partition < PARTITIONS; partition++) {
            transaction.send(new ProducerRecord<>(out, partition, null, value));
        }
        return transaction;
    }

    private static void repeatUntil(BooleanSupplier condition, Runnable step) {
        eventually("a transaction that uses the option").pollInSameThread().until(() -> {
            step.run();
            return condition.getAsBoolean();
        });
    }

    private Fault onEarlyRequest() {
        return cluster().faults().on(ApiKey.ADD_PARTITIONS_TO_TXN).fromClients().transactionalId(id);
    }

    private RequestQuery earlyRequests() {
        return cluster()
                .requests()
                .on(ApiKey.ADD_PARTITIONS_TO_TXN)
                .fromClients()
                .transactionalId(id);
    }

    private boolean hasEarlyRequestForTheOutput() {
        return cluster()
                        .requests()
                        .on(ApiKey.ADD_PARTITIONS_TO_TXN)
                        .fromClients()
                        .topic(out)
                        .count()
                > 0;
    }

    private List<String> ownThreads() {
        return Thread.getAllStackTraces().keySet().stream()
                .map(Thread::getName)
                .filter(name -> name.startsWith("kafka-txn-") && name.endsWith(id))
                .toList();
    }

    private static int lingerMillis(TransactionalProducer<?, ?> producer) {
        return FieldSupport.comparison()
                .fieldValue("connector.core.client.accumulator.lingerMs", Integer.class, producer);
    }

    /** Counts its calls, and waits until the test lets it answer. */
    public static final class Provider implements ConfigProvider {
        static final AtomicInteger CALLS = new AtomicInteger();
        static volatile CompletableFuture<Void> answer;

        @Override
        public ConfigData get(String path) {
            return get(path, Set.of());
        }

        @Override
        public ConfigData get(String path, Set<String> keys) {
            CALLS.incrementAndGet();
            answer.join();
            return new ConfigData(Map.of("password", "secret"));
        }

        @Override
        public void configure(Map<String, ?> properties) {}

        @Override
        public void close() {}
    }
}
