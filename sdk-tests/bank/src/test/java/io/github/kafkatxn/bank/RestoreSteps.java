package io.github.kafkatxn.bank;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.deadletter.LetterFilter;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.jdbc.core.JdbcTemplate;

/** The steps of "Restore the database" in restore.md. A test supplies only the knowledge of the operator. */
final class RestoreSteps {
    private final Site site;
    private final JdbcTemplate jdbc;
    private Predicate<TopicPartition> distrusted = partition -> false;
    private Map<TopicPartition, Long> startOffsets = Map.of();
    private boolean knowsStart = true;
    private long time;
    private Map<TopicPartition, Long> offsetsOfStep2 = Map.of();

    /** For a group that has used its transform since the earliest offsets, and whose positions are all trusted. */
    RestoreSteps(Site site, JdbcTemplate jdbc) {
        this.site = site;
        this.jdbc = jdbc;
    }

    /** The backup had applied all records of these partitions before the time. */
    RestoreSteps distrust(Predicate<TopicPartition> partitions, long time) {
        this.distrusted = partitions;
        this.time = time;
        return this;
    }

    RestoreSteps startOffsets(Map<TopicPartition, Long> offsets) {
        this.startOffsets = offsets;
        return this;
    }

    RestoreSteps withoutStartOffsets(long time) {
        this.knowsStart = false;
        this.time = time;
        return this;
    }

    /** Steps 2 to 6. Returns the partitions that need a second round, because Kafka lacks their stored outputs. */
    Set<TopicPartition> rewind() throws Exception {
        Set<TopicPartition> postponed = new HashSet<>();
        offsetsOfStep2 = site.partitionOffsets();
        for (var each : offsetsOfStep2.entrySet()) {
            TopicPartition partition = each.getKey();
            long position = highestOffset("kafka_txn_positions", partition).orElse(-1L);
            boolean trusted = position != -2 && !distrusted.test(partition);
            if (!trusted && highestOffset("kafka_txn_outputs", partition).orElse(-1L) > each.getValue()) {
                postponed.add(partition);
                continue;
            }
            long target = trusted && position >= 0 ? position : targetWithoutPosition(partition, trusted);
            if (target < each.getValue()) {
                site.setOffset(partition, target);
                if (target < position) {
                    clearPosition(partition);
                }
            }
        }
        return postponed;
    }

    private long targetWithoutPosition(TopicPartition partition, boolean trusted) throws Exception {
        long start = startOffsets.getOrDefault(partition, 0L);
        if (trusted && knowsStart) {
            return start;
        }
        boolean isInput = partition.topic().equals("transfers");
        return Math.max(start, site.find(partition, isInput ? OffsetSpec.forTimestamp(time) : OffsetSpec.earliest()));
    }

    private Optional<Long> highestOffset(String table, TopicPartition partition) throws Exception {
        return Optional.ofNullable(
                jdbc.queryForObject("SELECT MAX(next_offset) FROM " + table + where(partition), Long.class));
    }

    private void clearPosition(TopicPartition partition) throws Exception {
        jdbc.execute("DELETE FROM kafka_txn_outputs" + where(partition));
        jdbc.execute("UPDATE kafka_txn_positions SET next_offset = -2" + where(partition));
    }

    private String where(TopicPartition partition) throws Exception {
        return " WHERE group_id = 'bank' AND topic_id = '" + site.topicId(partition.topic()) + "' AND partition_id = "
                + partition.partition();
    }

    /**
     * Step 7. A receipt, an open dead letter, a further input or a waiting retry shows that the operator has discarded
     * only a copy of a message. Returns the inserted ids.
     */
    Set<String> insertDiscardedIds() throws Exception {
        List<Line> lines = discardedLines();
        Set<String> wanted = new HashSet<>(site.receipts());
        site.letters().build().visit(LetterFilter.all(), open -> {
            wanted.add(new String(open.record().key(), UTF_8));
            return true;
        });
        for (TopicRecord input : site.kafka.records("transfers")) {
            if (lines.stream().noneMatch(line -> line.isAtOrAfter(input))) {
                wanted.add(input.key());
            }
        }
        for (TopicRecord retry : site.kafka.records("retries")) {
            if (retry.offset() >= offsetsOfStep2.getOrDefault(new TopicPartition("retries", retry.partition()), 0L)) {
                wanted.add(retry.key());
            }
        }
        Set<String> inserted = new HashSet<>();
        for (Line line : lines) {
            if (!wanted.contains(line.id()) && insert(line)) {
                inserted.add(line.id());
            }
        }
        return inserted;
    }

    /** Step 7. Returns the discarded records that the transform must reject, because a copy has other content. */
    Predicate<ConsumerRecord<?, ?>> correctedRecords() throws Exception {
        List<TopicRecord> inputs = site.kafka.records("transfers");
        List<Line> corrected = discardedLines().stream()
                .filter(line -> inputs.stream()
                        .anyMatch(input ->
                                line.id().equals(input.key()) && !line.content().equals(input.value())))
                .toList();
        return record -> corrected.stream()
                .anyMatch(line -> line.topic().equals(record.topic())
                        && line.partition() == record.partition()
                        && line.offset() == record.offset());
    }

    private List<Line> discardedLines() throws Exception {
        return DiscardedLetters.list(site.servers, "bank", "transfers-dead", "transfers-dead-state").stream()
                .map(discarded -> Line.of(discarded.line()))
                .toList();
    }

    private boolean insert(Line line) {
        try {
            jdbc.update("INSERT INTO booked_ids (id, content) VALUES (?, ?)", line.id(), line.content());
            return true;
        } catch (DuplicateKeyException tableHasItAlready) {
            return false;
        }
    }

    /** The end of step 7, once the group has no lag. */
    void deleteIds(Set<String> inserted) {
        inserted.forEach(id -> jdbc.update("DELETE FROM booked_ids WHERE id = ?", id));
    }

    /** A line that {@link DiscardedLetters} prints. */
    private record Line(String id, String content, String topic, int partition, long offset) {
        static Line of(String text) {
            String[] columns = text.split("\t", -1);
            return new Line(
                    columns[1], columns[2], columns[3], Integer.parseInt(columns[4]), Long.parseLong(columns[5]));
        }

        boolean isAtOrAfter(TopicRecord input) {
            return id.equals(input.key())
                    && topic.equals("transfers")
                    && partition == input.partition()
                    && offset >= input.offset();
        }
    }
}
