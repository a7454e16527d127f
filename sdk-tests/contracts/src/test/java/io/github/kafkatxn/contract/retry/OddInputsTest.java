package io.github.kafkatxn.contract.retry;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.PassiveInterceptor;
import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.contract.support.ProcessorFixture;
import io.github.kafkatxn.contract.support.Seeds;
import io.github.kafkatxn.deadletter.LetterFilter;
import io.github.kafkatxn.processor.Processor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The processor can read each retry and dead letter that it has written, whatever the input looks like. */
@OnCluster(REFERENCE)
class OddInputsTest extends ProcessorFixture {
    private static final int RECORDS = 80;
    private static final String TIMESTAMP = "drawn-timestamp";

    /** Java's producer refuses a negative timestamp, which other clients can write. So a header carries it. */
    public static final class DrawnTimestamps extends PassiveInterceptor {
        @Override
        public ConsumerRecords<byte[], byte[]> onConsume(ConsumerRecords<byte[], byte[]> records) {
            Map<TopicPartition, List<ConsumerRecord<byte[], byte[]>>> changed = new HashMap<>();
            for (TopicPartition partition : records.partitions()) {
                changed.put(
                        partition,
                        records.records(partition).stream()
                                .map(DrawnTimestamps::withTimestamp)
                                .toList());
            }
            return new ConsumerRecords<>(changed, records.nextOffsets());
        }

        /** The name of the header includes the input topic, so retries and replays keep their own timestamps. */
        private static ConsumerRecord<byte[], byte[]> withTimestamp(ConsumerRecord<byte[], byte[]> record) {
            Header drawn = record.headers().lastHeader(TIMESTAMP + record.topic());
            return drawn == null
                    ? record
                    : new ConsumerRecord<>(
                            record.topic(),
                            record.partition(),
                            record.offset(),
                            Long.parseLong(new String(drawn.value(), UTF_8)),
                            record.timestampType(),
                            record.serializedKeySize(),
                            record.serializedValueSize(),
                            record.key(),
                            record.value(),
                            record.headers(),
                            record.leaderEpoch());
        }
    }

    /** A record as the transform receives it. */
    private record Seen(
            String topic,
            long timestamp,
            @Nullable String key,
            @Nullable String value,
            List<Header> headers) {}

    /**
     * An input.
     *
     * @param later without the headers that only the first attempt receives
     * @param failures each second one causes a dead letter, and the others a move to the retry topic
     */
    private record Input(Seen first, Seen later, int failures) {
        List<Seen> attempts() {
            return Stream.concat(Stream.of(first), Collections.nCopies(failures, later).stream())
                    .toList();
        }
    }

    static LongStream seeds() {
        return Seeds.upTo(2);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void eachAttemptReceivesTheInputThroughRetriesLettersAndReplays(long seed) {
        Topics topics = topics(1);
        SplittableRandom random = new SplittableRandom(seed);
        List<Input> inputs =
                Stream.generate(() -> draw(random, topics)).limit(RECORDS).toList();
        append(
                topics,
                inputs.stream()
                        .map(Input::first)
                        .map(input -> new ProducerRecord<>(topics.in(), 0, input.key(), input.value(), input.headers()))
                        .toList());
        Map<Integer, List<Seen>> attempts = new ConcurrentHashMap<>();
        ProcessorEvents events = new ProcessorEvents();
        Processor processor = start(withDefaults(topics)
                .consumerProperty("interceptor.classes", DrawnTimestamps.class.getName())
                .maxAttempts(1)
                .retryTopic(topic("retry", 1), Duration.ofMillis(1))
                .replayTopic(topic("replays", 1))
                .listener(events)
                .on(topics.input(), (record, outputs) -> {
                    int offset = (int) record.offset();
                    List<Seen> seen = attempts.computeIfAbsent(offset, first -> new CopyOnWriteArrayList<>());
                    seen.add(new Seen(
                            record.topic(),
                            record.timestamp(),
                            record.key(),
                            record.value(),
                            List.of(record.headers().toArray())));
                    if (seen.size() <= inputs.get(offset).failures()) {
                        throw new IllegalStateException("not yet");
                    }
                    outputs.send(topics.output(), null, Integer.toString(offset));
                }));

        for (int round = 1; round <= 2; round++) {
            int finished = RECORDS + lettersUpTo(inputs, round - 1);
            whileRunning(
                    processor, () -> events.processed() + events.deadLetters().size() >= finished);
            var replay = processor.deadLetters().build().replay(LetterFilter.all());
            assertThat(replay.problems().first()).as("seed %d", seed).isEmpty();
            assertThat(replay.count())
                    .as("seed %d", seed)
                    .isEqualTo(lettersUpTo(inputs, round) - lettersUpTo(inputs, round - 1));
        }

        whileRunning(processor, () -> probe().committedValues(topics.out()).size() >= RECORDS);
        assertThat(probe().committedValues(topics.out()))
                .as("seed %d", seed)
                .containsExactlyInAnyOrderElementsOf(
                        IntStream.range(0, RECORDS).mapToObj(Integer::toString).toList());
        for (int offset = 0; offset < RECORDS; offset++) {
            assertThat(attempts.get(offset))
                    .as("seed %d, offset %d", seed, offset)
                    .isEqualTo(inputs.get(offset).attempts());
        }
    }

    private static int lettersUpTo(List<Input> inputs, int round) {
        return inputs.stream()
                .mapToInt(input -> Math.min(round, input.failures() / 2))
                .sum();
    }

    private static Input draw(SplittableRandom random, Topics topics) {
        long timestamp = timestamp(random);
        List<Header> all = new ArrayList<>(List.of(header(TIMESTAMP + topics.in(), Long.toString(timestamp))));
        List<Header> kept = new ArrayList<>(all);
        for (int parts = random.nextInt(5); parts > 0; parts--) {
            // The input can be a letter of another group, or a letter of this group that an operator has copied back.
            int kind = random.nextInt(4);
            List<Header> part = switch (kind) {
                case 0 -> inheritedSet(random, topics.in(), topics.group());
                case 1 -> inheritedSet(random, "upstream", "another-group");
                default -> List.of(header(random.nextBoolean() ? "trace" : "", text(random)));
            };
            all.addAll(part);
            kept.addAll(kind == 0 ? List.of() : part);
        }
        String key = text(random);
        String value = text(random);
        return new Input(
                new Seen(topics.in(), timestamp, key, value, all),
                new Seen(topics.in(), timestamp, key, value, kept),
                random.nextInt(6));
    }

    private static List<Header> inheritedSet(SplittableRandom random, String topic, String group) {
        boolean isLetter = random.nextBoolean();
        String prefix = isLetter ? "kafkatxn.dead-letter." : "kafkatxn.retry.";
        return List.of(
                header(prefix + "topic", topic),
                header(prefix + "partition", "3"),
                header(prefix + "offset", "9"),
                header(prefix + "timestamp", Long.toString(timestamp(random))),
                header(prefix + "group", group),
                isLetter ? header(prefix + "attempts", "7") : header(prefix + "due", Long.toString(Long.MAX_VALUE)));
    }

    private static long timestamp(SplittableRandom random) {
        long[] values = {Long.MIN_VALUE, -86_400_000, -2, -1, 0, 1_700_000_000_000L, Long.MAX_VALUE, random.nextLong()};
        return values[random.nextInt(values.length)];
    }

    private static @Nullable String text(SplittableRandom random) {
        return random.nextInt(3) == 0 ? null : "é\n".repeat(random.nextInt(3));
    }

    private static Header header(String key, @Nullable String value) {
        return new RecordHeader(key, value == null ? null : value.getBytes(UTF_8));
    }
}
