package io.github.kafkatxn.jdbc;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.TimeGauge;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/**
 * The gauges of an {@link Outbox}. Needs {@code micrometer-core}. The Spring Boot starter registers them by itself.
 *
 * <ul>
 *   <li>{@code kafka.txn.outbox.failing} is 1 while {@link Outbox#failure()} is present, otherwise 0.
 *   <li>{@code kafka.txn.outbox.backlog.rows} is the number of committed rows that wait.
 *   <li>{@code kafka.txn.outbox.backlog.age} is how long the oldest row has waited at least. It counts from the first
 *       reading of this instance that has found the row, so it starts at 0 after a restart.
 * </ul>
 *
 * <p>Each instance reports the backlog of the whole table, so use the maximum of the instances. A reading queries the
 * database at most once per second. If the query takes more than 500 ms, the gauges return the previous result. They
 * are NaN if the query fails or takes more than 10 seconds. Thread-safe.
 */
public final class OutboxMetrics {
    private OutboxMetrics() {}

    /**
     * Registers the gauges. They remain until you remove them or close the registry.
     *
     * @param outbox the outbox to observe
     * @param registry receives the gauges
     * @param tags for all gauges; they must differ if several outboxes share a registry
     */
    public static void register(Outbox outbox, MeterRegistry registry, Tags tags) {
        OutboxBacklog backlog = Objects.requireNonNull(outbox, "outbox").backlog;
        Gauge.builder("kafka.txn.outbox.failing", () -> outbox.failure().isPresent() ? 1 : 0)
                .description(
                        "1 while the relay of this instance cannot send records, or after a send without a transaction")
                .tags(tags)
                .register(registry);
        Gauge.builder("kafka.txn.outbox.backlog.rows", () -> backlog.sample().rows())
                .description("Committed rows that wait in the table of the outbox")
                .tags(tags)
                .register(registry);
        TimeGauge.builder("kafka.txn.outbox.backlog.age", () -> backlog.sample().oldestSeconds(), TimeUnit.SECONDS)
                .description("How long the oldest row of the outbox has waited at least")
                .tags(tags)
                .register(registry);
    }
}
