package io.github.kafkatxn.cli;

import io.github.kafkatxn.internal.admin.Answer.Kind;
import io.github.kafkatxn.internal.admin.OpenTransaction;
import io.github.kafkatxn.internal.topic.DeletedOffsets;
import io.github.kafkatxn.internal.topic.GroupTopics;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** Reads from the brokers how far a group is in each of its partitions. Changes nothing, and joins no group. */
final class GroupStatus {
    private static final Duration POLL = Duration.ofMillis(20);

    /** The first record that the group has not committed. The timestamp is null if the record has none. */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    record FirstRecord(
            long offset, byte @Nullable [] key, @Nullable Instant timestamp) {}

    /**
     * @param committed null if the group has no offset
     * @param end null if the partition is unavailable, and so is the lag
     * @param lag the offsets from the first record to the end, so markers and aborted records alone are no lag
     * @param deleted the offsets that the brokers have deleted before the group has committed them
     * @param first null if there is none, and for a share group
     * @param blockedBy the open transaction that hides all further records from the group
     */
    record Partition(
            TopicPartition partition,
            @Nullable Long committed,
            @Nullable Long end,
            @Nullable Long lag,
            long deleted,
            @Nullable FirstRecord first,
            @Nullable OpenTransaction blockedBy) {}

    final GroupTopics group;
    final List<Partition> partitions = new ArrayList<>();

    /** The retry topics, each with its records. */
    final Map<String, WaitingRetries> retries;

    /** The partitions about which no leader has answered. */
    final Set<TopicPartition> unavailable = new HashSet<>();

    private final Brokers brokers;
    private final Terminal terminal;
    private final Map<TopicPartition, FirstRecord> firstRecords = new HashMap<>();
    private final Map<TopicPartition, Long> committed = new HashMap<>();

    /** A share group has acknowledged records after its stored start offset, so only the brokers know its lag. */
    private final Map<TopicPartition, Long> shareLags = new HashMap<>();

    GroupStatus(Brokers brokers, Terminal terminal, String groupId, Map<String, WaitingRetries> retries) {
        this.brokers = brokers;
        this.terminal = terminal;
        this.retries = retries;
        this.group = brokers.topicsOf(groupId);
        Set<String> topics = group.all();
        topics.addAll(retries.keySet());
        List<TopicPartition> all = partitionsOf(topics);
        if (group.share() && !retries.isEmpty()) {
            throw new Failure(
                    Exit.FAILED,
                    "The brokers do not say which records of the share group " + groupId + " wait. Omit --retry-topic");
        }
        // In this order, no offset can overtake the next one.
        fetchOffsets(groupId);
        Map<TopicPartition, Long> from = offsets(all, OffsetSpec.earliest(), IsolationLevel.READ_UNCOMMITTED);
        Map<TopicPartition, Long> stable = offsets(all, OffsetSpec.latest(), IsolationLevel.READ_COMMITTED);
        Map<TopicPartition, Long> ends = offsets(all, OffsetSpec.latest(), IsolationLevel.READ_UNCOMMITTED);
        from.keySet().removeAll(unavailable);
        Map<TopicPartition, Long> deleted = new HashMap<>();
        from.forEach((partition, start) -> deleted.put(partition, deleted(partition, start, at(ends, partition))));
        from.replaceAll((partition, start) -> Math.max(start, committed.getOrDefault(partition, 0L)));
        if (!group.share()) {
            read(from, stable, this::visit);
        }

        Map<TopicPartition, Long> lags = new HashMap<>();
        Map<TopicPartition, Long> blocked = new HashMap<>();
        for (TopicPartition partition : from.keySet()) {
            long end = at(ends, partition);
            long hidden = end - at(stable, partition);
            long lag = Math.max(0, lag(partition, at(from, partition), at(stable, partition), end));
            lags.put(partition, lag);
            if (hidden > 0 && lag <= hidden) {
                blocked.put(partition, at(stable, partition));
            }
        }
        Map<TopicPartition, OpenTransaction> transactions = new HashMap<>();
        brokers.admin
                .transactions()
                .beginningAt(blocked, brokers.deadline())
                .forEach((partition, answer) -> brokers.get("describe the producers of " + partition, answer)
                        .ifPresent(open -> transactions.put(partition, open)));
        all.forEach(partition -> partitions.add(new Partition(
                partition,
                committed.get(partition),
                ends.get(partition),
                lags.get(partition),
                deleted.getOrDefault(partition, 0L),
                firstRecords.get(partition),
                transactions.get(partition))));
    }

    private long deleted(TopicPartition partition, long logStart, long end) {
        return group.share()
                ? DeletedOffsets.ofShareGroup(shareLags.getOrDefault(partition, 0L), logStart, end)
                : Math.max(0, logStart - committed.getOrDefault(partition, logStart));
    }

    private long lag(TopicPartition partition, long from, long stable, long end) {
        if (group.share()) {
            return shareLags.getOrDefault(partition, end - from);
        }
        FirstRecord first = firstRecords.get(partition);
        return end - (first != null ? first.offset() : Math.max(from, stable));
    }

    private boolean visit(TopicPartition partition, ConsumerRecord<byte[], byte[]> record) {
        firstRecords.putIfAbsent(
                partition,
                new FirstRecord(
                        record.offset(),
                        record.key(),
                        record.timestamp() < 0 ? null : Instant.ofEpochMilli(record.timestamp())));
        WaitingRetries waiting = retries.get(record.topic());
        if (waiting != null) {
            waiting.add(record);
        }
        return waiting != null;
    }

    private List<TopicPartition> partitionsOf(Set<String> topics) {
        List<TopicPartition> all = new ArrayList<>();
        brokers.admin.topics().describe(topics, brokers.deadline()).forEach((topic, answer) -> {
            // A member keeps the partitions of a deleted topic until its next rebalance. A flag must name a topic that
            // exists.
            if (answer.kind() != Kind.MISSING || retries.containsKey(topic)) {
                brokers.get("describe the topic " + topic, answer)
                        .partitions()
                        .forEach(partition -> all.add(new TopicPartition(topic, partition.partition())));
            }
        });
        all.sort(Comparator.comparing(TopicPartition::topic).thenComparingInt(TopicPartition::partition));
        return all;
    }

    private void fetchOffsets(String id) {
        String step = "fetch the offsets of the group " + id;
        var groups = brokers.admin.groups();
        if (group.share()) {
            brokers.get(step, groups.shareOffsets(id, brokers.deadline()))
                    .forEach((partition, info) -> info.ifPresent(known -> {
                        committed.put(partition, known.startOffset());
                        known.lag().ifPresent(lag -> shareLags.put(partition, lag));
                    }));
        } else {
            brokers.get(step, groups.offsets(id, brokers.deadline()))
                    .forEach((partition, offset) -> committed.put(partition, offset.offset()));
        }
        Stream.of(committed, shareLags).forEach(numbers -> numbers.values().removeIf(number -> number < 0));
    }

    /** {@return the offsets, without the partitions that are or become {@link #unavailable}} */
    private Map<TopicPartition, Long> offsets(List<TopicPartition> all, OffsetSpec spec, IsolationLevel isolation) {
        List<TopicPartition> asked = all.stream()
                .filter(partition -> !unavailable.contains(partition))
                .toList();
        Map<TopicPartition, Long> offsets = new HashMap<>();
        brokers.admin
                .topics()
                .offsets(asked, spec, isolation, brokers.deadline())
                .forEach((partition, answer) -> {
                    if (answer.kind() == Kind.UNAVAILABLE) {
                        unavailable.add(partition);
                    } else {
                        offsets.put(partition, brokers.get("list the offsets of " + partition, answer));
                    }
                });
        return offsets;
    }

    /** Reads all partitions at once. The reader returns whether it wants the next record of that partition. */
    private void read(
            Map<TopicPartition, Long> from,
            Map<TopicPartition, Long> to,
            BiPredicate<TopicPartition, ConsumerRecord<byte[], byte[]>> reader) {
        Map<TopicPartition, Long> open = new HashMap<>(from);
        open.entrySet().removeIf(each -> each.getValue() >= at(to, each.getKey()));
        if (open.isEmpty()) {
            return;
        }
        KafkaConsumer<byte[], byte[]> consumer = brokers.consumer();
        try {
            consumer.assign(Set.copyOf(open.keySet()));
            open.forEach(consumer::seek);
            long count = 0;
            long lastAdvance = System.nanoTime();
            while (!open.isEmpty()) {
                var records = consumer.poll(POLL);
                for (ConsumerRecord<byte[], byte[]> record : records) {
                    var partition = new TopicPartition(record.topic(), record.partition());
                    if (open.containsKey(partition)
                            && record.offset() < at(to, partition)
                            && !reader.test(partition, record)) {
                        open.remove(partition);
                    }
                    terminal.progress("records read", ++count);
                }
                // A position also passes markers and aborted records, which a poll does not return.
                for (TopicPartition partition : records.isEmpty() ? Set.copyOf(open.keySet()) : records.partitions()) {
                    long position = consumer.position(partition);
                    if (!Objects.equals(open.replace(partition, position), position)) {
                        lastAdvance = System.nanoTime();
                    }
                    if (!open.containsKey(partition) || position >= at(to, partition)) {
                        open.remove(partition);
                        consumer.pause(Set.of(partition));
                    }
                }
                if (System.nanoTime() - lastAdvance > brokers.timeout.toNanos()) {
                    throw brokers.timedOut("read " + names(open.keySet()));
                }
            }
        } catch (KafkaException e) {
            throw Failure.ofClient("read " + names(open.keySet()), e);
        } finally {
            consumer.close(CloseOptions.timeout(Duration.ZERO));
        }
    }

    static String names(Collection<TopicPartition> partitions) {
        return Formats.shortened(
                partitions.stream().map(TopicPartition::toString).sorted().collect(Collectors.joining(", ")), 100);
    }

    private static long at(Map<TopicPartition, Long> offsets, TopicPartition partition) {
        return Objects.requireNonNull(offsets.get(partition));
    }
}
