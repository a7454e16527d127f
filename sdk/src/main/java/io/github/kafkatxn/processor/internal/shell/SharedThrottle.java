package io.github.kafkatxn.processor.internal.shell;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.github.kafkatxn.processor.internal.core.Task;
import io.github.kafkatxn.processor.internal.core.Throttle;
import io.github.kafkatxn.processor.internal.core.Times;
import io.github.kafkatxn.processor.internal.rules.RateLimit;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Shares the {@link RateLimit} between the lanes. A lane calls it under the lock of its core, so this class takes no
 * other lock. Without a limit and a wait, it does not take its own either.
 */
public final class SharedThrottle implements Throttle {
    @GuardedBy("this")
    private final RateLimit limit;

    private volatile boolean free;

    public SharedThrottle(double perSecond) {
        this.limit = new RateLimit(perSecond);
        this.free = limit.isFree(0);
    }

    /** The lanes must then ask their cores again. */
    public synchronized void set(double perSecond, long now) {
        limit.set(perSecond, now);
        free = limit.isFree(now);
    }

    @Override
    public long opensAt() {
        if (free) {
            return Times.AT_ONCE;
        }
        synchronized (this) {
            return limit.opensAt();
        }
    }

    @Override
    public boolean isFree(long now) {
        return free;
    }

    @Override
    public synchronized long heldUntil() {
        return limit.heldUntil();
    }

    @Override
    public @Nullable Task start(long now, IntFunction<@Nullable Task> next) {
        if (free) {
            return next.apply(Integer.MAX_VALUE);
        }
        synchronized (this) {
            free = limit.isFree(now);
            return limit.start(now, next);
        }
    }

    @Override
    public void unused(Task task, int records) {
        if (!free) {
            synchronized (this) {
                limit.unused(task, records);
            }
        }
    }

    @Override
    public synchronized void holdUntil(long time) {
        limit.holdUntil(time);
        free = false;
    }
}
