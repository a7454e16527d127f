package io.github.kafkatxn.internal.config;

import java.util.Optional;
import org.apache.kafka.common.ClusterResource;
import org.apache.kafka.common.ClusterResourceListener;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.jspecify.annotations.Nullable;

/**
 * The cluster that the first of several clients has reached, and whether one of them has reached another. Thread-safe.
 *
 * <p>A new client follows {@code bootstrap.servers}, and so does a running one if none of its brokers answers. An
 * application that continued in another cluster would split its records, or skip input at the positions of the first
 * one. So it stops for good: its clients follow the address one by one, and some may stay behind when it is corrected.
 * An application whose brokers only get new addresses keeps its cluster id, and continues.
 */
public final class HomeCluster implements ClusterResourceListener {
    /** What a person must do about {@link #departure}. */
    public static final String REMEDY = "check bootstrap.servers and where it leads, and restart the application."
            + " A test whose broker has restarted empty needs new settings, or a new builder.";

    private @Nullable String first;
    private volatile @Nullable String other;

    /** Kafka's clients call this for each Metadata response, before they send anything to its brokers. */
    @Override
    public synchronized void onUpdate(ClusterResource cluster) {
        String id = cluster.clusterId();
        if (first == null) {
            first = id;
        } else if (id != null && !id.equals(first)) {
            other = id;
        }
    }

    /** {@return the id of the first cluster, once a client has reached it} */
    public synchronized Optional<String> id() {
        return Optional.ofNullable(first);
    }

    /** {@return the reason to stop, if a client has reached another cluster} */
    public Optional<InvalidConfigurationException> departure() {
        String reached = other;
        return reached == null
                ? Optional.empty()
                : Optional.of(new InvalidConfigurationException(
                        "bootstrap.servers has led a client to the cluster " + reached + " instead of " + first));
    }

    /** Throws the {@link #departure}, if there is one. */
    public void requireNoDeparture() {
        departure().ifPresent(reason -> {
            throw reason;
        });
    }
}
