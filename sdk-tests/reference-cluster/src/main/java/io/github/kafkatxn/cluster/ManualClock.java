package io.github.kafkatxn.cluster;

import io.github.kafkatxn.cluster.internal.node.ClusterClock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A clock for a {@link ReferenceCluster} that moves only when the test calls {@link #advance}. Transaction timeouts,
 * session timeouts and acquisition locks follow this clock.
 *
 * <p>Waits that a client notices follow the real time: the maximum wait of a fetch, the backoff of a request from one
 * node to another, and the delay of a fault.
 *
 * <p>Thread-safe. Several clusters can share a clock.
 */
public final class ManualClock implements InstantSource {
    private static final Duration LONGEST_STEP = Duration.ofDays(100_000);

    private final List<AttachedCluster> clusters = new CopyOnWriteArrayList<>();
    private final AtomicLong millis;

    /** Creates a clock that starts at the current time, so that the timestamps of new records are valid. */
    public ManualClock() {
        this.millis = new AtomicLong(System.currentTimeMillis());
    }

    @Override
    public Instant instant() {
        return Instant.ofEpochMilli(millis.get());
    }

    @Override
    public long millis() {
        return millis.get();
    }

    /**
     * Moves the clock forward. When this method returns, all running nodes have run the timers that were due. Requests
     * that these timers send to other nodes may still be on their way.
     *
     * @param step the time to add, from 0 to 100,000 days; a periodic task runs only once in a step, however long the
     *     step is
     */
    public void advance(Duration step) {
        if (step.isNegative() || step.compareTo(LONGEST_STEP) > 0) {
            throw new IllegalArgumentException(
                    "step=" + step + " must be from 0 to " + LONGEST_STEP.toDays() + " days");
        }
        millis.accumulateAndGet(step.toMillis(), Math::addExact);
        clusters.forEach(AttachedCluster::notifyListeners);
    }

    ClusterClock attach() {
        AttachedCluster cluster = new AttachedCluster();
        clusters.add(cluster);
        return cluster;
    }

    void detach(ClusterClock attached) {
        clusters.removeIf(cluster -> cluster == attached);
    }

    /** The clock of one cluster, with the listeners of its nodes. */
    private final class AttachedCluster implements ClusterClock {
        private final List<Runnable> listeners = new CopyOnWriteArrayList<>();

        @Override
        public long millis() {
            return millis.get();
        }

        @Override
        public void onAdvance(Runnable listener) {
            listeners.add(listener);
        }

        @Override
        public boolean advancesByItself() {
            return false;
        }

        private void notifyListeners() {
            listeners.forEach(Runnable::run);
        }
    }
}
