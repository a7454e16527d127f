package io.github.kafkatxn.internal.client;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.MetricName;

/** The metrics with which a client counts its logins. */
final class LoginMetrics {
    private final Set<String> refusals = new HashSet<>();

    List<Metric> all() {
        return Stream.of(
                        "successful-authentication-total",
                        "failed-authentication-total",
                        "failed-reauthentication-total")
                .map(this::metric)
                .toList();
    }

    void refuse(String metric) {
        refusals.add(metric);
    }

    /** The metrics belong to a new client. */
    void reset() {
        refusals.clear();
    }

    private Metric metric(String name) {
        return new Metric() {
            @Override
            public MetricName metricName() {
                return new MetricName(name, "producer-metrics", "", Map.of());
            }

            @Override
            public Object metricValue() {
                return name.startsWith("successful") || refusals.contains(name) ? 1.0 : 0.0;
            }
        };
    }
}
