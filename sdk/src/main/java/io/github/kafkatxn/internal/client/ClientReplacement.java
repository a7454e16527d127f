package io.github.kafkatxn.internal.client;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;
import org.apache.kafka.common.Metric;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when the owner of a Kafka client replaces it, because a broker has refused its login. A client reads key
 * stores and the variables of {@code config.providers} only when it is created. So only a new client has renewed
 * credentials.
 *
 * <p>The metrics of the client show the refusal, because many calls report only a timeout, and an idle client reports
 * nothing. If new clients are refused too, each one stays twice as long as the one before it. Whether to give up is the
 * decision of the owner.
 *
 * <p>An owner without a recovery of its own uses {@link RenewingClient}. Not thread-safe.
 */
public final class ClientReplacement {
    private static final Logger LOG = LoggerFactory.getLogger(ClientReplacement.class);
    private static final Set<String> REFUSALS = Set.of("failed-authentication-total", "failed-reauthentication-total");
    private static final long FIRST_DELAY = Duration.ofMillis(200).toNanos();
    private static final long LONGEST_DELAY = Duration.ofSeconds(10).toNanos();

    /** A client that has stayed this long has had valid credentials, so the delay begins again. */
    private static final long PROVEN = Duration.ofMinutes(1).toNanos();

    private final String name;
    private final LongSupplier nanos;
    private DoubleSupplier refusals = () -> 0;
    private long created;
    private long delay;

    /**
     * Watches no client yet.
     *
     * @param name the client in a log line, such as "the producer web/1"
     */
    public ClientReplacement(String name) {
        this(name, System::nanoTime);
    }

    ClientReplacement(String name, LongSupplier nanos) {
        this.name = name;
        this.nanos = nanos;
    }

    /**
     * Watches a new client instead of the previous one.
     *
     * @param metrics all metrics of the new client
     */
    public void watch(Collection<? extends Metric> metrics) {
        refusals = refusalCounter(metrics);
        created = nanos.getAsLong();
    }

    /** {@return whether the owner must replace the client now} True at most once for each client. Does not block. */
    public boolean beginIfDue() {
        long age = nanos.getAsLong() - created;
        if (age < delay || refusals.getAsDouble() == 0) {
            return false;
        }
        delay = delay == 0 || age >= PROVEN ? FIRST_DELAY : Math.min(LONGEST_DELAY, 2 * delay);
        refusals = () -> 0;
        LOG.warn(
                "A broker has refused the authentication of {}. Creating a new client, which reads its credentials again",
                name);
        return true;
    }

    /** {@return the count of the logins that brokers have refused to the client with these metrics} */
    public static DoubleSupplier refusalCounter(Collection<? extends Metric> metrics) {
        List<? extends Metric> counters = metrics.stream()
                .filter(metric -> REFUSALS.contains(metric.metricName().name()))
                .toList();
        return () -> {
            double sum = 0;
            for (Metric counter : counters) {
                sum += counter.metricValue() instanceof Double count ? count : 0;
            }
            return sum;
        };
    }
}
