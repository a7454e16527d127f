package io.github.kafkatxn.standalone;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Deque;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;

/**
 * Reads a topic page by page, the newest records first. A position is a list with one offset for each partition, and
 * its page has the records before these offsets. So new records do not shift a page.
 */
final class RecordPages {
    static final int SIZE = 20;

    /** A search reads this many offsets at a time, so the node can answer its clients in between. */
    private static final int MAX_STEP = 2000;

    private static final int MAX_CHARACTERS = 20_000;

    private final ReferenceCluster cluster;

    RecordPages(ReferenceCluster cluster) {
        this.cluster = cluster;
    }

    /**
     * Reads one page.
     *
     * @param query {@code topic}, and optionally {@code partition}, the position {@code before}, and a part of the
     *     {@code key}; with {@code exact}, the whole key
     * @return the records, the {@code position} of this page, and that of the {@code older} page or an empty text
     * @throws IllegalArgumentException if the topic does not exist or a parameter is not valid
     */
    Map<String, Object> read(Map<String, String> query) {
        String topic = query.getOrDefault("topic", "");
        List<TopicPartition> partitions = cluster.state().partitions(topic);
        if (partitions.isEmpty()) {
            throw new IllegalArgumentException("The topic " + topic + " does not exist.");
        }
        long[] position = position(query.getOrDefault("before", ""), partitions);
        Predicate<TopicRecord> filter = filter(query.getOrDefault("key", ""), query.containsKey("exact"));
        // Timestamps decide only between partitions. Each partition keeps the order of its offsets.
        var newestFirst = new PriorityQueue<Deque<TopicRecord>>(Comparator.<Deque<TopicRecord>>comparingLong(
                        records -> records.getFirst().timestamp())
                .reversed());
        for (TopicPartition partition : selected(query.getOrDefault("partition", ""), partitions)) {
            if (isLed(partition)) {
                Deque<TopicRecord> found = before(partition, position[partition.partition()], filter);
                if (!found.isEmpty()) {
                    newestFirst.add(found);
                }
            }
        }
        long[] older = position.clone();
        List<Map<String, Object>> page = new ArrayList<>();
        while (page.size() < SIZE && !newestFirst.isEmpty()) {
            Deque<TopicRecord> records = newestFirst.remove();
            TopicRecord record = records.removeFirst();
            page.add(ClusterSnapshot.record(record, MAX_CHARACTERS));
            older[record.partition()] = record.offset();
            if (!records.isEmpty()) {
                newestFirst.add(records);
            }
        }
        return Map.of("records", page, "position", text(position), "older", newestFirst.isEmpty() ? "" : text(older));
    }

    /** {@return more than a page of matching records if there are so many, the highest offset first} */
    private Deque<TopicRecord> before(TopicPartition partition, long offset, Predicate<TopicRecord> filter) {
        Deque<TopicRecord> found = new ArrayDeque<>();
        long end = Math.min(offset, cluster.state().endOffset(partition));
        for (int step = 2 * SIZE; end > 0 && found.size() <= SIZE; step = Math.min(2 * step, MAX_STEP)) {
            List<TopicRecord> records =
                    cluster.state().records(partition, Math.max(0, end - step), end, RecordPages::textOrHex);
            for (int i = records.size() - 1; i >= 0 && found.size() <= SIZE; i--) {
                if (filter.test(records.get(i))) {
                    found.add(records.get(i));
                }
            }
            end -= step;
        }
        return found;
    }

    /** Bytes are binary if they are not UTF-8, or if they have a control character other than a tab or a line end. */
    private static String textOrHex(byte[] bytes) {
        String text = new String(bytes, StandardCharsets.UTF_8);
        boolean binary = !Arrays.equals(text.getBytes(StandardCharsets.UTF_8), bytes)
                || text.chars().anyMatch(each -> Character.isISOControl(each) && "\t\r\n".indexOf(each) < 0);
        return binary ? "0x" + HexFormat.of().formatHex(bytes) : text;
    }

    private static Predicate<TopicRecord> filter(String wanted, boolean exact) {
        return record -> {
            String key = record.key();
            return wanted.isEmpty() || (key != null && (exact ? key.equals(wanted) : key.contains(wanted)));
        };
    }

    private static List<TopicPartition> selected(String number, List<TopicPartition> partitions) {
        List<TopicPartition> selected = partitions.stream()
                .filter(partition -> number.isEmpty() || number.equals(Integer.toString(partition.partition())))
                .toList();
        if (selected.isEmpty()) {
            throw new IllegalArgumentException(
                    "The topic " + partitions.getFirst().topic() + " has no partition " + number + ".");
        }
        return selected;
    }

    private long[] position(String text, List<TopicPartition> partitions) {
        if (text.isEmpty()) {
            return partitions.stream()
                    .mapToLong(partition -> isLed(partition) ? cluster.state().endOffset(partition) : 0)
                    .toArray();
        }
        try {
            // A partition that a client has added since then has only newer records.
            return Arrays.copyOf(
                    Arrays.stream(text.split(",", -1))
                            .mapToLong(Long::parseLong)
                            .toArray(),
                    partitions.size());
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException("before=" + text + " is not a list of offsets.", e);
        }
    }

    private static String text(long[] position) {
        return Arrays.stream(position).mapToObj(Long::toString).collect(Collectors.joining(","));
    }

    private boolean isLed(TopicPartition partition) {
        return cluster.leader(partition) >= 0;
    }
}
