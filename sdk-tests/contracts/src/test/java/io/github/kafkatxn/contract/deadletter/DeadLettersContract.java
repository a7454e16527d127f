package io.github.kafkatxn.contract.deadletter;

import static io.github.kafkatxn.contract.deadletter.LetterTopics.CAUSE;
import static io.github.kafkatxn.contract.deadletter.LetterTopics.HEADER;
import static io.github.kafkatxn.contract.support.Calls.OWN_THREAD;
import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static io.github.kafkatxn.deadletter.LetterFilter.all;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.assertj.core.api.Assertions.entry;

import io.github.kafkatxn.contract.support.KafkaFixture;
import io.github.kafkatxn.deadletter.DeadLetters;
import io.github.kafkatxn.deadletter.DeadLettersException;
import io.github.kafkatxn.deadletter.DeadLettersException.Kind;
import io.github.kafkatxn.deadletter.Letter;
import io.github.kafkatxn.deadletter.LetterFilter;
import io.github.kafkatxn.deadletter.LetterProblems.Problem;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.processor.Topic;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The promises of {@link DeadLetters}. {@link DeadLettersFaultsTest} adds crashes. */
abstract class DeadLettersContract extends KafkaFixture {

    @Test
    void aLetterOfAProcessorComesBackWithoutGrowingHeaders() {
        LetterTopics topics = topics(1);
        var in = Topic.of(topic("in", 2), Serdes::String, Serdes::String);
        var out = Topic.of(topic("out", 1), Serdes::String, Serdes::String);
        DeadLetters letters = topics.builder().inputTopics(List.of(in.name())).build();
        AtomicBoolean broken = new AtomicBoolean(true);
        topics.write(List.of(new ProducerRecord<>(in.name(), 1, "key", "order")));
        var builder = ExactlyOnceProcessor.builder(
                        target().clientConfig().get("bootstrap.servers").toString(), topics.group)
                .deadLetterTopic(topics.dead)
                .on(in, (record, outputs) -> {
                    if (broken.get()) {
                        throw new RejectedRecordException("no such account");
                    }
                    outputs.send(out, record.key(), record.value());
                });
        try (var processor = builder.build()) {
            processor.start();
            eventually("the letter")
                    .until(() -> probe().committedValues(topics.dead).size() == 1);
            Letter first = letters.list(all(), null, 10).letters().get(0);
            assertThat(letters.replayToInputTopics(all()).count()).isOne();
            eventually("its return")
                    .until(() -> probe().committedValues(topics.dead).size() == 2);
            Letter second = letters.list(all(), null, 10).letters().get(0);

            assertThat(first.exception()).isEqualTo(RejectedRecordException.class.getName());
            assertThat(first.message()).contains("no such account");
            assertThat(second.id()).isNotEqualTo(first.id());
            assertThat(second.inputPartition()).isOne();
            assertThat(second.record().headers()).hasSameSizeAs(first.record().headers());

            broken.set(false);
            assertThat(letters.replayToInputTopics(all()).count()).isOne();
            eventually("the output")
                    .until(() -> !probe().committedValues(out.name()).isEmpty());
        }
        assertThat(probe().committedValues(out.name())).containsExactly("order");
        assertThat(letters.count(all()).total()).isZero();
    }

    @Test
    void severalOperatorsReplayEachLetterOnceAndInTheOrderOfItsKey() {
        LetterTopics topics = topics(2);
        List<String> written = topics.fill(2_000);
        DeadLetters letters = topics.builder().build();
        letters.prepare();

        var operators = Stream.generate(() -> CompletableFuture.runAsync(
                        () -> {
                            try {
                                letters.replay(all());
                            } catch (DeadLettersException e) {
                                assertThat(e.kind()).as(e.getMessage()).isEqualTo(Kind.FENCED);
                            }
                        },
                        OWN_THREAD))
                .limit(3)
                .toList();
        operators.forEach(CompletableFuture::join);
        letters.replay(all());

        assertThat(topics.retried().stream().sorted()).containsExactlyElementsOf(written);
        assertThat(probe().committedRecords(topics.retry).stream()
                        .collect(Collectors.groupingBy(
                                ConsumerRecord::key, Collectors.mapping(ConsumerRecord::value, Collectors.toList()))))
                .allSatisfy((key, values) -> assertThat(values).isSorted());
    }

    @Test
    void aRetryHasTheOriginAndIsDueAtOnce() {
        LetterTopics topics = topics(2);
        var letter = topics.letter(null, null);
        letter.headers().add("kafkatxn.retry.due", "5".getBytes(UTF_8));
        topics.write(List.of(letter));
        long before = System.currentTimeMillis();

        topics.builder().build().replay(all());

        var retry = probe().committedRecords(topics.retry).get(0);
        long due = Long.parseLong(
                new String(retry.headers().lastHeader("kafkatxn.retry.due").value(), UTF_8));
        assertThat(retry.value()).isNull();
        assertThat(retry.partition()).isOne();
        assertThat(List.of(due, retry.timestamp())).allMatch(time -> time >= before);
        assertThat(Arrays.stream(retry.headers().toArray())
                        .map(header -> header.key() + "=" + new String(header.value(), UTF_8)))
                .containsExactly(
                        "trace=t1",
                        "kafkatxn.retry.topic=orders",
                        "kafkatxn.retry.partition=1",
                        "kafkatxn.retry.offset=7",
                        "kafkatxn.retry.timestamp=1000",
                        "kafkatxn.retry.group=" + topics.group,
                        "kafkatxn.retry.due=" + due);
    }

    @Test
    void aLetterOfAFormerGroupIsReplayedOnceUnderEitherName() {
        LetterTopics topics = topics(1);
        String former = unique("former");
        DeadLetters old = topics.builder(former).retryTopic(topics.retry).build();
        DeadLetters renamed = topics.builder().formerGroups(former::equals).build();
        topics.write(List.of(topics.letter("replayed before", "orders", former, "E")));
        old.replay(all());
        topics.write(List.of(
                topics.letter("old 1", "orders", former, "E"),
                topics.letter("key", "new"),
                topics.letter("foreign", "orders", "other", "E"),
                topics.letter("old 2", "orders", former, "E")));

        assertThat(LetterTopics.values(renamed, all())).containsExactly("old 1", "new", "old 2");
        assertThat(renamed.replay(all()).count()).isEqualTo(3);

        assertThat(renamed.replay(all()).count()).isZero();
        assertThat(old.replay(all()).count()).isZero();
        assertThat(topics.retried()).containsExactly("replayed before", "old 1", "new", "old 2");
        assertThat(probe().committedRecords(topics.retry).get(1).headers())
                .filteredOn(header -> header.key().endsWith(".group"))
                .extracting(header -> new String(header.value(), UTF_8))
                .containsExactly(topics.group);
    }

    @Test
    void aLetterThatTheFormerGroupReplaysDuringTheCallIsNotSentAgain() {
        LetterTopics topics = topics(1);
        String former = unique("former");
        DeadLetters old = topics.builder(former).retryTopic(topics.retry).build();
        topics.write(List.of(topics.letter("old", "orders", former, "E")));

        var handled = topics.builder()
                .formerGroups(former::equals)
                .build()
                .replay(all().matching(letter -> old.replay(all()).count() == 1));

        assertThat(handled.count()).isZero();
        assertThat(topics.retried()).containsExactly("old");
    }

    @Test
    void theLostStateOfAFormerGroupMustBeAccepted() {
        LetterTopics topics = topics(1);
        String former = unique("former");
        topics.write(List.of(topics.letter("old", "orders", former, "E")));
        topics.builder(former).stateTopic(unique("state")).build().discard(all());
        DeadLetters renamed = topics.builder().formerGroups(former::equals).build();

        assertThatThrownBy(() -> renamed.replay(all()))
                .hasMessageContaining(former)
                .hasMessageContaining("accept-lost-state");
        renamed.acceptLostState();

        assertThat(LetterTopics.values(renamed, all())).containsExactly("old");
    }

    @Test
    void filtersLeaveOtherLettersAndOtherGroupsAlone() {
        LetterTopics topics = topics(1);
        String other = topics.group + "-2";
        topics.write(List.of(
                topics.letter("a", "orders", topics.group, "Timeout"),
                topics.letter("b", "refunds", topics.group, "Parse"),
                topics.letter("other", "orders", other, "Timeout"),
                topics.letter("c", "refunds", topics.group, "Timeout"),
                topics.letter("d", "orders", topics.group, "Timeout")));
        DeadLetters letters = topics.builder().build();

        DeadLetters.Counts counts = letters.count(all());
        assertThat(counts.total()).isEqualTo(4);
        assertThat(counts.byException()).containsExactly(entry("Timeout", 3L), entry("Parse", 1L));
        assertThat(counts.problems().count()).isZero();
        assertThat(get(probe().admin().listTopics().names())).doesNotContain(topics.state);

        assertThat(letters.replay(all().inputTopic("refunds").exception("Timeout"))
                        .count())
                .isOne();
        assertThat(letters.discard(all().exception("Parse")).count()).isOne();
        assertThat(LetterTopics.values(letters, all())).containsExactly("a", "d");
        assertThat(letters.replay(all()).count()).isEqualTo(2);

        assertThat(topics.retried()).containsExactly("c", "a", "d");
        assertThat(LetterTopics.values(topics.builder(other).build(), all())).containsExactly("other");
    }

    @Test
    void pagesContinueAfterTheirLettersAreDiscarded() {
        LetterTopics topics = topics(3);
        List<String> written = topics.fill(21);
        DeadLetters letters = topics.builder().build();

        List<String> seen = new ArrayList<>();
        String from = null;
        do {
            DeadLetters.Page page = letters.list(all(), from, 7);
            assertThat(page.letters()).hasSize(7).allMatch(letter -> letter.attempts() == 3);
            page.letters().forEach(letter -> seen.add(LetterTopics.value(letter)));
            if (from == null) {
                letters.discard(LetterFilter.of(List.of(
                        page.letters().get(0).id(), page.letters().get(6).id())));
            }
            from = page.next();
        } while (from != null);

        assertThat(seen).containsExactlyInAnyOrderElementsOf(written);
        assertThat(letters.count(all()).byException()).containsExactly(entry(CAUSE, 19L));
    }

    @Test
    void foreignRecordsAreReportedAndStopNothing() {
        LetterTopics topics = topics(1);
        String in = topic("in", 1);
        String secret = topic("secret", 1);
        var absurd = topics.letter("absurd", in, topics.group, CAUSE);
        absurd.headers().add(HEADER + "partition", "-4".getBytes(UTF_8));
        DeadLetters letters = topics.builder().inputTopics(List.of(in, "gone")).build();
        letters.prepare();
        topics.write(List.of(
                new ProducerRecord<>(topics.state, "note", "hello"),
                new ProducerRecord<>(topics.dead, "no headers"),
                absurd,
                topics.letter("forged", secret, topics.group, CAUSE),
                topics.letter("homeless", "gone", topics.group, CAUSE),
                topics.letter("good", in, topics.group, CAUSE)));

        DeadLetters.Handled result = letters.replayToInputTopics(all());

        assertThat(probe().committedValues(in)).containsExactly("good");
        assertThat(probe().logEnd(secret)).isZero();
        assertThat(result.problems().first())
                .extracting(Problem::reason)
                .containsExactly(
                        "kafka-txn has not written this record; it is ignored",
                        "the header kafkatxn.dead-letter.topic is missing",
                        "the header kafkatxn.dead-letter.partition is out of range",
                        "the processor does not read the topic " + secret,
                        "the input topic gone does not exist");
        assertThat(letters.discard(all()).count()).as("only the valid letter").isOne();
        String foreign = result.problems().first().get(1).id();
        assertThat(letters.discard(LetterFilter.of(List.of(foreign))).count()).isOne();
        assertThat(letters.count(all()).problems().count()).isEqualTo(3);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLetterThatFitsOnlyCompressedIsReplayedAndATooLargeOneIsKept(boolean toInput) {
        LetterTopics topics = topics(1);
        String in = topic("in", 1);
        String target = toInput ? in : topics.retry;
        configure(target, "max.message.bytes", "20000");
        String compressible = "x".repeat(3 << 20);
        String tooLarge = Stream.generate(() -> unique("")).limit(2_000).collect(Collectors.joining());
        topics.write(Stream.of("a", compressible, "b", tooLarge, "c")
                .map(value -> topics.letter(value, in, topics.group, CAUSE))
                .toList());
        DeadLetters letters = topics.builder().inputTopics(List.of(in)).build();

        DeadLetters.Handled result = toInput ? letters.replayToInputTopics(all()) : letters.replay(all());

        assertThat(result.count()).isEqualTo(4);
        assertThat(result.problems().first()).singleElement().satisfies(problem -> {
            assertThat(problem.offset()).isEqualTo(3);
            assertThat(problem.reason()).contains(target, "RecordTooLargeException");
        });
        assertThat(probe().committedValues(target).stream().map(String::length)).containsExactly(1, 3 << 20, 1, 1);
        assertThat(LetterTopics.values(letters, all())).containsExactly(tooLarge);
    }

    @Test
    @SuppressWarnings("FutureReturnValueIgnored")
    void anOpenTransactionInTheStateTopicCannotHideEarlierReplays() {
        LetterTopics topics = topics(1);
        List<String> written = topics.fill(3);
        DeadLetters letters = topics.builder().build();
        letters.prepare();
        try (var stranger = topics.producer(Map.of("transactional.id", unique("stranger")))) {
            stranger.initTransactions();
            letters.replay(all().exception("none"));
            stranger.beginTransaction();
            stranger.send(new ProducerRecord<>(topics.state, "note", "open"));
            stranger.flush();
            // These are the records of a replay that had read the state before the other transaction began.
            topics.write(List.of(new ProducerRecord<>(
                    topics.state,
                    "v1/" + topics.deadId() + "/offsets-0-0/" + topics.group,
                    "replayed=Aw;discarded=;")));
            long end = probe().logEnd(topics.state);

            var second = CompletableFuture.supplyAsync(() -> letters.replay(all()), OWN_THREAD);
            eventually("the fencing").until(() -> probe().logEnd(topics.state) >= end + 2);
            DeadLetters impatient =
                    topics.builder().timeout(Duration.ofSeconds(1)).build();
            assertThat(failure(() -> impatient.count(all())).kind()).isEqualTo(Kind.UNAVAILABLE);
            stranger.abortTransaction();

            assertThat(second.join().count()).isOne();
        }
        assertThat(topics.retried()).containsExactly(written.get(2));
    }

    @Test
    void aRecreatedDeadLetterTopicHasNewLetters() {
        LetterTopics topics = topics(1);
        topics.write(List.of(topics.letter("key", "old")));
        DeadLetters letters = topics.builder().build();
        String oldId = letters.list(all(), null, 1).letters().get(0).id();
        letters.replay(all());

        probe().deleteTopic(topics.dead);
        assertThat(failure(() -> letters.count(all()))).hasMessageContaining(topics.dead + " does not exist");
        probe().createTopic(topics.dead, 1);
        topics.write(List.of(topics.letter("key", "new")));

        assertThat(failure(() -> letters.discard(LetterFilter.of(List.of(oldId)))))
                .hasMessageContaining("deleted and created again");
        letters.replay(all());
        assertThat(topics.retried()).containsExactly("old", "new");
    }

    @Test
    void aLostStateStopsAllCallsUntilAnOperatorAcceptsIt() {
        LetterTopics topics = topics(1);
        List<String> written = topics.fill(2);
        DeadLetters letters = topics.builder().build();
        letters.replay(all());
        probe().awaitNoOpenTransaction(topics.state);

        probe().deleteTopic(topics.state);
        assertThat(failure(() -> letters.replay(all())).kind()).isEqualTo(Kind.STATE_LOST);
        probe().createTopic(topics.state, 1);
        configure(topics.state, "cleanup.policy", "compact");
        assertThat(failure(() -> letters.replay(all())).kind()).isEqualTo(Kind.STATE_LOST);
        assertThat(failure(() -> letters.count(all())).kind()).isEqualTo(Kind.STATE_LOST);
        assertThat(topics.retried()).isEqualTo(written);

        letters.acceptLostState();
        assertThat(letters.discard(all()).count()).isEqualTo(2);
    }

    @Test
    void aDamagedEntryHoldsBackOnlyItsOwnLetters() {
        LetterTopics topics = topics(2);
        long now = System.currentTimeMillis();
        DeadLetters letters = topics.builder().build();
        topics.write(List.of(topics.letterAt(0, now, "a")));
        letters.replay(all());
        String key = probe().committedRecords(topics.state).get(1).key();
        topics.write(List.of(
                new ProducerRecord<>(topics.state, key, "garbage"),
                topics.letterAt(0, now, "b"),
                topics.letterAt(1, now, "c")));

        assertThat(letters.replay(all()).problems().first())
                .singleElement()
                .matches(problem -> problem.offset() == 1 && problem.reason().contains("damaged"));
        assertThat(topics.retried()).containsExactly("a", "c");

        letters.acceptLostState();
        assertThat(LetterTopics.values(letters, all())).containsExactly("b");
    }

    @Test
    void aStateTopicThatDeletesRecordsIsRefused() {
        LetterTopics topics = topics(1);
        topics.fill(1);
        probe().createTopic(topics.state, 1);
        configure(topics.state, "cleanup.policy", "compact,delete");

        DeadLettersException failure = failure(() -> topics.builder().build().replay(all()));

        assertThat(failure.kind()).isEqualTo(Kind.CONFIGURATION);
        assertThat(failure).hasMessageContaining(topics.state + " has cleanup.policy=compact,delete");
        assertThat(probe().logEnd(topics.retry)).isZero();
    }

    @Test
    void entriesEndWithTheirLetters() {
        LetterTopics topics = topics(1);
        topics.fill(4_200);
        DeadLetters letters = topics.builder().build();
        letters.discard(all());

        get(probe().admin()
                .deleteRecords(Map.of(new TopicPartition(topics.dead, 0), RecordsToDelete.beforeOffset(4_100)))
                .all());

        assertThat(letters.replay(all()).count()).isZero();
        assertThat(probe().committedRecords(topics.state))
                .filteredOn(record -> record.value() == null)
                .singleElement()
                .matches(record -> record.key().contains("/offsets-0-0/"));
    }

    @Test
    void theOffsetsOfAnEarlierProgramOutliveItsGroup() {
        LetterTopics topics = topics(2);
        long old = Instant.now().minus(Duration.ofDays(6).plusHours(1)).toEpochMilli();
        topics.write(List.of(
                topics.letterAt(0, old, "sent back"),
                topics.letterAt(0, old, "waiting"),
                topics.letterAt(1, old, "unclear"),
                topics.letterAt(1, System.currentTimeMillis(), "recent")));
        String earlier = unique("earlier");
        get(probe().admin()
                .alterConsumerGroupOffsets(
                        earlier, Map.of(new TopicPartition(topics.dead, 0), new OffsetAndMetadata(1)))
                .all());
        DeadLetters letters = topics.builder().replayedByGroup(earlier).build();

        letters.prepare();
        get(probe().admin().deleteConsumerGroups(List.of(earlier)).all());
        List<Problem> problems = letters.replay(all()).problems().first();

        assertThat(topics.retried()).containsExactly("waiting", "recent");
        assertThat(problems).singleElement().matches(problem -> problem.reason().contains("may have expired"));
        letters.replay(LetterFilter.of(List.of(problems.get(0).id())));
        assertThat(topics.retried()).containsExactly("waiting", "recent", "unclear");
    }

    /**
     * The sample has the records of a state topic as compaction leaves them: on each line a key, and its value in
     * quotes. Of the 4,100 dead letters of partition 0, the offsets 3, 4095 and 4098 remain, 5 and 4097 are discarded,
     * and the others are replayed. Partition 1 has 3 dead letters, and the group of an earlier program had committed
     * offset 2 there.
     */
    @Test
    void theStateInFormat1StaysReadable() throws IOException {
        LetterTopics topics = topics(2);
        long now = System.currentTimeMillis();
        topics.write(IntStream.range(0, 4_103)
                .mapToObj(i -> topics.letterAt(i / 4_100, now, i / 4_100 + ":" + i % 4_100))
                .toList());
        DeadLetters letters = topics.builder().build();
        letters.prepare();
        try (InputStream sample = getClass().getResourceAsStream("/samples/dead-letter-state-1/records.txt")) {
            topics.write(new String(sample.readAllBytes(), UTF_8)
                    .lines()
                    .map(line -> line.replace("ImuTpKXuRw6CVyv301R7Dw", topics.deadId())
                            .replace("payments", topics.group)
                            .split(" ?'", -1))
                    .map(parts -> new ProducerRecord<>(topics.state, parts[0], parts[1]))
                    .toList());
        }

        assertThat(letters.replay(all()).problems().first()).isEmpty();
        assertThat(topics.retried()).containsExactly("0:3", "0:4095", "0:4098", "1:2");
    }

    static DeadLettersException failure(Runnable call) {
        DeadLettersException failure = catchThrowableOfType(DeadLettersException.class, call::run);
        assertThat(failure).as("the failure of the call").isNotNull();
        return failure;
    }

    private LetterTopics topics(int partitions) {
        return new LetterTopics(target(), probe(), partitions);
    }

    private void configure(String topic, String name, String value) {
        probe().configure(ConfigResource.Type.TOPIC, topic, Map.of(name, value));
    }
}
