package io.github.kafkatxn.processor.internal.shell;

import io.github.kafkatxn.processor.internal.core.Result;
import io.github.kafkatxn.processor.internal.core.Run;
import io.github.kafkatxn.processor.internal.core.Task;
import io.github.kafkatxn.processor.internal.core.WorkerView;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Settles the race between a worker that continues its {@link Run} and a thread that ends it. Either the core learns of
 * the next task, or the worker does not start it. All methods except {@link #next} need the lock of the core.
 */
final class OpenRun {
    /** The task of the worker, or null once the run is closed. */
    private final AtomicReference<@Nullable Task> latest;

    private final Run run;
    private Task last;

    OpenRun(Run run) {
        this.run = run;
        this.last = run.first;
        this.latest = new AtomicReference<>(run.first);
    }

    /** {@return the task that the worker may start after this success; null if it must report to the core} */
    @Nullable
    Task next(Task task, Result result, long now) {
        Task next = run.next(task, result, now);
        return next != null && latest.compareAndSet(task, next) ? next : null;
    }

    /** The worker starts no further task. Needs no memory. */
    void close() {
        Task running = latest.getAndSet(null);
        if (running != null) {
            last = running;
        }
    }

    void reportTo(WorkerView core) {
        close();
        core.endRun(run, last);
    }
}
