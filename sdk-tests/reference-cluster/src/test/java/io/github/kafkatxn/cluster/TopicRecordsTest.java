package io.github.kafkatxn.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.junit.WithKafka;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The methods that create topics, and write and read records without a client. */
@WithKafka(nodes = 2)
@Timeout(120)
class TopicRecordsTest {

    @Test
    void produceNamesTheReasonOfARejection() {
        ClusterSettings settings = ClusterSettings.builder()
                .nodeProperty("log.cleanup.policy", "compact")
                .build();
        try (ReferenceCluster compacting = ReferenceCluster.start(settings)) {
            compacting.createTopics("a");

            assertThatIllegalArgumentException()
                    .isThrownBy(() -> compacting.produce("a", null, "v"))
                    .withMessageContaining("must have a key");
        }
    }

    @Test
    void binaryRecordsKeepEachByte(ReferenceCluster kafka) {
        kafka.createTopics("a");
        var longs = Serdes.Long();
        byte[] header = {-1, 0, -128};
        kafka.produce("a", null, longs.serializer().serialize("a", 150L), Map.of("h", header));
        kafka.produce("a", longs.serializer().serialize("a", 200L), null, Map.of());

        var records = kafka.records("a", longs.deserializer()::deserialize, longs.deserializer()::deserialize);

        assertThat(records)
                .extracting(TypedRecord::key, TypedRecord::value)
                .containsExactly(tuple(null, 150L), tuple(200L, null));
        assertThat(records.get(0).headers().get("h")).isEqualTo(header);
    }

    @Test
    void onlyAReadUncommittedConsumerGetsAnAbortedRecord(ReferenceCluster kafka) {
        kafka.createTopics("a");
        kafka.produceAborted("a", null, new byte[] {'x'}, Map.of());
        kafka.produce("a", null, "last");

        assertThat(kafka.records("a")).extracting(TopicRecord::value).containsExactly("last");
        assertThat(consumeUntilLast(kafka, "read_committed")).containsExactly("last");
        assertThat(consumeUntilLast(kafka, "read_uncommitted")).containsExactly("x", "last");
    }

    private static List<String> consumeUntilLast(ReferenceCluster kafka, String isolation) {
        Map<String, Object> config = Map.of(
                "bootstrap.servers", kafka.bootstrapServers(), "isolation.level", isolation, "fetch.max.wait.ms", 10);
        List<String> values = new ArrayList<>();
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(kafka.state().partitions("a"));
            consumer.seekToBeginning(consumer.assignment());
            while (!values.contains("last")) {
                consumer.poll(Duration.ofSeconds(1)).forEach(record -> values.add(record.value()));
            }
        }
        return values;
    }

    @Test
    void awaitLagZeroFailsAfterTheGivenLimit(ReferenceCluster kafka) {
        assertThatThrownBy(() -> kafka.awaitLagZero("absent", Duration.ofMillis(20)))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("after PT0.02S");
    }

    @Test
    void recordsGoToThePartitionThatAProducerChooses(ReferenceCluster kafka) throws Exception {
        kafka.createTopics("a:7", "b:7");
        try (var producer = producer(kafka, Map.of())) {
            for (int i = 0; i < 20; i++) {
                producer.send(new ProducerRecord<>("a", "key-" + i, "v")).get();
                kafka.produce("b", "key-" + i, "v");
            }
        }

        assertThat(kafka.records("b"))
                .extracting(TopicRecord::partition, TopicRecord::offset, TopicRecord::key)
                .isEqualTo(kafka.records("a").stream()
                        .map(found -> tuple(found.partition(), found.offset(), found.key()))
                        .toList());
    }

    @Test
    void recordsAreReturnedImmediatelyAfterTheirCommit(ReferenceCluster kafka) {
        kafka.createTopics("a");
        kafka.faults().onTransaction("pool").delayBeforeMarkers(Duration.ofMillis(200));
        kafka.faults().on(ApiKey.END_TXN).transactionalId("pool").delayAnswer(Duration.ofMillis(1));
        try (var producer = producer(kafka, Map.of("transactional.id", "pool/random/0"))) {
            producer.initTransactions();
            producer.beginTransaction();
            assertThat(producer.send(new ProducerRecord<>("a", "committed"))).succeedsWithin(Duration.ofSeconds(60));
            producer.commitTransaction();

            assertThat(kafka.records("a")).extracting(TopicRecord::value).containsExactly("committed");
        }
    }

    @Test
    void onlyCommittedRecordsAreReturned(ReferenceCluster kafka) throws Exception {
        kafka.createTopics("a");
        kafka.produce("a", null, "first");
        try (var producer = producer(kafka, Map.of("transactional.id", "t"))) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("a", "aborted")).get();
            producer.abortTransaction();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>(
                            "a", 0, "key", "committed", List.of(new RecordHeader("name", new byte[] {'x'}))))
                    .get();
            producer.commitTransaction();
            kafka.produce("a", "key", null);
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("a", "open")).get();
            kafka.produce("a", null, "after the open transaction");

            assertThat(kafka.records("a")).extracting(TopicRecord::value).containsExactly("first", "committed", null);
            assertThat(kafka.records("a").get(1).headers()).isEqualTo(Map.of("name", "x"));
        }
    }

    @Test
    @WithKafka(
            nodes = 2,
            properties = {"num.partitions=4", "default.replication.factor=2"})
    void newTopicsFollowTheNodeProperties(ReferenceCluster kafka) {
        kafka.createTopics("a");

        kafka.stopNode(kafka.leader(new TopicPartition("a", 3)));

        assertThat(kafka.records("a")).isEmpty();
    }

    @Test
    void awaitLagZeroWaitsForANamedTopicThatNoMemberReadsYet(ReferenceCluster kafka) throws Exception {
        kafka.createTopics("a", "b");
        kafka.produce("a", null, "first");
        kafka.produce("b", null, "second");
        commitAll(kafka, "a", 1);
        FutureTask<Set<TopicPartition>> committed = new FutureTask<>(() -> {
            kafka.awaitLagZero("g", "b");
            return kafka.state().offsets("g").keySet();
        });
        Thread caller = new Thread(committed);
        caller.start();
        await().atMost(Duration.ofSeconds(60)).until(() -> committed.isDone() || isIn(caller, "timedWait"));

        commitAll(kafka, "b", 1);

        assertThat(committed.get()).contains(new TopicPartition("b", 0));
    }

    @Test
    void awaitLagZeroWaitsForAGroupThatJoinsLater(ReferenceCluster kafka) throws InterruptedException {
        kafka.createTopics("a:3");
        for (int i = 0; i < 10; i++) {
            kafka.produce("a", "key-" + i, "v");
        }
        Thread group = new Thread(() -> commitAll(kafka, "a", 10));
        group.start();

        kafka.awaitLagZero("g");

        assertThat(kafka.state().offsets("g").values().stream().mapToLong(ClusterState.Offset::offset))
                .satisfies(offsets -> assertThat(
                                offsets.stream().mapToLong(Long::longValue).sum())
                        .isEqualTo(10));
        group.join();
    }

    @Test
    void awaitLagZeroWaitsForTheMarkersOfTheOutputs(ReferenceCluster kafka) throws Exception {
        FutureTask<List<TopicRecord>> outputs = new FutureTask<>(() -> {
            kafka.awaitLagZero("g");
            return kafka.records("out");
        });

        commitWithALateMarkerDuring(outputs, kafka);

        assertThat(outputs.get()).extracting(TopicRecord::value).containsExactly("output");
    }

    @Test
    void awaitLagZeroWaitsForOutputsThatTheGroupAlsoReads(ReferenceCluster kafka) throws Exception {
        FutureTask<Set<TopicPartition>> committed = new FutureTask<>(() -> {
            kafka.awaitLagZero("g", "in", "out");
            return kafka.state().offsets("g").keySet();
        });

        commitWithALateMarkerDuring(committed, kafka);
        commitAll(kafka, "out", 1);

        assertThat(committed.get()).contains(new TopicPartition("out", 0));
    }

    /** Commits an input with its output while another thread makes the call. The output becomes visible last. */
    @SuppressWarnings("removal") // A group without a consumer.
    private static void commitWithALateMarkerDuring(FutureTask<?> call, ReferenceCluster kafka) throws Exception {
        kafka.createTopics("in", "out");
        kafka.produce("in", null, "input");
        FaultRule marker =
                kafka.faults().on(ApiKey.WRITE_TXN_MARKERS).topic("out").hold();
        Thread caller = new Thread(call);
        try (var producer = producer(kafka, Map.of("transactional.id", "t"))) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.sendOffsetsToTransaction(
                    Map.of(new TopicPartition("in", 0), new OffsetAndMetadata(1)), new ConsumerGroupMetadata("g"));
            kafka.moveLeader(new TopicPartition("out", 0), 1 - kafka.leader(kafka.groupPartition("g")));
            producer.send(new ProducerRecord<>("out", "output")).get();
            caller.start();
            await().atMost(Duration.ofSeconds(60)).until(() -> isIn(caller, "timedWait"));
            producer.commitTransaction();
        }
        marker.awaitHit();

        await().atMost(Duration.ofSeconds(60)).until(() -> call.isDone() || isIn(caller, "awaitMarkers"));
        marker.release();
        await().atMost(Duration.ofSeconds(60)).until(() -> !isIn(caller, "awaitMarkers"));
    }

    @Test
    @SuppressWarnings("removal") // A group without a consumer.
    void offsetsWaitsForTheMarkerOfACommit(ReferenceCluster kafka) throws Exception {
        kafka.createTopics("in");
        TopicPartition in = new TopicPartition("in", 0);
        FaultRule marker = kafka.faults().on(ApiKey.WRITE_TXN_MARKERS).hold();
        try (var producer = producer(kafka, Map.of("transactional.id", "t"))) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.sendOffsetsToTransaction(Map.of(in, new OffsetAndMetadata(1)), new ConsumerGroupMetadata("g"));
            producer.commitTransaction();
        }

        assertThat(releaseDuring(marker, () -> kafka.state().offsets("g"))).containsOnlyKeys(in);
    }

    @Test
    void offsetsDoesNotNeedTheOtherNodes(ReferenceCluster kafka) throws Exception {
        kafka.createTopics("a");
        kafka.produce("a", null, "first");
        commitAll(kafka, "a", 1);

        kafka.pauseNode(1 - kafka.leader(kafka.groupPartition("g")));

        assertThat(kafka.state().offsets("g")).containsOnlyKeys(new TopicPartition("a", 0));
    }

    @Test
    void recordsWaitsForTheMarkerOfAnAbortThatHidesLaterRecords(ReferenceCluster kafka) throws Exception {
        kafka.createTopics("a");
        FaultRule marker = abortWithoutMarker(kafka);
        kafka.produce("a", null, "later");

        assertThat(releaseDuring(marker, () -> kafka.records("a")))
                .extracting(TopicRecord::value)
                .containsExactly("later");
    }

    @Test
    @Timeout(50) // Less than the wait for the marker of a commit.
    void awaitLagZeroReturnsWhileTheMarkerOfAnAbortIsHeld(ReferenceCluster kafka) throws Exception {
        kafka.createTopics("a");
        kafka.produce("a", null, "first");
        commitAll(kafka, "a", 1);
        abortWithoutMarker(kafka).awaitHit();

        kafka.awaitLagZero("g");

        assertThat(kafka.state().markers(new TopicPartition("a", 0))).isEmpty();
    }

    @Test
    void theCallbackOfAFaultMayReadTheOffsetsOfAnotherNode(ReferenceCluster kafka) throws Exception {
        TopicPartition partition = new TopicPartition("a", 0);
        kafka.createTopics("a");
        kafka.produce("a", null, "first");
        commitAll(kafka, "a", 1);
        kafka.moveLeader(partition, 1 - kafka.leader(kafka.groupPartition("g")));
        Set<TopicPartition> seen = ConcurrentHashMap.newKeySet();
        kafka.faults()
                .on(ApiKey.PRODUCE)
                .changeAnswer(
                        ProduceResponseData.class,
                        answer -> seen.addAll(kafka.state().offsets("g").keySet()));

        try (var producer = producer(kafka, Map.of())) {
            producer.send(new ProducerRecord<>("a", "second")).get();
        }

        assertThat(seen).containsExactly(partition);
    }

    private static FaultRule abortWithoutMarker(ReferenceCluster kafka) throws Exception {
        FaultRule marker = kafka.faults().on(ApiKey.WRITE_TXN_MARKERS).hold();
        try (var producer = producer(kafka, Map.of("transactional.id", "t"))) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("a", "aborted")).get();
            producer.abortTransaction();
        }
        return marker;
    }

    /** Releases a marker when the call waits or has returned. */
    private static <T> T releaseDuring(FaultRule marker, Callable<T> call) throws Exception {
        marker.awaitHit();
        FutureTask<T> result = new FutureTask<>(call);
        Thread caller = new Thread(result);
        caller.start();
        await().atMost(Duration.ofSeconds(60)).until(() -> result.isDone() || isIn(caller, "awaitMarkers"));
        marker.release();
        return result.get();
    }

    @Test
    void awaitLagZeroWaitsForTheMarkersOfTheInputs(ReferenceCluster kafka) throws Exception {
        kafka.createTopics("a");
        kafka.produce("a", null, "first");
        commitAll(kafka, "a", 1);
        FaultRule marker =
                kafka.faults().on(ApiKey.WRITE_TXN_MARKERS).topic("a").hold();
        try (var producer = producer(kafka, Map.of("transactional.id", "t"))) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("a", "second")).get();
            producer.commitTransaction();
        }
        marker.awaitHit();
        FutureTask<List<ClusterState.Offset>> offsets = new FutureTask<>(() -> {
            kafka.awaitLagZero("g");
            return List.copyOf(kafka.state().offsets("g").values());
        });
        Thread caller = new Thread(offsets);

        caller.start();
        await().atMost(Duration.ofSeconds(60)).until(() -> offsets.isDone() || isIn(caller, "timedWait"));
        marker.release();
        await().atMost(Duration.ofSeconds(60)).until(() -> !isIn(caller, "awaitMarkers"));
        commitAll(kafka, "a", 1);

        assertThat(offsets.get().get(0).offset()).isGreaterThan(1);
    }

    private static boolean isIn(Thread caller, String method) {
        return Stream.of(caller.getStackTrace())
                .anyMatch(frame -> frame.getMethodName().equals(method));
    }

    @Test
    void noTopicIsCreatedIfItsNameCollidesWithAnother(ReferenceCluster kafka) {
        kafka.createTopics("order.events");
        Map<String, Object> config = Map.of("bootstrap.servers", kafka.bootstrapServers(), "max.block.ms", 2_000);

        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            assertThatThrownBy(() -> producer.partitionsFor("order_events")).isInstanceOf(TimeoutException.class);
        }
        assertThatIllegalArgumentException()
                .isThrownBy(() -> kafka.createTopics("order_events"))
                .withMessageContaining("collides with the topic order.events");
    }

    @Test
    void mistakesAreExplained(ReferenceCluster kafka) {
        kafka.createTopics("a");

        assertThatIllegalArgumentException()
                .isThrownBy(() -> kafka.createTopics("b:0"))
                .withMessage("topic \"b:0\": use NAME or NAME:PARTITIONS with 1 to 9999 partitions");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> kafka.createTopics("a", "a:3"))
                .withMessage("topic a exists with 1 partitions, not 3");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> kafka.produce("c", null, "v"))
                .withMessage("topic c does not exist");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> kafka.produce("a", null, "x".repeat(2_000_000)))
                .withMessageStartingWith("topic a rejects the record");

        kafka.close();

        assertThatIllegalStateException().isThrownBy(() -> kafka.records("a")).withMessage("the cluster is closed");
    }

    private static KafkaProducer<String, String> producer(ReferenceCluster kafka, Map<String, Object> properties) {
        Map<String, Object> all = new HashMap<>(properties);
        all.put("bootstrap.servers", kafka.bootstrapServers());
        return new KafkaProducer<>(all, new StringSerializer(), new StringSerializer());
    }

    private static void commitAll(ReferenceCluster kafka, String topic, int records) {
        Map<String, Object> properties =
                Map.of("bootstrap.servers", kafka.bootstrapServers(), "group.id", "g", "auto.offset.reset", "earliest");
        try (var consumer = new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(topic));
            for (int read = 0; read < records; ) {
                read += consumer.poll(Duration.ofSeconds(1)).count();
            }
            consumer.commitSync();
        }
    }
}
