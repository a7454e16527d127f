package io.github.kafkatxn.loop;

import static io.github.kafkatxn.contract.support.Calls.OWN_THREAD;
import static io.github.kafkatxn.contract.support.TopicsFixture.strings;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.Fault;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.KafkaFixture;
import io.github.kafkatxn.contract.support.WithThreeNodes;
import io.github.kafkatxn.internal.commit.OffsetRenewal;
import io.github.kafkatxn.internal.commit.RenewalSchedules;
import io.github.kafkatxn.internal.time.Deadline;
import io.github.kafkatxn.processor.OutageException;
import io.github.kafkatxn.processor.Outputs;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.producer.ProducerSettings;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.RangeAssignor;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A real {@link RecordLoop} numbers the records of its partitions with a counter in a listener. It meets each kind of
 * bad record, outages, late requests, a quiet partition, and a member that comes and goes. {@code -Dloop.seed} repeats
 * the records and the events of a run, but not the timing of its threads.
 */
@WithThreeNodes
@Timeout(180)
class RecordLoopRandomTest {
    private static final int PARTITIONS = 4;
    private static final Duration POLL = Duration.ofMillis(20);

    /** The value of an input record. */
    private enum Kind {
        GOOD,
        OUTAGE_ONCE,
        THROWS_ONCE,
        UNREADABLE,
        REJECTED,
        UNSERIALIZABLE,
        TOO_LARGE_FOR_PRODUCER,
        REFUSED_BY_TOPIC;

        boolean hasOutput() {
            return compareTo(UNREADABLE) < 0;
        }
    }

    private final long seed = Long.getLong("loop.seed", System.nanoTime());
    private final Random random = new Random(seed);
    private final String group = KafkaFixture.unique("group");
    private final List<List<Kind>> inputs = Stream.<List<Kind>>generate(CopyOnWriteArrayList::new)
            .limit(PARTITIONS)
            .toList();
    private final Set<String> hasFailed = ConcurrentHashMap.newKeySet();
    private ReferenceCluster kafka;
    private KafkaProducer<String, String> feeder;
    private long heap;
    private Class<?> assignor;

    static Stream<Arguments> members() {
        return Stream.of(
                Arguments.of(1L << 30, RangeAssignor.class), Arguments.of(4_500L, CooperativeStickyAssignor.class));
    }

    /** With the small heap, the budget has room for two records. */
    @ParameterizedTest
    @MethodSource("members")
    void eachRecordHasItsNumberOrItsLetterOnce(long heap, Class<?> assignor, ReferenceCluster kafka) {
        System.out.println("-Dloop.seed=" + seed);
        this.kafka = kafka;
        this.heap = heap;
        this.assignor = assignor;
        kafka.createTopics("in:" + PARTITIONS, "quiet:1", "out:1", "refusing:1", "dead:1");
        kafka.faults().on(ApiKey.PRODUCE).topic("refusing").everyTime().answerWith(Errors.INVALID_RECORD);
        kafka.produce("quiet", "key", "once");
        RenewalSchedules.shorten(group, new OffsetRenewal.Schedule(Duration.ofMillis(500), Duration.ofMillis(500)));

        try (var producer = new KafkaProducer<>(
                        Map.<String, Object>of("bootstrap.servers", kafka.bootstrapServers()),
                        new StringSerializer(),
                        new StringSerializer());
                Member member = new Member("first")) {
            feeder = producer;
            feedEachKind();
            member.callUntil(this::isDone);
            List<Consumer<Member>> events =
                    Arrays.asList(this::lateRequest, this::commitInDoubt, this::visitor, this::busyBesideQuiet);
            Collections.shuffle(events, random);
            for (Consumer<Member> event : events) {
                event.accept(member);
                member.callUntil(this::isDone);
            }
        }

        List<String> letters = new ArrayList<>();
        for (int partition = 0; partition < PARTITIONS; partition++) {
            String prefix = partition + "@";
            List<String> outputs = new ArrayList<>();
            for (int offset = 0; offset < inputs.get(partition).size(); offset++) {
                if (inputs.get(partition).get(offset).hasOutput()) {
                    outputs.add(prefix + offset + "=" + (outputs.size() + 1));
                } else {
                    letters.add(prefix + offset);
                }
            }
            assertThat(kafka.records("out").stream().map(TopicRecord::value).filter(value -> value.startsWith(prefix)))
                    .as("seed %d", seed)
                    .containsExactlyElementsOf(outputs);
        }
        assertThat(kafka.records("dead"))
                .as("seed %d", seed)
                .extracting(TopicRecord::key)
                .containsExactlyInAnyOrderElementsOf(letters);
    }

    private void lateRequest(Member member) {
        ApiKey api = List.of(ApiKey.PRODUCE, ApiKey.TXN_OFFSET_COMMIT, ApiKey.END_TXN)
                .get(random.nextInt(3));
        kafka.faults().on(api).transactionalId(member.id).times(2).delay(Duration.ofMillis(random.nextInt(1, 100)));
        feedEachKind();
    }

    private void commitInDoubt(Member member) {
        Fault commit = kafka.faults()
                .on(ApiKey.END_TXN)
                .transactionalId(member.id)
                .where(EndTxnRequestData.class, EndTxnRequestData::committed)
                .onCall(random.nextInt(1, 6));
        FaultRule rule = random.nextBoolean()
                ? commit.answerWith(Errors.PRODUCER_FENCED)
                : commit.changeAnswer(
                        EndTxnResponseData.class, answer -> answer.setErrorCode(Errors.PRODUCER_FENCED.code()));
        feedEachKind();
        member.callUntil(() -> rule.hits() > 0);
    }

    /** A second member takes partitions while the first one sends their offsets, which then arrive late. */
    private void visitor(Member member) {
        var commits = kafka.requests()
                .on(ApiKey.TXN_OFFSET_COMMIT)
                .transactionalId(member.id)
                .list();
        int generation =
                ((TxnOffsetCommitRequestData) commits.get(commits.size() - 1).request()).generationIdOrMemberEpoch();
        AtomicBoolean stays = new AtomicBoolean(true);
        CompletableFuture<Void> arrival = new CompletableFuture<>();
        var visit = arrival.thenRunAsync(
                () -> {
                    try (Member second = new Member("second")) {
                        second.callUntil(() -> !stays.get());
                    }
                },
                OWN_THREAD);
        member.inTransform = () -> {
            if (arrival.complete(null)) {
                kafka.requests().on(ApiKey.JOIN_GROUP).clientId("second").await(2);
                offsetsOf(member, each -> each == generation).everyTime().answerWith(Errors.ILLEGAL_GENERATION);
                offsetsOf(member, each -> each > generation).once().delay(Duration.ofMillis(500));
            }
        };
        try {
            feed(Collections.nCopies(12, Kind.GOOD));
            member.callUntil(this::isDone);
            feedEachKind();
            member.callUntil(() -> random.nextInt(5) == 0);
        } finally {
            stays.set(false);
        }
        visit.join();
        member.callUntil(() -> member.committed.size() == PARTITIONS + 1);
    }

    private Fault offsetsOf(Member member, IntPredicate generations) {
        return kafka.faults()
                .on(ApiKey.TXN_OFFSET_COMMIT)
                .transactionalId(member.id)
                .where(
                        TxnOffsetCommitRequestData.class,
                        request -> generations.test(request.generationIdOrMemberEpoch()));
    }

    /**
     * A call without a timeout polls once. So a call with inputs has repeated the quiet offset while records waited.
     */
    private void busyBesideQuiet(Member member) {
        var renewals = kafka.requests().on(ApiKey.TXN_OFFSET_COMMIT).topic("quiet");
        Deadline end = Deadline.in(Duration.ofSeconds(30));
        long before;
        int committed;
        do {
            assertThat(end.hasPassed())
                    .as("a busy loop repeats no offset; seed %d", seed)
                    .isFalse();
            feed(List.of(Kind.GOOD));
            before = renewals.count();
            committed = member.loop.transact(Duration.ZERO).fold(Committed::inputs, error -> 0);
        } while (committed == 0 || renewals.count() == before);
    }

    private void feedEachKind() {
        List<Kind> kinds = new ArrayList<>(List.of(Kind.values()));
        kinds.addAll(Collections.nCopies(random.nextInt(30), Kind.GOOD));
        Collections.shuffle(kinds, random);
        feed(kinds);
    }

    private void feed(List<Kind> kinds) {
        for (Kind kind : kinds) {
            int partition = kinds.size() == 1 ? 0 : random.nextInt(PARTITIONS);
            String key = partition + "@" + inputs.get(partition).size();
            inputs.get(partition).add(kind);
            var _ = feeder.send(new ProducerRecord<>("in", partition, key, kind.name()));
        }
        feeder.flush();
    }

    private boolean isDone() {
        return kafka.state().offsets(group).values().stream()
                        .mapToLong(each -> each.offset())
                        .sum()
                == 1 + inputs.stream().mapToInt(List::size).sum();
    }

    private static Serde<String> choosySerde() {
        return Serdes.serdeFrom(
                (topic, value) -> unless(Kind.UNSERIALIZABLE, value).getBytes(StandardCharsets.UTF_8),
                (topic, bytes) -> unless(Kind.UNREADABLE, new String(bytes, StandardCharsets.UTF_8)));
    }

    private static String unless(Kind refused, String value) {
        if (value.equals(refused.name())) {
            throw new SerializationException(value);
        }
        return value;
    }

    private final class Member implements LoopListener, AutoCloseable {
        private final Topic<String, String> out = Topic.of("out", Serdes::String, RecordLoopRandomTest::choosySerde);
        private final Map<TopicPartition, Long> committed = new HashMap<>();
        private final Map<TopicPartition, Long> current = new HashMap<>();
        private final String id;
        private final RecordLoop loop;
        private Runnable inTransform = () -> {};

        Member(String id) {
            this.id = id;
            RecordLoopBuilder builder = RecordLoop.builder(ProducerSettings.builder()
                            .bootstrapServers(kafka.bootstrapServers())
                            .transactionalId(id)
                            .build())
                    .consumerProperties(Map.of(
                            "client.id",
                            id,
                            "fetch.max.wait.ms",
                            20,
                            "heartbeat.interval.ms",
                            50,
                            "partition.assignment.strategy",
                            assignor.getName()))
                    .on(Topic.of("in", Serdes::String, RecordLoopRandomTest::choosySerde), this::transform)
                    .on(strings("quiet"), (record, outputs) -> {})
                    .deadLetterTopic("dead")
                    .maxDeadLettersInARow(10)
                    .listener(this);
            builder.heap = () -> heap;
            loop = builder.consume(group);
        }

        /** Each failure comes after a change of the counter, and after an output. */
        private void transform(ConsumerRecord<String, String> record, Outputs outputs) {
            inTransform.run();
            long number = current.compute(new TopicPartition("in", record.partition()), (partition, last) -> last + 1);
            outputs.send(out, record.key(), record.key() + "=" + number);
            Kind kind = Kind.valueOf(record.value());
            switch (kind) {
                case REJECTED -> throw new RejectedRecordException("invalid");
                case UNSERIALIZABLE -> outputs.send(out, record.key(), kind.name());
                case TOO_LARGE_FOR_PRODUCER -> outputs.send(out, record.key(), "x".repeat(2 << 20));
                case REFUSED_BY_TOPIC -> outputs.send(strings("refusing"), record.key(), "");
                case OUTAGE_ONCE, THROWS_ONCE -> {
                    if (hasFailed.add(record.key())) {
                        throw kind == Kind.OUTAGE_ONCE ? new OutageException("503") : new ArithmeticException();
                    }
                }
                default -> {}
            }
        }

        void callUntil(BooleanSupplier done) {
            for (Deadline end = Deadline.in(Duration.ofMinutes(1)); !done.getAsBoolean(); ) {
                assertThat(end.hasPassed())
                        .as("the loop is stuck; seed %d: %s", seed, loop.status())
                        .isFalse();
                try {
                    var _ = loop.transact(POLL);
                } catch (ArithmeticException e) {
                    // The record comes again.
                }
            }
        }

        @Override
        public void onAssigned(TopicPartition partition, long offset) {
            committed.put(
                    partition,
                    inputs.get(partition.partition()).stream()
                            .limit(offset)
                            .filter(Kind::hasOutput)
                            .count());
            current.put(partition, committed.get(partition));
        }

        @Override
        public void onRevoked(TopicPartition partition) {
            committed.remove(partition);
            current.remove(partition);
        }

        @Override
        public void onCommitted(Map<TopicPartition, Long> offsets) {
            committed.putAll(current);
        }

        @Override
        public void onAborted() {
            current.putAll(committed);
        }

        @Override
        public void close() {
            loop.close();
        }
    }
}
