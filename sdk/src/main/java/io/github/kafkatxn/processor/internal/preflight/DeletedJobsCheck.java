package io.github.kafkatxn.processor.internal.preflight;

import io.github.kafkatxn.internal.time.Deadline;
import io.github.kafkatxn.internal.topic.DeletedOffsets;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.SharePartitionOffsetInfo;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;

/**
 * Checks whether retention has deleted jobs that a share group has not finished. The broker skips them in silence.
 *
 * <p>A group that was stopped with a backlog needs the warning. But a finished group also has a stored start offset
 * before the start of the log, because that offset lags behind. So the evidence is a lag above the length of the
 * partition. It vanishes with the first commit, so this check runs first at the start. It omits what it cannot ask.
 */
final class DeletedJobsCheck {
    private static final Duration LONGEST_WAIT = Duration.ofSeconds(5);
    private static final int PARTITIONS_IN_WARNING = 10;

    private DeletedJobsCheck() {}

    static void run(CheckRun run) {
        if (run.needs.share() == null) {
            return;
        }
        String group = run.needs.group().groupId();
        Deadline deadline = run.deadline().within(LONGEST_WAIT);
        Map<TopicPartition, Long> lags = new HashMap<>();
        run.admin
                .groups()
                .shareOffsets(group, deadline)
                .value()
                .orElse(Map.of())
                .forEach((partition, stored) -> stored.flatMap(SharePartitionOffsetInfo::lag)
                        .filter(lag -> lag > 0 && run.needs.group().inputs().contains(partition.topic()))
                        .ifPresent(lag -> lags.put(partition, lag)));
        var topics = run.admin.topics();
        var starts = topics.offsets(lags.keySet(), OffsetSpec.earliest(), IsolationLevel.READ_UNCOMMITTED, deadline);
        var ends = topics.offsets(lags.keySet(), OffsetSpec.latest(), IsolationLevel.READ_UNCOMMITTED, deadline);
        Map<TopicPartition, Long> deleted = new HashMap<>();
        lags.forEach((partition, lag) -> starts.of(partition)
                .value()
                .flatMap(start -> ends.of(partition).value().map(end -> DeletedOffsets.ofShareGroup(lag, start, end)))
                .filter(offsets -> offsets > 0)
                .ifPresent(offsets -> deleted.put(partition, offsets)));
        if (!deleted.isEmpty()) {
            run.findings.addWarning(
                    "Retention or an operator has deleted records that the share group " + group
                            + " has not finished: at least " + describe(deleted)
                            + ". These may have been input records, which the group skips, or only markers and aborted records. Compare the"
                            + " results with the source before you send a record again, and keep the retention longer than the longest stop of the group");
        }
    }

    private static String describe(Map<TopicPartition, Long> deleted) {
        List<TopicPartition> partitions = deleted.keySet().stream()
                .sorted(Comparator.comparing(TopicPartition::topic).thenComparingInt(TopicPartition::partition))
                .toList();
        int omitted = partitions.size() - PARTITIONS_IN_WARNING;
        return partitions.stream()
                        .limit(PARTITIONS_IN_WARNING)
                        .map(partition -> deleted.get(partition) + " offsets of " + partition)
                        .collect(Collectors.joining(", "))
                + (omitted > 0 ? ", and offsets of " + omitted + " further partitions" : "");
    }
}
