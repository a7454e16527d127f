package io.github.kafkatxn.processor.internal.rules;

import io.github.kafkatxn.processor.internal.core.Task;
import io.github.kafkatxn.processor.internal.core.Throttle;
import io.github.kafkatxn.processor.internal.core.Times;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Spaces the starts of transforms evenly, and counts those of the last second. After a short gap, such as the commit
 * between two polls of a share group, the lanes catch up as far as that count allows. Not thread-safe.
 */
public final class RateLimit implements Throttle {
    private static final long CATCH_UP = Duration.ofMillis(500).toNanos();

    /** Longer than a second, because the call of a transform comes a little after its start. */
    private static final long SECOND = Duration.ofMillis(1_030).toNanos();

    /** Starts within this time are counted together. */
    private static final long SLOT = Duration.ofMillis(5).toNanos();

    /** A batch is a small part of a second's records, so that other partitions and lanes have their turns. */
    private static final int BATCHES_PER_SECOND = 20;

    private double perSecond;

    /** When the records that have started so far are paid for. A fraction matters at high rates. */
    private double paidAt = -SECOND;

    private static final class Slot {
        final long first;
        long last;
        int records;

        Slot(long first) {
            this.first = first;
        }
    }

    /** The starts of the last second, and the number of their records. */
    private final ArrayDeque<Slot> recent = new ArrayDeque<>();

    private long recentRecords;

    private long heldUntil = Times.AT_ONCE;

    /** Creates a limit; {@link Double#POSITIVE_INFINITY} means none. */
    public RateLimit(double perSecond) {
        this.perSecond = perSecond;
    }

    /** Changes the limit. The records that have started last are paid for at the new rate. */
    public void set(double newPerSecond, long now) {
        double debt = isUnlimited() ? 0 : Math.max(0, paidAt - (double) now) * perSecond / newPerSecond;
        perSecond = newPerSecond;
        paidAt = (double) now + debt;
        // The count of a higher limit would close a lower one for a second, and the debt already covers the last task.
        recent.clear();
        recentRecords = 0;
    }

    @Override
    public boolean isFree(long now) {
        return isUnlimited() && heldUntil <= now;
    }

    private boolean isUnlimited() {
        return perSecond == Double.POSITIVE_INFINITY;
    }

    @Override
    public long opensAt() {
        if (isUnlimited()) {
            return heldUntil;
        }
        long opensAt = Math.max(heldUntil, (long) paidAt);
        long records = recentRecords;
        for (Iterator<Slot> oldest = recent.iterator(); (double) records >= perSecond; ) {
            Slot slot = oldest.next();
            records -= slot.records;
            opensAt = Math.max(opensAt, slot.last + SECOND);
        }
        return opensAt;
    }

    @Override
    public long heldUntil() {
        return heldUntil;
    }

    @Override
    public @Nullable Task start(long now, IntFunction<@Nullable Task> next) {
        Task task = opensAt() <= now ? next.apply((int) Math.max(1, perSecond / BATCHES_PER_SECOND)) : null;
        if (task != null && !isUnlimited()) {
            count(task.size(), now);
        }
        return task;
    }

    private void count(int records, long now) {
        while (!recent.isEmpty() && recent.getFirst().last + SECOND <= now) {
            recentRecords -= recent.removeFirst().records;
        }
        // After an idle time or a wait, there is nothing to catch up.
        long earliest = recent.isEmpty() || heldUntil > recent.getLast().last ? now : now - CATCH_UP;
        paidAt = Math.max(paidAt, (double) earliest) + records * (SECOND / perSecond);
        if (recent.isEmpty() || now - recent.getLast().first > SLOT) {
            recent.add(new Slot(now));
        }
        recent.getLast().last = now;
        recent.getLast().records += records;
        recentRecords += records;
    }

    @Override
    public void unused(Task task, int records) {
        if (recent.isEmpty() || task.startedAt < recent.getFirst().first) {
            return;
        }
        paidAt -= records * (SECOND / perSecond);
        // The task may be in an earlier slot. Taking its records from the oldest ones frees no second too early.
        int left = records;
        for (Iterator<Slot> oldest = recent.iterator(); left > 0 && oldest.hasNext(); ) {
            Slot slot = oldest.next();
            int taken = Math.min(left, slot.records);
            slot.records -= taken;
            recentRecords -= taken;
            left -= taken;
        }
    }

    @Override
    public void holdUntil(long time) {
        heldUntil = Math.max(heldUntil, time);
    }
}
