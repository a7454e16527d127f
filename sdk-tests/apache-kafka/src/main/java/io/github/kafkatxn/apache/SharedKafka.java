package io.github.kafkatxn.apache;

import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import org.jspecify.annotations.Nullable;

/** The clusters that all tests of this JVM share, one for each transaction version. */
final class SharedKafka {
    private static final ConcurrentMap<Integer, ApacheKafka> SHARED = new ConcurrentHashMap<>();

    private SharedKafka() {}

    /** Concurrent callers wait for the same cluster. */
    static ApacheKafka get(int transactionVersion) {
        return SHARED.compute(transactionVersion, SharedKafka::openOrStart);
    }

    /** {@return the properties of the broker, without its id, listeners and folders} */
    static Map<String, String> brokerProperties() {
        ApacheKafkaSettings settings = settings().build();
        Map<String, String> properties = new TreeMap<>(TestDefaults.of(settings.brokers()));
        properties.putAll(settings.brokerProperties());
        return properties;
    }

    private static ApacheKafka openOrStart(int transactionVersion, @Nullable ApacheKafka previous) {
        return previous != null && previous.isOpen()
                ? previous
                : settings().transactionVersion(transactionVersion).start();
    }

    private static ApacheKafkaSettings.Builder settings() {
        return ApacheKafka.builder()
                .quickStart()
                .brokerProperty("num.network.threads", "1")
                .brokerProperty("num.io.threads", "2")
                .brokerProperty("metadata.max.idle.interval.ms", "5000")
                .relayed()
                .longBrokerSessionTimeout();
    }
}
