package io.github.kafkatxn.metrics;

import io.github.kafkatxn.processor.internal.status.StatusSource;
import io.github.kafkatxn.processor.internal.status.StatusSource.State;
import io.github.kafkatxn.processor.internal.status.StuckPartitions;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * The gauges for the state and the stuck partitions of processors and loops. The first of those registers the gauges,
 * so that a mere producer does not look like a stopped processor. Thread-safe.
 */
final class StatusGauges {
    private final Sources sources = new Sources();
    private final MeterSet meters;
    private boolean registered;
    private boolean closed;

    StatusGauges(MeterSet meters) {
        this.meters = meters;
    }

    synchronized void attach(StatusSource source) {
        if (closed) {
            return;
        }
        sources.add(source);
        if (!registered) {
            registered = true;
            register();
        }
    }

    private void register() {
        for (State state : State.values()) {
            meters.gauge(
                    "kafka.txn.processor.state",
                    null,
                    "1 for the current state of the processor, 0 for the other states",
                    () -> sources.states().contains(state) ? 1 : 0,
                    "state",
                    PerConstant.tagValue(state));
        }
        meters.timeGauge(
                "kafka.txn.stuck.age",
                "Longest time for which a partition has waited for one record, or 0",
                this::stuckSeconds);
    }

    private double stuckSeconds() {
        return StuckPartitions.longestSeconds(
                System.currentTimeMillis(),
                sources.active().stream()
                        .flatMap(source -> source.partitions().get().stream())
                        .toList());
    }

    synchronized void close() {
        closed = true;
        meters.remove();
    }

    /** Has its own lock, because a registry may hold a lock both to read a gauge and to register one. */
    private static final class Sources {
        private final List<StatusSource> active = new ArrayList<>();

        /** One entry for each failed source that has no successor. Only the group id is the same after a restart. */
        private final List<String> failedGroups = new ArrayList<>();

        synchronized void add(StatusSource source) {
            releaseEnded();
            failedGroups.remove(source.groupId());
            active.add(source);
        }

        synchronized List<StatusSource> active() {
            releaseEnded();
            return List.copyOf(active);
        }

        synchronized Set<State> states() {
            Set<State> states = EnumSet.noneOf(State.class);
            active().forEach(source -> states.add(source.state().get()));
            if (!failedGroups.isEmpty()) {
                states.add(State.FAILED);
            }
            return states.isEmpty() ? EnumSet.of(State.STOPPED) : states;
        }

        private void releaseEnded() {
            for (var each = active.iterator(); each.hasNext(); ) {
                StatusSource source = each.next();
                State state = source.state().get();
                if (state == State.FAILED) {
                    failedGroups.add(source.groupId());
                }
                if (state == State.FAILED || state == State.STOPPED) {
                    each.remove();
                }
            }
        }
    }
}
