package io.github.kafkatxn.metrics;

import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import org.jspecify.annotations.Nullable;

/**
 * Registers the {@link ProcessorMeters} for the first processor or loop, so that a mere producer does not show a lag of
 * 0. Thread-safe.
 */
final class LazyProcessorMeters {
    private final MeterSet set;
    private volatile @Nullable ProcessorMeters meters;

    LazyProcessorMeters(MeterSet set) {
        this.set = set;
    }

    ProcessorMeters get() {
        ProcessorMeters known = meters;
        return known != null ? known : register();
    }

    synchronized ProcessorMeters register() {
        ProcessorMeters known = meters;
        if (known == null) {
            known = new ProcessorMeters(set);
            meters = known;
        }
        return known;
    }

    /** Later events go to meters that no registry shows. */
    synchronized void close() {
        set.remove();
        meters = new ProcessorMeters(new MeterSet(new CompositeMeterRegistry(), Tags.empty()));
    }
}
