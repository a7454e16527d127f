package io.github.kafkatxn.processor.internal.core;

/**
 * Limits how many transforms of a lane run at once. The limit begins when an external system asks the whole processor
 * to wait, for example with HTTP status 429. An overloaded system refuses all calls that are under way, so fewer
 * parallel calls waste less work. Each refusal halves the limit, and successes raise it again.
 */
final class Concurrency {
    /**
     * Each successful transform raises the limit of parallel transforms by this much. So ten successes allow one more.
     */
    private static final double GROWTH = 0.1;

    private final int workers;
    private double limit;
    private int running;
    private long halvedAt = Times.AT_ONCE;

    Concurrency(int workers) {
        this.workers = workers;
        this.limit = workers;
    }

    void started() {
        running++;
    }

    void ended() {
        running--;
    }

    void succeeded() {
        limit = Math.min(workers, limit + GROWTH);
    }

    /**
     * An external system has refused a call of this task's transform, and asks the processor to wait. Halves the limit
     * of parallel transforms, unless the task began before the last halving. An overloaded system refuses all parallel
     * calls together, and that must halve the limit only once.
     */
    void refused(Task task, long now) {
        if (task.startedAt > halvedAt) {
            limit = Math.max(1, Math.min(limit, running) / 2);
            halvedAt = now;
        }
    }

    /** {@return whether an idle worker must not start a transform} */
    boolean isExhausted() {
        return limit < workers && running >= limit;
    }

    boolean isIdle() {
        return running == 0;
    }
}
