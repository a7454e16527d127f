package io.github.kafkatxn.standalone;

import io.github.kafkatxn.cluster.ClusterState;
import io.github.kafkatxn.cluster.ClusterState.TransactionStep;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** Reads the nodes, topics, groups and transactions for {@link ClusterPage}, as maps and lists for JSON. */
final class ClusterSnapshot {
    private static final int RECORDS = 20;
    private static final int STEPS = 50;
    private static final int MAX_CHARACTERS = 2000;
    private static final int TIMELINE_STEPS = 400;

    private final ReferenceCluster cluster;
    private final Standstills standstills;

    ClusterSnapshot(ReferenceCluster cluster, Standstills standstills) {
        this.standstills = standstills;
        this.cluster = cluster;
    }

    /** {@return the response of {@code /overview}, which the page requests twice a second} */
    Map<String, Object> overview() {
        ClusterState state = cluster.state();
        List<TransactionStep> steps = state.transactionSteps(TIMELINE_STEPS);
        standstills.nextRound();
        return Map.of(
                "servers", cluster.bootstrapServers(),
                "nodes", nodes(),
                "topics",
                        state.topics().stream().sorted().map(this::topicSummary).toList(),
                "groups", state.groups().stream().map(this::groupSummary).toList(),
                "timeline", TransactionTimeline.of(steps, this::unmarked, System.currentTimeMillis()));
    }

    private Map<String, Object> topicSummary(String name) {
        ClusterState state = cluster.state();
        List<TopicPartition> partitions = state.partitions(name);
        List<TopicPartition> led = partitions.stream().filter(this::isLed).toList();
        long records = 0;
        int open = 0;
        for (TopicPartition partition : led) {
            long end = state.endOffset(partition);
            records += state.countRecords(partition, 0);
            open += state.lastStableOffset(partition) < end ? 1 : 0;
        }
        return Map.of(
                "name", name,
                "partitions", partitions.size(),
                "offline", partitions.size() - led.size(),
                "records", records,
                "open", open);
    }

    private Map<String, Object> groupSummary(ClusterState.Group group) {
        Map<String, Long> lag = new TreeMap<>();
        Map<String, Object> stuck = new TreeMap<>();
        positions(group).forEach((partition, offset) -> {
            // The page shows -1 as a stopped node.
            long waiting = isLed(partition) ? cluster.state().countRecords(partition, offset) : -1;
            lag.put(partition.toString(), waiting);
            if (waiting > 0) {
                standstills
                        .observe(group.id(), partition, offset)
                        .ifPresent(time ->
                                stuck.put(partition.toString(), Map.of("offset", offset, "seconds", time.toSeconds())));
            }
        });
        return Map.of(
                "id", group.id(),
                "type", group.type(),
                "state", group.state(),
                "members", group.members(),
                "acquired", group.type().equals("share") ? acquired(group.id()) : Map.of(),
                "lag", lag,
                "stuck", stuck);
    }

    /** {@return the committed offsets} A group that cannot process the first record of a partition has none there. */
    private Map<TopicPartition, Long> positions(ClusterState.Group group) {
        ClusterState state = cluster.state();
        Map<TopicPartition, Long> positions = new HashMap<>();
        if (!group.type().equals("share") && group.state().equals("Stable")) {
            state.subscribedTopics(group.id())
                    .forEach(topic -> state.partitions(topic).forEach(partition -> positions.put(partition, 0L)));
        }
        state.visibleOffsets(group.id()).forEach((partition, offset) -> positions.put(partition, offset.offset()));
        return positions;
    }

    /** {@return the response of {@code /state}, which scripts can read} */
    Map<String, Object> read() {
        ClusterState state = cluster.state();
        return Map.of(
                "nodes", nodes(),
                "topics", state.topics().stream().map(this::topic).toList(),
                "groups", state.groups().stream().map(this::group).toList(),
                "transactions", transactions(state.transactionSteps(STEPS)));
    }

    private List<Map<String, Object>> nodes() {
        return IntStream.range(0, cluster.nodes())
                .mapToObj(id -> Map.<String, Object>of(
                        "id", id, "running", cluster.runningNodes().contains(id)))
                .toList();
    }

    private Map<String, Object> topic(String name) {
        List<TopicRecord> records = new ArrayList<>();
        List<TopicPartition> partitions = cluster.state().partitions(name);
        for (TopicPartition partition : partitions) {
            if (isLed(partition)) {
                records.addAll(cluster.state().latestRecords(partition, RECORDS));
            }
        }
        records.sort(Comparator.comparingLong(TopicRecord::timestamp)
                .thenComparingLong(TopicRecord::offset)
                .reversed());
        return Map.of(
                "name",
                name,
                "partitions",
                partitions.size(),
                "offline",
                partitions.stream().filter(partition -> !isLed(partition)).count(),
                "records",
                records.stream()
                        .limit(RECORDS)
                        .map(record -> record(record, MAX_CHARACTERS))
                        .toList());
    }

    /** {@return the fields of a record} The JSON leaves out a null key or value. */
    static Map<String, Object> record(TopicRecord record, int maxCharacters) {
        Map<String, Object> map = new HashMap<>(); // key and value may be null
        map.put("partition", record.partition());
        map.put("offset", record.offset());
        map.put("timestamp", record.timestamp());
        map.put("key", shortened(record.key(), maxCharacters));
        map.put("value", shortened(record.value(), maxCharacters));
        map.put("headers", record.headers());
        map.put("status", record.status().name().toLowerCase(Locale.ROOT));
        return map;
    }

    private static @Nullable String shortened(@Nullable String text, int maxCharacters) {
        return text == null || text.length() <= maxCharacters
                ? text
                : text.substring(0, maxCharacters) + "... (" + text.length() + " characters)";
    }

    private Map<String, Object> group(ClusterState.Group group) {
        return Map.of(
                "id", group.id(),
                "type", group.type(),
                "state", group.state(),
                "members", group.members(),
                "partitions", group.type().equals("share") ? acquired(group.id()) : lag(group.id()));
    }

    /** {@return the number of offsets before the end of each partition} */
    private Map<String, Object> lag(String group) {
        Map<String, Object> lag = new TreeMap<>();
        cluster.state().visibleOffsets(group).forEach((partition, offset) -> {
            if (isLed(partition)) {
                long behind = cluster.state().lastStableOffset(partition) - offset.offset();
                lag.put(partition.toString(), "lag " + Math.max(0, behind));
            }
        });
        return lag;
    }

    /** {@return the states of the in-flight records of each partition} */
    private Map<String, Object> acquired(String group) {
        Map<String, Object> states = new LinkedHashMap<>();
        for (String topic : cluster.state().topics()) {
            for (TopicPartition partition : cluster.state().partitions(topic)) {
                if (isLed(partition)) {
                    Map<String, Integer> counts = new LinkedHashMap<>();
                    cluster.shareRecords(group, partition)
                            .forEach(record -> counts.merge(record.state().name(), 1, Integer::sum));
                    if (!counts.isEmpty()) {
                        states.put(
                                partition.toString(),
                                counts.entrySet().stream()
                                        .map(count -> count.getValue() + " "
                                                + count.getKey().toLowerCase(Locale.ROOT))
                                        .collect(Collectors.joining(", ")));
                    }
                }
            }
        }
        return states;
    }

    private List<Map<String, Object>> transactions(List<TransactionStep> steps) {
        Map<String, List<Map<String, Object>>> byId = new TreeMap<>();
        for (TransactionStep step : steps) {
            byId.computeIfAbsent(step.transactionalId(), _ -> new ArrayList<>())
                    .add(Map.of(
                            "state",
                            step.state(),
                            "timestamp",
                            step.timestamp(),
                            "partitions",
                            step.partitions().stream()
                                    .map(TopicPartition::toString)
                                    .sorted()
                                    .toList()));
        }
        return byId.entrySet().stream()
                .map(entry -> Map.<String, Object>of(
                        "id", entry.getKey(), "steps", entry.getValue(), "unmarked", unmarked(entry.getKey())))
                .toList();
    }

    /** {@return the number of partitions that still wait for the marker of a commit or abort} */
    private int unmarked(String transactionalId) {
        return cluster.state()
                .transaction(transactionalId)
                .filter(now ->
                        now.state() == TransactionState.PREPARE_COMMIT || now.state() == TransactionState.PREPARE_ABORT)
                .map(now -> now.partitions().size())
                .orElse(0);
    }

    private boolean isLed(TopicPartition partition) {
        return cluster.leader(partition) >= 0;
    }
}
