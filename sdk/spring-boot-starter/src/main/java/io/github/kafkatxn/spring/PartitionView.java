package io.github.kafkatxn.spring;

import io.github.kafkatxn.processor.PartitionStatus;
import io.github.kafkatxn.processor.PartitionStatus.Wait;
import io.github.kafkatxn.processor.WaitReason;
import io.github.kafkatxn.processor.internal.status.StuckPartitions;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The JSON of a {@link PartitionStatus}, under a name such as {@code orders-0}. */
record PartitionView(long position, long lag, @Nullable Wait waiting) {
    static Map<String, PartitionView> all(List<PartitionStatus> partitions) {
        Map<String, PartitionView> views = new LinkedHashMap<>();
        partitions.forEach(each ->
                views.put(each.partition().toString(), new PartitionView(each.position(), each.lag(), each.waiting())));
        return views;
    }

    static List<String> pausedTopics(List<PartitionStatus> partitions) {
        return partitions.stream()
                .filter(each -> each.waiting() != null && each.waiting().reason() == WaitReason.PAUSED)
                .map(each -> each.partition().topic())
                .distinct()
                .toList();
    }

    /** {@return the waits that the application has not asked for} */
    static Map<String, Wait> stuck(List<PartitionStatus> partitions) {
        Map<String, Wait> stuck = new LinkedHashMap<>();
        for (PartitionStatus each : partitions) {
            Wait wait = each.waiting();
            if (wait != null && StuckPartitions.isStuck(wait)) {
                stuck.put(each.partition().toString(), wait);
            }
        }
        return stuck;
    }
}
