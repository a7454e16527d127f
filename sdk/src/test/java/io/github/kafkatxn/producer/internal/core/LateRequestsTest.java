package io.github.kafkatxn.producer.internal.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.internal.time.Deadline;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import org.apache.kafka.clients.producer.MockProducer;
import org.apache.kafka.common.metrics.Measurable;
import org.apache.kafka.common.metrics.Metrics;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LateRequestsTest {
    private final Metrics metrics = new Metrics();

    @AfterEach
    void closeMetrics() {
        metrics.close();
    }

    /** Each column has the values of a metric, in the order in which they are read. The last value stays. */
    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "no connection has closed,               3,   9, 8,     0,   false",
        "an idle connection has closed,          3 4, 9, 9,     0,   false",
        "a request was lost,                     3 4, 9, 8,     0,   true",
        "the metadata arrives a moment later,    3 4, 9, 8 9,   1,   false",
        "it arrives between two reads,           3 4, 9, 8 9,   0,   false",
        "it arrives but another request is lost, 3 4, 9, 7 8,   1 0, true",
        "it never arrives,                       3 4, 9, 8,     1,   true",
        "the client has no totals,               3 4,  ,  ,     0,   true"
    })
    void aCloseIsHarmlessOnlyIfEachRequestHasItsResponse(
            String event, String closed, String requests, String responses, String inFlight, boolean endangers) {
        add("producer-node-metrics", "request-total", "5");
        add("producer-node-metrics", "response-total", "5");
        add("producer-metrics", "connection-close-total", closed);
        add("producer-metrics", "request-total", requests);
        add("producer-metrics", "response-total", responses);
        add("producer-metrics", "requests-in-flight", inFlight);
        try (MockProducer<String, String> client = new MockProducer<>()) {
            metrics.metrics().forEach(client::setMockMetrics);
            LateRequests late = new LateRequests(client, Optional.empty());
            late.reset();

            assertThat(late.endangerNextTransaction(Deadline.in(Duration.ofMinutes(1))))
                    .as(event)
                    .isEqualTo(endangers);
        }
    }

    private void add(String group, String name, String values) {
        if (values != null) {
            Queue<String> next = new ArrayDeque<>(List.of(values.split(" ", -1)));
            Measurable value = (config, now) -> Double.parseDouble(next.size() > 1 ? next.remove() : next.element());
            metrics.addMetric(metrics.metricName(name, group), value);
        }
    }
}
