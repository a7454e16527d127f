package io.github.kafkatxn.producer.internal.poll;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Named.named;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A poll has the values "a" and "b" in one partition, and "c" in a partition of another topic. */
class PolledRecordsTest {
    private static final TopicPartition FIRST = new TopicPartition("first", 0);
    private static final TopicPartition SECOND = new TopicPartition("second", 0);

    private final List<String> seen = new ArrayList<>();
    private final PolledRecords<String, String> records = polled(List.of("a", "b"), List.of("c"));

    interface Reader {
        void read(ConsumerRecords<String, String> all, Consumer<ConsumerRecord<String, String>> each);
    }

    static Stream<Named<Reader>> readersOfAllRecords() {
        return Stream.of(
                named("a loop", ConsumerRecords::forEach),
                named(
                        "a stream",
                        (all, each) ->
                                StreamSupport.stream(all.spliterator(), false).forEach(each)),
                named(
                        "by topic",
                        (all, each) -> List.of("first", "second")
                                .forEach(t -> all.records(t).forEach(each))),
                named(
                        "by partition",
                        (all, each) ->
                                all.partitions().forEach(p -> all.records(p).forEach(each))),
                named(
                        "copies",
                        (all, each) -> all.partitions()
                                .forEach(p -> List.copyOf(all.records(p)).forEach(each))),
                named(
                        "parallel streams",
                        (all, each) -> all.partitions()
                                .forEach(p ->
                                        all.records(p).parallelStream().toList().forEach(each))),
                named("by count", (all, each) -> {
                    var iterator = all.iterator();
                    Stream.generate(iterator::next).limit(all.count()).forEach(each);
                }),
                named("a look at the first record, and a loop", (all, each) -> {
                    assertThat(all.iterator().next().value()).isEqualTo("a");
                    all.forEach(each);
                }));
    }

    @ParameterizedTest
    @MethodSource("readersOfAllRecords")
    void eachWayThroughAllRecordsTakesThem(Reader reader) {
        reader.read(records, record -> seen.add(record.value()));

        assertThat(seen).containsExactly("a", "b", "c");
        assertThat(records.leftOut()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "b", "c"})
    void aBreakLeavesOutItsRecord(String value) {
        for (var record : records) {
            if (record.value().equals(value)) {
                break;
            }
        }

        assertThat(records.leftOut()).map(ConsumerRecord::value).contains(value);
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "b", "c"})
    void aBreakWithinAPartitionLeavesOutItsRecord(String value) {
        for (TopicPartition partition : records.partitions()) {
            for (var record : records.records(partition)) {
                if (record.value().equals(value)) {
                    break;
                }
            }
        }

        assertThat(records.leftOut()).map(ConsumerRecord::value).contains(value);
    }

    @Test
    void aForgottenTopicAndAPartOfAListAreLeftOut() {
        records.records(FIRST).subList(0, 1).forEach(record -> seen.add(record.value()));
        assertThat(records.leftOut()).map(ConsumerRecord::value).contains("b");

        records.records("first").forEach(record -> seen.add(record.value()));
        assertThat(records.leftOut()).map(ConsumerRecord::value).contains("c");
    }

    private static PolledRecords<String, String> polled(List<String> first, List<String> second) {
        Map<TopicPartition, List<ConsumerRecord<String, String>>> lists = new LinkedHashMap<>();
        lists.put(FIRST, list(FIRST, first));
        lists.put(SECOND, list(SECOND, second));
        return PolledRecords.of(new ConsumerRecords<>(lists, Map.of()));
    }

    private static List<ConsumerRecord<String, String>> list(TopicPartition partition, List<String> values) {
        return values.stream()
                .map(value -> new ConsumerRecord<>(partition.topic(), 0, values.indexOf(value), "key", value))
                .toList();
    }
}
