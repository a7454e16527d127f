package io.github.kafkatxn.internal.commit;

import io.github.kafkatxn.internal.commit.OffsetRenewal.Schedule;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Has the schedule of the {@link OffsetRenewal} for each group. Only tests change one. Thread-safe. */
public final class RenewalSchedules {
    private static final Map<String, Schedule> SHORTENED = new ConcurrentHashMap<>();

    private RenewalSchedules() {}

    public static Schedule of(String groupId) {
        return SHORTENED.getOrDefault(groupId, Schedule.DEFAULT);
    }

    /** Sets the schedule of the members that this JVM creates later for the group of a test. */
    public static void shorten(String groupId, Schedule schedule) {
        SHORTENED.put(groupId, schedule);
    }
}
