package io.github.kafkatxn.processor.internal.status;

import io.github.kafkatxn.processor.PartitionStatus;
import io.github.kafkatxn.processor.PartitionStatus.Wait;
import io.github.kafkatxn.processor.WaitReason;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** A partition is stuck during a wait that the application has not asked for. */
public final class StuckPartitions {
    private static final Set<WaitReason> INTENDED =
            Set.of(WaitReason.PAUSED, WaitReason.NOT_DUE, WaitReason.RATE_LIMIT);

    private StuckPartitions() {}

    public static boolean isStuck(Wait wait) {
        return !INTENDED.contains(wait.reason());
    }

    /** {@return the longest time for which one of the partitions has been stuck, or 0} */
    public static double longestSeconds(long nowMillis, List<PartitionStatus> partitions) {
        return partitions.stream()
                .flatMap(partition -> Stream.ofNullable(partition.waiting()))
                .filter(StuckPartitions::isStuck)
                .mapToDouble(wait -> (nowMillis - wait.since().toEpochMilli()) / 1000.0)
                .reduce(0, Math::max);
    }
}
