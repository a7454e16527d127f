package io.github.kafkatxn.check;

import io.github.kafkatxn.cluster.ClusterState;
import io.github.kafkatxn.cluster.ReferenceCluster;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The topics and inputs of each run. The inputs arrive in three stages: a backlog before the start, a single record,
 * and the rest. Each stage also shows the damage of an earlier one.
 */
record Workload(
        String group,
        List<Input> inputs,
        List<String> outputTopics,
        BiFunction<String, byte[], String> describeValue,
        Duration lateBy) {
    static final int STAGES = 3;

    @SuppressWarnings("ArrayRecordComponent") // Inputs are never compared.
    record Input(String topic, byte @Nullable [] key, byte @Nullable [] value, Map<String, byte[]> headers) {}

    /** Stages count from 1. */
    List<Input> stage(int stage) {
        int[] ends = {0, inputs.size() / 2, inputs.size() / 2 + 1, inputs.size()};
        return inputs.subList(ends[stage - 1], ends[stage]);
    }

    void createTopics(ReferenceCluster kafka) {
        inputTopics().forEach(topic -> kafka.createTopics(topic + ":2")); // One partition for each instance.
        outputTopics.forEach(kafka::createTopics);
    }

    /**
     * {@return the number of inputs after the committed offsets} The application may also read topics that it writes.
     */
    long lag(ClusterState state) {
        var offsets = state.offsets(group);
        return readTopics(state)
                .flatMap(topic -> state.partitions(topic).stream())
                .mapToLong(partition -> {
                    ClusterState.Offset committed = offsets.get(partition);
                    return state.countRecords(partition, committed == null ? 0 : committed.offset());
                })
                .sum();
    }

    /** An open transaction would hide the outputs behind it. */
    boolean hasOpenOutputs(ClusterState state) {
        return outputTopics.stream()
                .flatMap(topic -> state.partitions(topic).stream())
                .anyMatch(partition -> state.lastStableOffset(partition) < state.endOffset(partition));
    }

    /** {@return the committed outputs, sorted} */
    List<String> outputs(ReferenceCluster kafka) {
        return outputTopics.stream()
                .flatMap(topic -> kafka.records(topic, (_, key) -> describe(key), describeValue).stream()
                        .map(output -> line(topic, output.key(), output.value())))
                .sorted()
                .toList();
    }

    /** {@return the text that {@link #outputs} has for such a record} */
    String expectedOutput(String topic, byte @Nullable [] key, byte @Nullable [] value) {
        return line(
                topic, key == null ? null : describe(key), value == null ? null : describeValue.apply(topic, value));
    }

    private static String line(String topic, @Nullable String key, @Nullable String value) {
        return key + " = " + value + " in " + topic;
    }

    /** {@return quoted text, or hexadecimal digits} Different bytes never look equal. */
    static String describe(byte[] bytes) {
        String text = new String(bytes, StandardCharsets.UTF_8);
        boolean readable = Arrays.equals(bytes, text.getBytes(StandardCharsets.UTF_8))
                && text.chars().noneMatch(Character::isISOControl);
        return readable ? "\"" + text + "\"" : "0x" + HexFormat.of().formatHex(bytes);
    }

    /** Nobody would compare the records of such a topic. Kafka and Kafka Streams also write topics of their own. */
    void requireNoOtherOutputs(ClusterState state) throws UndecidedException {
        List<String> known =
                Stream.concat(readTopics(state), outputTopics.stream()).toList();
        List<String> others = state.topics().stream()
                .filter(topic -> !known.contains(topic) && !topic.startsWith("__") && !topic.endsWith("-changelog"))
                .filter(topic -> state.partitions(topic).stream().anyMatch(partition -> state.endOffset(partition) > 0))
                .toList();
        if (!others.isEmpty()) {
            throw new UndecidedException("The application also writes " + others + ". Name all output topics.");
        }
    }

    private Stream<String> readTopics(ClusterState state) {
        return Stream.concat(inputTopics(), state.subscribedTopics(group).stream())
                .distinct()
                .filter(state.topics()::contains);
    }

    private Stream<String> inputTopics() {
        return inputs.stream().map(Input::topic).distinct();
    }
}
