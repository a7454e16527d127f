package io.github.kafkatxn.producer.internal;

import io.github.kafkatxn.internal.config.HomeCluster;
import io.github.kafkatxn.producer.TransactionPool;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;

/** Gives the health check of the starter the state of a pool, which is no public API. Thread-safe. */
public final class PoolAccess {
    private static volatile @Nullable Function<TransactionPool<?, ?>, HomeCluster> clusters;

    private PoolAccess() {}

    /** The class of the pool calls this when it is initialised, and so before any pool exists. */
    public static void register(Function<TransactionPool<?, ?>, HomeCluster> clusterOfPool) {
        clusters = clusterOfPool;
    }

    /** {@return why each batch fails until a restart, if the pool has reached another cluster} */
    public static Optional<KafkaException> departure(TransactionPool<?, ?> pool) {
        // A mock of a pool has no cluster.
        return Optional.ofNullable(Objects.requireNonNull(clusters).apply(pool)).flatMap(HomeCluster::departure);
    }
}
