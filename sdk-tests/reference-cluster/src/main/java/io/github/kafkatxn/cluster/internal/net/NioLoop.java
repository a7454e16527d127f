package io.github.kafkatxn.cluster.internal.net;

import io.github.kafkatxn.cluster.internal.node.ClusterClock;
import io.github.kafkatxn.cluster.internal.node.EventLoop;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** An {@link EventLoop} with a selector for the sockets of the node. {@link #close()} ends its thread. */
final class NioLoop implements EventLoop, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(NioLoop.class);
    private static final long LIMIT_MS = 10_000;

    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final Timers clusterTimers;
    private final Timers realTimers = new Timers(() -> TimeUnit.NANOSECONDS.toMillis(System.nanoTime()));
    private final ClusterClock clock;
    private final Selector selector;
    private final Thread thread;
    private volatile boolean closing;
    /** Zero unless the thread is paused. */
    private volatile CountDownLatch pause = new CountDownLatch(0);

    /** Handles the events of a channel. It is the attachment of the channel's selection key. */
    @FunctionalInterface
    interface ReadyListener {
        /** Called on the thread of the loop when the channel can accept, connect, read or write. */
        void onReady(SelectionKey key);
    }

    NioLoop(String name, ClusterClock clock) {
        this.clock = clock;
        this.clusterTimers = new Timers(clock::millis);
        try {
            this.selector = Selector.open();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        this.thread = Thread.ofPlatform().name(name).daemon().unstarted(this::run);
        clock.onAdvance(this::runDueTimers);
    }

    void start() {
        thread.start();
    }

    /** Closes the selector of a loop that was never started. */
    void discard() {
        closing = true;
        closeSelector();
    }

    Selector selector() {
        return selector;
    }

    @Override
    public long millis() {
        return clock.millis();
    }

    @Override
    public void execute(Runnable task) {
        tasks.add(task);
        if (!isCurrent()) {
            selector.wakeup();
        }
    }

    @Override
    public Timer after(long millis, Runnable task) {
        return clusterTimers.add(millis, task);
    }

    @Override
    public Timer afterRealTime(long millis, Runnable task) {
        return realTimers.add(millis, task);
    }

    @Override
    public boolean isCurrent() {
        return Thread.currentThread() == thread;
    }

    /** Blocks the thread until {@link #resume()}. Returns when the thread is blocked. */
    void pause() {
        if (isPaused()) {
            return;
        }
        CountDownLatch resumed = new CountDownLatch(1);
        CountDownLatch paused = new CountDownLatch(1);
        pause = resumed;
        execute(() -> {
            paused.countDown();
            await(resumed, Long.MAX_VALUE);
        });
        await(paused, LIMIT_MS);
    }

    boolean isPaused() {
        return pause.getCount() > 0;
    }

    /** Lets a paused thread continue. Does nothing if the thread is not paused. */
    void resume() {
        pause.countDown();
    }

    /**
     * Runs the tasks that were already submitted, but no timers, and ends the thread. Throws an
     * {@link IllegalStateException} if the thread does not end within 10 seconds.
     */
    @Override
    public void close() {
        closing = true;
        resume();
        selector.wakeup();
        if (isCurrent()) {
            return;
        }
        if (thread.getState() == Thread.State.NEW) {
            closeSelector();
        }
        try {
            thread.join(LIMIT_MS);
            if (thread.isAlive()) {
                throw new IllegalStateException(thread.getName() + " did not end within " + LIMIT_MS + " ms");
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    private void runDueTimers() {
        if (closing || isCurrent() || !thread.isAlive()) {
            return;
        }
        if (isPaused()) {
            execute(clusterTimers::runDue);
            return;
        }
        CountDownLatch done = new CountDownLatch(1);
        execute(() -> {
            clusterTimers.runDue();
            done.countDown();
        });
        try {
            if (!done.await(LIMIT_MS, TimeUnit.MILLISECONDS) && !closing) {
                LOG.warn(
                        "{} did not run its timers within {} ms after the test moved the clock",
                        thread.getName(),
                        LIMIT_MS);
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    private static void await(CountDownLatch latch, long millis) {
        try {
            if (!latch.await(millis, TimeUnit.MILLISECONDS)) {
                throw new IllegalStateException("the node did not pause within " + millis + " ms");
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    private void run() {
        try {
            while (!closing) {
                select();
                runTasks();
                guarded(clusterTimers::runDue);
                guarded(realTimers::runDue);
            }
            runTasks();
        } catch (IOException e) {
            LOG.error("{} stops because its selector failed", thread.getName(), e);
        } finally {
            closeSelector();
        }
    }

    /** Handles the sockets that are ready. Waits for a socket only if there are no tasks. */
    private void select() throws IOException {
        if (tasks.isEmpty()) {
            selector.select(this::ready, timeout());
        } else {
            selector.selectNow(this::ready);
        }
    }

    private long timeout() {
        long millis = realTimers.untilNext();
        if (clock.advancesByItself()) {
            millis = Math.min(millis, clusterTimers.untilNext());
        }
        return millis == Long.MAX_VALUE ? 0 : Math.max(1, millis);
    }

    private void runTasks() {
        // Runs only the tasks that are in the queue now. New tasks wait until the loop has handled the sockets.
        for (int left = tasks.size(); left > 0; left--) {
            Runnable task = tasks.poll();
            if (task != null) {
                guarded(task);
            }
        }
    }

    private void ready(SelectionKey key) {
        guarded(() -> ((ReadyListener) key.attachment()).onReady(key));
    }

    /** Runs a task. If the task throws an exception, logs this bug and keeps the node running. */
    static void guarded(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException | Error e) {
            LOG.error("A task of {} failed", Thread.currentThread().getName(), e);
        }
    }

    /** Closes the selector and all sockets. */
    private void closeSelector() {
        try {
            for (SelectionKey key : selector.keys()) {
                key.channel().close();
            }
            selector.close();
        } catch (IOException e) {
            LOG.warn("Could not close the sockets of {}", thread.getName(), e);
        }
    }

    private static final class Timers {
        private final PriorityQueue<TimerTask> queue =
                new PriorityQueue<>(Comparator.comparingLong(TimerTask::at).thenComparingLong(TimerTask::number));
        private final LongSupplier now;
        private long lastNumber;

        Timers(LongSupplier now) {
            this.now = now;
        }

        Timer add(long millis, Runnable task) {
            // A test may give Long.MAX_VALUE for "never", which would overflow.
            TimerTask timer = new TimerTask(now.getAsLong() + Math.min(millis, Long.MAX_VALUE / 2), lastNumber++, task);
            queue.add(timer);
            return () -> queue.remove(timer);
        }

        long untilNext() {
            TimerTask next = queue.peek();
            return next == null ? Long.MAX_VALUE : Math.max(0, next.at() - now.getAsLong());
        }

        void runDue() {
            long until = now.getAsLong();
            for (TimerTask next = queue.peek(); next != null && next.at() <= until; next = queue.peek()) {
                queue.remove();
                guarded(next.task());
            }
        }
    }

    private record TimerTask(long at, long number, Runnable task) {}
}
