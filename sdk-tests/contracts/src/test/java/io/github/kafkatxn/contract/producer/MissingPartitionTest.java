package io.github.kafkatxn.contract.producer;

import static io.github.kafkatxn.contract.support.Calls.error;
import static io.github.kafkatxn.contract.support.Calls.fetchMetadata;
import static io.github.kafkatxn.contract.support.Calls.retry;
import static io.github.kafkatxn.contract.support.Calls.whileThisThreadWaitsIn;
import static io.github.kafkatxn.contract.support.ClusterProbe.commitStart;
import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.Fault;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.loop.RecordLoop;
import io.github.kafkatxn.loop.TransactionalLoop;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.RecordTransform;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionListener;
import io.github.kafkatxn.producer.TransactionStats;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A record names the partition 1 of a topic that has only the partition 0. That stops a program, unless the partition
 * is new, and the producer has not learned of it yet.
 */
@Timeout(180)
@WithKafka
@SuppressWarnings("FutureReturnValueIgnored") // The commit returns the failure.
class MissingPartitionTest {
    private static final String CLIENT = "writer";
    private static final Duration POLL = Duration.ofMillis(50);
    private static final Topic<String, String> IN = Topic.of("in", Serdes::String, Serdes::String);
    private static final Topic<String, String> OUT = Topic.of("out", Serdes::String, Serdes::String);
    private static final RecordTransform<String, String> COPY =
            (record, outputs) -> outputs.send(OUT, toPartition(1, record.value()));

    /** The transactions that have failed for one of their records. */
    private final AtomicInteger refusals = new AtomicInteger();

    private final TransactionListener refusalCounter = new TransactionListener() {
        @Override
        public void onEnd(String id, Outcome outcome, TransactionStats stats, Optional<TxnError> error) {
            error.filter(TxnError::recordLevel).ifPresent(_ -> refusals.incrementAndGet());
        }
    };

    private ReferenceCluster kafka;

    private record Failure(TxnError error, OptionalInt refusedRecord) {}

    @BeforeEach
    void createTopics(ReferenceCluster cluster) {
        kafka = cluster;
        kafka.createTopics("in:1", "out:1", "dead:1");
    }

    /** With the short wait, one attempt cannot tell a missing partition from a new one. */
    @ParameterizedTest
    @ValueSource(ints = {50, 700})
    void theCommitStopsAndNamesTheRecord(int maxBlock) {
        try (var producer = producer(maxBlock)) {
            Failure failure = replayUntilStop(producer);

            assertThat(failure.refusedRecord).hasValue(1);
            assertThat(failure.error.message())
                    .contains("Partition 1 of topic out", "abort the transaction, and change the record, or add");
            try (var transaction = producer.beginTransaction().orElseThrow()) {
                transaction.send(toPartition(0, "next"));
                retry(transaction::commit).orElseThrow();
            }
            assertThat(outputs()).containsExactly("next");
        }
    }

    @Test
    void aPartitionThatIsAddedDuringTheSendReceivesTheRecord() {
        try (var producer = producer(60_000);
                var transaction = producer.beginTransaction().orElseThrow()) {
            var added = whileThisThreadWaitsIn("waitOnMetadata", () -> CompletableFuture.runAsync(this::addPartition));

            transaction.send(toPartition(1, "a"));

            added.join();
            retry(transaction::commit).orElseThrow();
            assertThat(outputs()).containsExactly("a");
        }
    }

    @Test
    void aBrokerThatLagsForAMomentCausesAReplay() {
        try (var producer = producer(200)) {
            addPartitionThatProducersDoNotSee();

            assertThat(attempt(producer, 1).error.action()).isEqualTo(Action.ABORT_AND_REPLAY);
        }
    }

    /** The last answer of the brokers has lacked the partition, and it is old by now. */
    @Test
    void anOutageCausesAReplayEvenIfThePartitionWasMissingBefore() {
        try (var producer = producer(700)) {
            replayUntilStop(producer);
            FaultRule outage = metadataOfProducers().hold();
            eventually("a question without an answer").pollInSameThread().until(() -> {
                attempt(producer, 1);
                return outage.hits() > 0;
            });
            addPartition();

            Failure failure = attempt(producer, 1);

            outage.release();
            assertThat(failure.error.message()).contains("Partition 1 of topic out");
            assertThat(failure.error.action()).isEqualTo(Action.ABORT_AND_REPLAY);
            assertThat(failure.refusedRecord).isEmpty();
        }
    }

    @Test
    void aLoopWithListsStopsAtTheInputOfThatRecord() {
        kafka.produce("in", "key", "good");
        kafka.produce("in", "key", "bad");
        commitStart(kafka, "group", "in", 1);
        try (var loop = TransactionalLoop.builder(settings(700).build(), StringSerializer::new, StringSerializer::new)
                .consume("group", List.of("in"), StringDeserializer::new, StringDeserializer::new)) {
            Optional<TxnError> stop = eventually("the stop")
                    .pollInSameThread()
                    .until(
                            () -> loop.transact(
                                            POLL,
                                            (records, outputs) -> records.forEach(record -> outputs.send(
                                                    toPartition(record.value().equals("bad") ? 1 : 0, record.value()))))
                                    .error()
                                    .filter(error -> error.action() == Action.STOP),
                            Optional::isPresent);

            assertThat(stop.orElseThrow().message()).contains("offset 1 of in-0", "add partitions to the topic");
            assertThat(outputs()).containsExactly("good");
        }
    }

    /** The admin client of the loop has found the partition, so the record is not at fault. */
    @Test
    @Tag("exhaustive")
    void aRecordLoopWaitsForAProducerWhoseBrokerLags() {
        FaultRule lag = addPartitionThatProducersDoNotSee();
        kafka.produce("in", "key", "a");
        commitStart(kafka, "group", "in", 1);
        try (var loop = RecordLoop.builder(
                        settings(700).listener(refusalCounter).build())
                .on(IN, COPY)
                .maxAttempts(1)
                .deadLetterTopic("dead")
                .consume("group")) {
            eventually("an output or a dead letter").pollInSameThread().until(() -> {
                assertThat(loop.transact(POLL).error().filter(error -> error.action() == Action.STOP))
                        .isEmpty();
                return endLagAfterRefusals(lag);
            });

            assertThat(outputs()).containsExactly("a");
        }
    }

    @Test
    @Tag("exhaustive")
    void aProcessorWaitsForAProducerWhoseBrokerLags() {
        FaultRule lag = addPartitionThatProducersDoNotSee();
        kafka.produce("in", "key", "a");
        commitStart(kafka, "group", "in", 1);
        var builder = ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "group")
                .on(IN, COPY)
                .maxAttempts(1)
                .deadLetterTopic("dead")
                .transactionListener(refusalCounter);
        properties(700).forEach(builder::producerProperty);
        try (var processor = builder.build()) {
            processor.start();

            eventually("an output, a dead letter or a stop")
                    .until(() ->
                            endLagAfterRefusals(lag) || processor.stopReason().isPresent());

            assertThat(processor.stopReason()).isEmpty();
            assertThat(outputs()).containsExactly("a");
        }
    }

    /** {@return whether the record has an output or a dead letter} */
    private boolean endLagAfterRefusals(FaultRule lag) {
        if (refusals.get() > 1) {
            lag.remove();
        }
        return !outputs().isEmpty() || !kafka.records("dead").isEmpty();
    }

    private static Failure replayUntilStop(TransactionalProducer<String, String> producer) {
        return eventually("STOP")
                .pollInSameThread()
                .until(() -> attempt(producer, 0, 1, 0), failure -> failure.error.action() == Action.STOP);
    }

    /** Sends one record to each of these partitions, and tries to commit. */
    private static Failure attempt(TransactionalProducer<String, String> producer, int... partitions) {
        try (var transaction = producer.beginTransaction().orElseThrow()) {
            IntStream.of(partitions).forEach(partition -> transaction.send(toPartition(partition, "aborted")));
            return new Failure(error(transaction.commit()), transaction.refusedRecord());
        }
    }

    private static ProducerRecord<String, String> toPartition(int partition, String value) {
        return new ProducerRecord<>("out", partition, "key", value);
    }

    private void addPartition() {
        try (var admin = Admin.create(Map.of("bootstrap.servers", kafka.bootstrapServers()))) {
            get(admin.createPartitions(Map.of("out", NewPartitions.increaseTo(2)))
                    .all());
        }
    }

    private FaultRule addPartitionThatProducersDoNotSee() {
        FaultRule lag = metadataOfProducers()
                .changeAnswer(
                        MetadataResponseData.class,
                        answer -> answer.topics()
                                .forEach(topic -> topic.setPartitions(topic.partitions().stream()
                                        .filter(each -> !"out".equals(topic.name()) || each.partitionIndex() == 0)
                                        .toList())));
        addPartition();
        return lag;
    }

    private Fault metadataOfProducers() {
        return kafka.faults().on(ApiKey.METADATA).clientIdPrefix(CLIENT).everyTime();
    }

    private TransactionalProducer<String, String> producer(int maxBlock) {
        var producer =
                TransactionalProducer.create(settings(maxBlock).build(), StringSerializer::new, StringSerializer::new);
        retry(producer::init).orElseThrow();
        fetchMetadata(producer, "out");
        return producer;
    }

    private ProducerSettings.Builder settings(int maxBlock) {
        return ProducerSettings.builder()
                .bootstrapServers(kafka.bootstrapServers())
                .transactionalId("id")
                .properties(properties(maxBlock));
    }

    private static Map<String, Object> properties(int maxBlock) {
        return Map.of("client.id", CLIENT, "max.block.ms", maxBlock, "retry.backoff.max.ms", 50);
    }

    private List<String> outputs() {
        return kafka.records("out").stream().map(TopicRecord::value).toList();
    }
}
