package io.github.kafkatxn.apache;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.TransactionalIdNotFoundException;

/** Asks a cluster for partition leaders and coordinators. Each query opens and closes its own {@link Admin}. */
final class LeaderLookup {
    private static final String TRANSACTIONS = "__transaction_state";
    private static final String OFFSETS = "__consumer_offsets";
    private static final String UNUSED_ID = "kafkatxn-unused";

    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(1);

    private final Map<String, Object> config;
    private final Duration timeout;

    LeaderLookup(Map<String, Object> adminConfig, Duration timeout) {
        this.config = new HashMap<>(adminConfig);
        this.timeout = timeout;
        // With a short request timeout, the client soon asks another broker if the first one is paused.
        config.put("request.timeout.ms", 2_000);
        config.put("default.api.timeout.ms", Math.toIntExact(Math.max(2_000, timeout.toMillis())));
    }

    /**
     * Makes the brokers create the topics of the transaction and group coordinators, which they do at the first lookup
     * of a coordinator. All brokers are running now; if a test had stopped one before, there would be too few for the
     * replicas.
     */
    void createCoordinatorTopics(boolean transactions) {
        query(admin -> {
            KafkaFuture<?> transaction =
                    admin.describeTransactions(List.of(UNUSED_ID)).description(UNUSED_ID);
            KafkaFuture<?> offsets = admin.listConsumerGroupOffsets(UNUSED_ID).partitionsToOffsetAndMetadata();
            if (transactions) {
                awaitError(TransactionalIdNotFoundException.class, transaction);
            }
            awaitError(GroupIdNotFoundException.class, offsets);
            return true;
        });
    }

    int leader(String topic, int partition) {
        return leaderId(partitions(topic), topic, partition);
    }

    int transactionCoordinator(String transactionalId) {
        return coordinator(transactionalId, TRANSACTIONS);
    }

    int groupCoordinator(String groupId) {
        return coordinator(groupId, OFFSETS);
    }

    private int coordinator(String key, String topic) {
        List<TopicPartitionInfo> partitions = partitions(topic);
        return leaderId(partitions, topic, Math.floorMod(positive(key.hashCode()), partitions.size()));
    }

    /** Same as the brokers: {@code Integer.MIN_VALUE} counts as 0. */
    private static int positive(int hash) {
        return hash == Integer.MIN_VALUE ? 0 : Math.abs(hash);
    }

    private static int leaderId(List<TopicPartitionInfo> partitions, String topic, int partition) {
        if (partition < 0 || partition >= partitions.size()) {
            throw new IllegalArgumentException(
                    "partition " + partition + " of " + topic + ": it must be from 0 to " + (partitions.size() - 1));
        }
        Node leader = partitions.get(partition).leader();
        return leader == null ? Node.noNode().id() : leader.id();
    }

    private List<TopicPartitionInfo> partitions(String topic) {
        return query(admin -> {
            KafkaFuture<Map<String, TopicDescription>> description =
                    admin.describeTopics(Set.of(topic)).allTopicNames();
            return get(description).values().iterator().next().partitions();
        });
    }

    private <T> T query(Function<Admin, T> query) {
        Admin admin = Admin.create(config);
        try {
            return query.apply(admin);
        } finally {
            admin.close(CLOSE_TIMEOUT);
        }
    }

    private <E extends KafkaException> void awaitError(Class<E> expected, KafkaFuture<?> future) {
        try {
            get(future);
        } catch (KafkaException e) {
            if (!expected.isInstance(e)) {
                throw e;
            }
        }
    }

    private <T> T get(KafkaFuture<T> future) {
        try {
            return future.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            throw new InterruptException("interrupted while waiting for a response of the cluster", e);
        } catch (TimeoutException e) {
            throw new org.apache.kafka.common.errors.TimeoutException(
                    "no response of the cluster within " + timeout, e);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof KafkaException cause) {
                throw cause;
            }
            throw new KafkaException(e.getCause());
        }
    }
}
