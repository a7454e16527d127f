package io.github.kafkatxn.contract.promise;

import io.github.kafkatxn.processor.ProcessorListener;
import io.github.kafkatxn.producer.TransactionListener;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.MetricName;

/** Reads how many bytes the consumers of an application have received, from Kafka's own meter. */
final class FetchedBytes implements ProcessorListener, TransactionListener {
    private final List<Metric> meters = new CopyOnWriteArrayList<>();

    @Override
    public void onClientCreated(int lane, String clientId, Supplier<Map<MetricName, ? extends Metric>> metrics) {
        metrics.get().forEach((name, meter) -> {
            if (name.group().equals("consumer-metrics") && name.name().equals("incoming-byte-total")) {
                meters.add(meter);
            }
        });
    }

    long sum() {
        return meters.stream()
                .mapToLong(meter -> ((Number) meter.metricValue()).longValue())
                .sum();
    }
}
