package io.github.kafkatxn.processor.internal.cluster;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.github.kafkatxn.internal.client.RecordSearch.Range;
import io.github.kafkatxn.internal.config.ShellWord;
import io.github.kafkatxn.processor.PartitionStatus;
import io.github.kafkatxn.processor.WaitReason;
import io.github.kafkatxn.processor.internal.preflight.ShareGroupConfig;
import io.github.kafkatxn.processor.internal.shell.Clock;
import io.github.kafkatxn.processor.internal.status.StatusSource;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Finds the partitions in which a share group has stopped at aborted records. Kafka's broker archives such records
 * without moving the start offset of the group, and delivers nothing once they fill its window. No client sees an
 * error.
 *
 * <p>A group behind a large aborted transaction needs the report. But the start offset also stands during a pause, a
 * slow job or an open transaction, which end by themselves. So only a search of the partition proves the stall.
 *
 * <p>All lanes of a processor share this object. Thread-safe.
 */
public final class ShareStalls {
    private static final long STANDING = Duration.ofMinutes(1).toNanos();

    /** See {@link AbortedRangeSearch#begin}. The future does not fail. */
    public interface Search {
        CompletableFuture<Map<TopicPartition, Range>> begin(Set<TopicPartition> partitions, int window);
    }

    /** A start offset that has not moved, although its partition has a lag. */
    private static final class Start {
        final long offset;
        final Instant since;
        long searchAt;
        boolean isSearched;

        @Nullable
        Range aborted;

        Start(long offset, Clock clock) {
            this.offset = offset;
            this.since = Instant.ofEpochMilli(clock.epochMillis());
            this.searchAt = clock.nanos() + STANDING;
        }
    }

    private final StatusSource lanes;
    private final Search search;
    private final Clock clock;
    private final Consumer<String> log;

    @GuardedBy("this")
    private final Map<TopicPartition, Start> starts = new HashMap<>();

    @GuardedBy("this")
    private @Nullable CompletableFuture<Map<TopicPartition, Range>> running;

    private volatile List<PartitionStatus> stalled = List.of();

    /** @param lanes the state of the processor, and the jobs that its lanes have */
    public ShareStalls(StatusSource lanes, Search search, Clock clock, Consumer<String> log) {
        this.lanes = lanes;
        this.search = search;
        this.clock = clock;
        this.log = log;
    }

    /** {@return the stalled partitions, as of the last report} */
    public List<PartitionStatus> status() {
        return isRunning() ? stalled : List.of();
    }

    private boolean isRunning() {
        return lanes.state().get() == StatusSource.State.RUNNING;
    }

    /**
     * A broker has reported the start offsets of the group. Does not wait.
     *
     * @param behind those of the partitions that may have a lag; -1 if the group has not stored one
     * @param window {@code share.partition.max.record.locks} of the group
     */
    public void reported(Map<TopicPartition, Long> behind, int window) {
        Map<TopicPartition, Long> unexplained = new HashMap<>(isRunning() ? behind : Map.of());
        lanes.partitions().get().forEach(job -> unexplained.remove(job.partition()));
        update(unexplained, window).forEach(log);
    }

    /** {@return a warning for each new stall} */
    private synchronized List<String> update(Map<TopicPartition, Long> unexplained, int window) {
        starts.entrySet()
                .removeIf(known -> !Long.valueOf(known.getValue().offset).equals(unexplained.get(known.getKey())));
        unexplained.forEach((partition, offset) -> starts.computeIfAbsent(partition, _ -> new Start(offset, clock)));
        takeResults();
        searchIfDue(window);
        Set<TopicPartition> known = new HashSet<>();
        stalled.forEach(each -> known.add(each.partition()));
        List<PartitionStatus> now = new ArrayList<>();
        List<String> warnings = new ArrayList<>();
        starts.forEach((partition, start) -> {
            Range aborted = start.aborted;
            // A larger window ends the stall, but the stored start offset may stay.
            if (aborted != null && aborted.length() >= window) {
                String text = describe(partition, aborted, window);
                var wait =
                        new PartitionStatus.Wait(aborted.from(), WaitReason.ABORTED_RECORDS, start.since, text, null);
                now.add(new PartitionStatus(partition, aborted.from(), -1, wait));
                if (!known.contains(partition)) {
                    warnings.add(text);
                }
            }
        });
        stalled = List.copyOf(now);
        return warnings;
    }

    @GuardedBy("this")
    private void takeResults() {
        if (running == null || !running.isDone()) {
            return;
        }
        Map<TopicPartition, Range> found = running.join();
        running = null;
        starts.forEach((partition, start) -> {
            if (start.isSearched) {
                start.isSearched = false;
                start.aborted = found.get(partition);
            }
        });
    }

    /** A search without a result is repeated, because an open transaction can still be aborted. */
    @GuardedBy("this")
    private void searchIfDue(int window) {
        if (running != null) {
            return;
        }
        long now = clock.nanos();
        Set<TopicPartition> due = new HashSet<>();
        starts.forEach((partition, start) -> {
            if (start.aborted == null && now >= start.searchAt) {
                start.isSearched = true;
                start.searchAt = now + STANDING;
                due.add(partition);
            }
        });
        running = due.isEmpty() ? null : search.begin(due, window);
    }

    private static String describe(TopicPartition partition, Range aborted, int window) {
        return "The share group receives no further records of " + partition + ", because the offsets " + aborted.from()
                + " to " + (aborted.to() - 1) + " have only aborted records, and these fill the window of the broker ("
                + ShareGroupConfig.WINDOW + "=" + window + "). First raise that property of the group with"
                + " kafka-configs.sh, as far as the brokers allow (4000 by default). It must exceed the records that one"
                + " transaction has aborted in this partition. If the group is still stalled, read the status of each"
                + " instance. Continue only if none has an unfinished record of this partition."
                + " Then stop all instances, and run kafka-share-groups.sh with --topic "
                + ShellWord.of(partition.topic() + ":" + partition.partition()) + " --reset-offsets --to-offset "
                + aborted.to()
                + " --execute. That move loses each unfinished record before this offset"
                + " (see the guide troubleshooting.md)";
    }
}
