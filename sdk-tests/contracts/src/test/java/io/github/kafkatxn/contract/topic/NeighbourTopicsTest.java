package io.github.kafkatxn.contract.topic;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.contract.support.Databases;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.PassiveInterceptor;
import io.github.kafkatxn.contract.support.ProcessorFixture;
import io.github.kafkatxn.deadletter.DeadLetters;
import io.github.kafkatxn.deadletter.LetterFilter;
import io.github.kafkatxn.deadletter.LetterHint;
import io.github.kafkatxn.jdbc.JdbcTransform;
import io.github.kafkatxn.metrics.TransactionMetrics;
import io.github.kafkatxn.processor.DeadLetterResult;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.PartitionStatus;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.RecordTransform;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.processor.WaitReason;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.lang.management.ManagementFactory;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** One topic of a pattern is paused, deleted, or has records that are no inputs. The others must not notice. */
@OnCluster(REFERENCE)
class NeighbourTopicsTest extends ProcessorFixture {
    enum Kind {
        RECORD,
        BATCH,
        DATABASE
    }

    private MeterRegistry meters;
    private String prefix;
    private String a;
    private String b;
    private Topic<String, String> tenants;
    private Topics topics;

    @BeforeEach
    void createTwoTenants() {
        meters = new SimpleMeterRegistry();
        prefix = unique("tenant") + "-";
        a = probe().createTopic(prefix + "a", 1);
        b = probe().createTopic(prefix + "b", 1);
        tenants = Topic.matching(prefix + ".+", Serdes::String, Serdes::String);
        topics = new Topics(unique("group"), "unused", topic("out", 1), topic("dead", 1), 0);
    }

    @Test
    void aPausedTopicWaitsWhileTheOthersContinue() {
        send(b, "b1");
        ExactlyOnceProcessor processor = create(copying(Kind.RECORD, tenants).lanes(2));
        assertThatThrownBy(() -> processor.pause("orders"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("does not read the topic orders");
        processor.pause(b);
        processor.start();
        awaitHold(processor, WaitReason.PAUSED);
        processor.resume();

        send(a, "a1");
        awaitOutputs(processor, "a1");

        processor.resume(b);
        awaitOutputs(processor, "a1", "b1");
        eventually("the end of the hold").until(() -> held("paused") == 0);
    }

    /** A busy machine only lowers the share of the time in which a thread runs. */
    @Test
    @Tag("exhaustive")
    void theLaneRestsWhileItsConsumerHasFetchedRecordsOfAPausedTopic() {
        send(b, "b1", "b2", "b3");
        CompletableFuture<ExactlyOnceProcessor> self = new CompletableFuture<>();
        CompletableFuture<Void> firstPoll = new CompletableFuture<>();
        var paused = firstPoll.thenRun(() -> self.join().pause(b));
        ExactlyOnceProcessor processor = create(settings(topics, Protocol.CONSUMER)
                .consumerProperty("max.poll.records", 1)
                .consumerProperty("interceptor.classes", FirstPoll.class.getName())
                .consumerProperty(FirstPoll.FUTURE, firstPoll)
                .on(tenants, topics.copy()));
        self.complete(processor);
        processor.start();
        whileRunning(processor, paused::isDone);

        eventually("a second in which the lane uses less than 5 % of a core").until(() -> {
            Duration before = cpuTimeOfLanes();
            takeTime(Duration.ofSeconds(1));
            return cpuTimeOfLanes().minus(before).toMillis() < 50;
        });

        send(a, "a1");
        awaitOutputs(processor, "a1");
        processor.resume(b);
        awaitOutputs(processor, "a1", "b1", "b2", "b3");
    }

    /** Completes a future during the first poll that returns records. */
    public static final class FirstPoll extends PassiveInterceptor {
        static final String FUTURE = "first.poll.future";

        private CompletableFuture<?> future;

        @Override
        public void configure(Map<String, ?> properties) {
            future = (CompletableFuture<?>) properties.get(FUTURE);
        }

        @Override
        public ConsumerRecords<byte[], byte[]> onConsume(ConsumerRecords<byte[], byte[]> records) {
            future.complete(null);
            return records;
        }
    }

    private static Duration cpuTimeOfLanes() {
        return Duration.ofNanos(Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().startsWith("kafka-txn-lane"))
                .map(thread -> ManagementFactory.getThreadMXBean().getThreadCpuTime(thread.threadId()))
                .reduce(Long::sum)
                .orElseThrow());
    }

    @ParameterizedTest
    @EnumSource
    void aReplayIntoAnotherInputHoldsItUntilAnOperatorKeepsItAsALetter(Kind kind) throws InterruptedException {
        send(a, "bad");
        ExactlyOnceProcessor processor = create(copying(kind, tenants).replayTopic(unique("replay")));
        processor.createTopics();
        processor.start();
        send(b, "b1");
        awaitOutputs(processor, "b1");
        whileRunning(processor, () -> letters().size() == 1);

        var mistake = processor.deadLetters().replayTopic(b).build().replay(LetterFilter.all());
        assertThat(mistake.hints())
                .filteredOn(hint -> hint.kind() == LetterHint.Kind.UNCONFIRMED_TARGET)
                .singleElement()
                .satisfies(hint -> assertThat(hint.message()).contains(b + " is probably an input topic"));
        send(b, "b2", "b3");
        send(a, "a1");

        PartitionStatus.Wait wait = awaitHold(processor, WaitReason.MISPLACED_RECORD);
        assertThat(wait.failure()).contains("a replay", a);
        awaitOutputs(processor, "b1", "a1");
        TopicPartition partition = new TopicPartition(b, 0);
        assertThat(processor.deadLetter(partition, wait.offset() + 1)).isEqualTo(DeadLetterResult.NOT_BLOCKING);

        assertThat(processor.deadLetter(partition, wait.offset()))
                .isIn(DeadLetterResult.WRITTEN, DeadLetterResult.PENDING);

        awaitOutputs(processor, "b1", "a1", "b2", "b3");
        assertThat(letters()).containsExactly("bad", "bad");
        DeadLetters letters = processor.deadLetters().build();
        var replay = letters.replay(LetterFilter.all());
        assertThat(replay.count()).isZero();
        assertThat(replay.problems().toString()).contains("the record in " + b + " was no input");
    }

    @ParameterizedTest
    @EnumSource(names = {"RECORD", "DATABASE"})
    void aPatternCanSkipTheFailedRecordsOfAnotherService(Kind kind) {
        failInAnotherService();
        // The letters are now in a topic that also has an input after them.
        send(prefix + "dead", "late");

        ExactlyOnceProcessor processor = start(copying(kind, tenants.skipMovedRecords()));

        awaitOutputs(processor, "a1", "late");
        for (String topic : List.of("retry", "dead", "dead-state")) {
            whileRunning(processor, () -> probe().lag(topics.group(), prefix + topic) == 0);
        }
        awaitOutputs(processor, "a1", "late");
        assertThat(letters()).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"RECORD", "DATABASE"})
    void aPatternWithoutARuleHoldsThemUntilItHasOne(Kind kind) {
        failInAnotherService();
        Topic<String, String> withRetries = Topic.matching(prefix + "(a|retry)", Serdes::String, Serdes::String);

        ExactlyOnceProcessor processor = start(copying(kind, withRetries));

        assertThat(awaitHold(processor, prefix + "retry", WaitReason.MISPLACED_RECORD)
                        .failure())
                .contains(a, "skipMovedRecords()", "withMovedRecords()");
        send(a, "a2");
        awaitOutputs(processor, "a1", "a2");
        processor.close();
        meters.clear();

        ExactlyOnceProcessor edited = start(copying(kind, withRetries.skipMovedRecords()));
        whileRunning(edited, () -> probe().lag(topics.group(), prefix + "retry") == 0);
        awaitOutputs(edited, "a1", "a2");
    }

    @Test
    void anArchiveReceivesThem() {
        failInAnotherService();
        Topic<String, String> all = Topic.matching(prefix + "(a|retry|dead)", Serdes::String, Serdes::String);

        ExactlyOnceProcessor processor = start(copying(Kind.RECORD, all.withMovedRecords()));

        whileRunning(processor, () -> probe().committedValues(topics.out()).equals(List.of("a1", "a1", "a1")));
    }

    @Test
    void aPatternWithoutTheOriginalTopicNeedsNoRule() {
        failInAnotherService();

        awaitOutputs(
                start(copying(Kind.RECORD, Topic.matching(prefix + "dead", Serdes::String, Serdes::String))), "a1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"kafka_dlt-original-topic", "kafka_original-topic"})
    void aPatternSkipsTheRecordsThatSpringKafkaHasMoved(String header) {
        var withoutGroup = new ProducerRecord<>(b, "key", "without a group");
        withoutGroup.headers().add(header, a.getBytes(UTF_8));
        var movedTwice = movedBySpring("moved twice", header, a, "shipping");
        movedTwice.headers().add(header, b.getBytes(UTF_8));
        var movedOn = movedBySpring("last moved by this group", header, a, "shipping");
        movedOn.headers()
                .add("kafka_dlt-original-consumer-group", topics.group().getBytes(UTF_8));
        append(topics, List.of(withoutGroup, movedTwice, movedOn, movedBySpring("copied back", header, b, "shipping")));

        awaitOutputs(
                start(copying(Kind.RECORD, tenants.skipMovedRecords())),
                "without a group",
                "last moved by this group",
                "copied back");
    }

    /** A group that has migrated from spring-kafka has passed the originals of its retries. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void movedRecordsWhoseOriginalsDoNotArrivePassWithOneWarning(boolean ofThisGroup) {
        String original = ofThisGroup ? a : "returns";
        append(
                topics,
                Stream.of("b1", "b2")
                        .map(value -> movedBySpring(
                                value, "kafka_original-topic", original, ofThisGroup ? topics.group() : "shipping"))
                        .toList());

        try (CapturedLog log = new CapturedLog()) {
            awaitOutputs(start(copying(Kind.RECORD, tenants.skipMovedRecords())), "b1", "b2");

            assertThat(log.lines("in spite of skipMovedRecords()"))
                    .singleElement()
                    .asString()
                    .contains(b + "-0", original);
        }
    }

    private ProducerRecord<String, String> movedBySpring(String value, String header, String from, String group) {
        var record = new ProducerRecord<>(b, "key", value);
        record.headers()
                .add(header, from.getBytes(UTF_8))
                .add("kafka_dlt-original-consumer-group", group.getBytes(UTF_8));
        return record;
    }

    private void failInAnotherService() {
        send(a, "a1");
        Topics other = new Topics(unique("shipping"), "unused", topics.out(), prefix + "dead", 0);
        Processor shipping = create(settings(other, Protocol.CLASSIC)
                .maxAttempts(1)
                .retryTopic(prefix + "retry", Duration.ZERO)
                .on(tenants, (record, outputs) -> {
                    throw new IllegalStateException("no address");
                }));
        shipping.createTopics();
        shipping.start();
        whileRunning(
                shipping, () -> probe().committedValues(other.deadLetters()).size() == 1);
        shipping.deadLetters().build().discard(LetterFilter.all());
        shipping.close();
    }

    @Test
    @Tag("exhaustive")
    void theRetriesOfADeletedTenantBecomeDeadLetters() {
        Topic<String, String> outOfB = strings(topic("out-b", 1));
        String retry = unique("retry");
        Set<String> tried = ConcurrentHashMap.newKeySet();
        ExactlyOnceProcessor processor = create(settings(topics, Protocol.CLASSIC)
                .maxAttempts(1)
                .giveUpAfter(Duration.ofSeconds(15))
                .retryTopic(retry, Duration.ZERO)
                .on(tenants, (record, outputs) -> {
                    if (tried.add(record.value())) {
                        throw new IllegalStateException("not yet");
                    }
                    outputs.send(record.topic().equals(b) ? outOfB : topics.output(), null, record.value());
                }));
        processor.createTopics();
        processor.pause(retry);
        processor.start();
        send(b, "b1", "b2", "b3");
        whileRunning(processor, () -> probe().committedValues(retry).size() == 3);
        send(a, "a1");
        whileRunning(processor, () -> probe().committedValues(retry).size() == 4);

        probe().deleteTopic(b);
        probe().deleteTopic(outOfB.name());
        processor.resume(retry);

        awaitOutputs(processor, "a1");
        assertThat(letters()).containsExactly("b1", "b2", "b3");
    }

    /** Rejects the value {@code bad}. */
    private ProcessorBuilder<ExactlyOnceProcessor> copying(Kind kind, Topic<String, String> input) {
        RecordTransform<String, String> transform = (record, outputs) -> {
            if (record.value().equals("bad")) {
                throw new RejectedRecordException("bad");
            }
            topics.copy().transform(record, outputs);
        };
        var builder = settings(topics, Protocol.CLASSIC).listener(TransactionMetrics.create(meters));
        return switch (kind) {
            case RECORD -> builder.on(input, transform);
            case BATCH ->
                builder.onBatch(input, (records, outputs) -> {
                    for (var record : records) {
                        transform.transform(record, outputs);
                    }
                });
            case DATABASE -> builder.on(input, inDatabase(transform));
        };
    }

    private static JdbcTransform<String, String> inDatabase(RecordTransform<String, String> transform) {
        try {
            return JdbcTransform.of(
                    Databases.create(), (connection, record, outputs) -> transform.transform(record, outputs));
        } catch (SQLException e) {
            throw new AssertionError(e);
        }
    }

    /** Waits until the status and the meter show the hold of the second tenant. */
    private PartitionStatus.Wait awaitHold(ExactlyOnceProcessor processor, WaitReason reason) {
        return awaitHold(processor, b, reason);
    }

    private PartitionStatus.Wait awaitHold(ExactlyOnceProcessor processor, String topic, WaitReason reason) {
        whileRunning(processor, () -> held(reason.name().toLowerCase(Locale.ROOT)) == 1);
        return eventually("the hold in the status")
                .until(
                        () -> processor.status().stream()
                                .filter(status -> status.partition().topic().equals(topic))
                                .flatMap(status -> Stream.ofNullable(status.waiting()))
                                .filter(wait -> wait.reason() == reason)
                                .findAny(),
                        Optional::isPresent)
                .orElseThrow();
    }

    private double held(String reason) {
        return meters.get("kafka.txn.held.partitions")
                .tag("reason", reason)
                .gauge()
                .value();
    }

    private List<String> letters() {
        return probe().committedValues(topics.deadLetters());
    }

    private void send(String topic, String... values) {
        append(
                topics,
                Stream.of(values)
                        .map(value -> new ProducerRecord<>(topic, 0, value, value))
                        .toList());
    }

    private void awaitOutputs(Processor processor, String... values) {
        whileRunning(processor, () -> probe().committedValues(topics.out()).containsAll(List.of(values)));
        assertThat(probe().committedValues(topics.out())).containsExactlyInAnyOrder(values);
    }
}
