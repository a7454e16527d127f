package io.github.kafkatxn.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.DistributionSummary;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.TimeGauge;
import io.micrometer.core.instrument.Timer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Registers meters that share some tags, and removes all of them from the registry again. */
final class MeterSet {
    private final MeterRegistry registry;
    private final Tags common;
    private final List<Meter> meters = new ArrayList<>();

    MeterSet(MeterRegistry registry, Tags common) {
        this.registry = registry;
        this.common = common;
    }

    Counter counter(String name, String unit, String description, String... tags) {
        return added(Counter.builder(name)
                .baseUnit(unit)
                .description(description)
                .tags(common.and(tags))
                .register(registry));
    }

    /** {@return a counter for each constant, which is the value of a tag} */
    <E extends Enum<E>> PerConstant<E, Counter> counters(
            Class<E> type, String tag, String name, String unit, String description) {
        return new PerConstant<>(
                type, constant -> counter(name, unit, description, tag, PerConstant.tagValue(constant)));
    }

    Timer timer(String name, String description, String... tags) {
        return added(Timer.builder(name)
                .description(description)
                .tags(common.and(tags))
                .register(registry));
    }

    DistributionSummary summary(String name, String unit, String description, String... tags) {
        return added(DistributionSummary.builder(name)
                .baseUnit(unit)
                .description(description)
                .tags(common.and(tags))
                .register(registry));
    }

    /** The registry has a strong reference to a gauge of this kind until the gauge is removed. */
    void gauge(String name, @Nullable String unit, String description, Supplier<Number> value, String... tags) {
        added(Gauge.builder(name, value)
                .baseUnit(unit)
                .description(description)
                .tags(common)
                .tags(tags)
                .register(registry));
    }

    /**
     * Registers a gauge, unless the registry has it. Counters of two objects can be the same meter, because they add
     * up. For a gauge the registry would return the existing one, which shows the values of the other object only.
     */
    void onlyGauge(String name, String description, Supplier<Number> seconds) {
        Set<Meter> before = new HashSet<>(registry.getMeters());
        TimeGauge gauge = register(name, description, seconds);
        if (before.contains(gauge)) {
            throw new IllegalArgumentException("This registry already has the metric " + name + " with the tags "
                    + common.stream().toList()
                    + ". Close the other TransactionMetrics first, or give each of them its own"
                    + " tag, as in create(registry, Tags.of(\"processor\", name), Tags.empty())."
                    + " A MeterFilter must not remove that tag.");
        }
        added(gauge);
    }

    void timeGauge(String name, String description, Supplier<Number> seconds) {
        added(register(name, description, seconds));
    }

    private TimeGauge register(String name, String description, Supplier<Number> seconds) {
        return TimeGauge.builder(name, seconds, TimeUnit.SECONDS)
                .description(description)
                .tags(common)
                .register(registry);
    }

    void remove() {
        meters.forEach(registry::remove);
        meters.clear(); // A second call must not remove newer meters with the same names.
    }

    private <M extends Meter> M added(M meter) {
        meters.add(meter);
        return meter;
    }
}
