package io.github.kafkatxn.internal.client;

import static io.github.kafkatxn.internal.client.ConsumerInternals.field;
import static io.github.kafkatxn.internal.client.ConsumerInternals.read;

import java.lang.ref.WeakReference;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.Metadata;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.internals.AutoOffsetResetStrategy;
import org.apache.kafka.clients.consumer.internals.SubscriptionState;
import org.apache.kafka.clients.consumer.internals.SubscriptionState.FetchPosition;
import org.apache.kafka.common.ClusterResource;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * Reads what a {@link KafkaConsumer} of the application has no API for. It changes no behaviour, and never waits. It
 * does not keep the consumer alive, so the caller must hold the consumer during each call.
 */
public final class ConsumerState {
    private static final AtomicLong MARKS = new AtomicLong();

    private final List<String> neededSettings = new ArrayList<>();

    // These three lead to the rebalance listener, which usually refers to its consumer.
    private final WeakReference<SubscriptionState> subscriptions;
    private final WeakReference<Metadata> metadata;
    private final WeakReference<Object> pollMetrics;

    private final Field epochOfPosition;

    /** Each poll sets this field at its start, and reads it only at its end. It is 0 before the first poll. */
    private final Field pollStart;

    /** Differs from each time, and from the marks of other producers that poll the same consumer. */
    private final long mark = MARKS.decrementAndGet();

    /**
     * The offset of the next record that a consumer returns.
     *
     * @param sought whether a seek or a reset has set the position, and no poll has moved it since
     */
    public record Position(long offset, boolean sought) {}

    /**
     * @throws ReflectiveOperationException for a wrapper or a mock. If this version of kafka-clients has other
     *     internals, it can also be a {@code RuntimeException} or a {@code LinkageError}
     */
    public ConsumerState(Consumer<?, ?> consumer) throws ReflectiveOperationException {
        if (!(consumer instanceof KafkaConsumer)) {
            throw new NoSuchFieldException(consumer.getClass().getName() + " is no KafkaConsumer");
        }
        Object delegate = read(consumer, "delegate");
        SubscriptionState state = (SubscriptionState) read(delegate, "subscriptions");
        this.subscriptions = new WeakReference<>(state);
        this.metadata = new WeakReference<>((Metadata) read(delegate, "metadata"));
        this.epochOfPosition = FetchPosition.class.getDeclaredField("offsetEpoch");
        epochOfPosition.setAccessible(true);
        Object metrics = read(delegate, "kafkaConsumerMetrics");
        this.pollMetrics = new WeakReference<>(metrics);
        this.pollStart = field(metrics, "pollStartMs");

        Object committer = ConsumerInternals.isClassic(delegate) ? read(delegate, "coordinator") : delegate;
        if (field(committer, "autoCommitEnabled").getBoolean(committer)) {
            neededSettings.add("enable.auto.commit=false, or it also commits the offsets of aborted transactions");
        }
        if (read(delegate, "isolationLevel") != IsolationLevel.READ_COMMITTED) {
            neededSettings.add("isolation.level=read_committed, or it also returns aborted records");
        }
        Object reset = read(state, "defaultResetStrategy");
        if (!reset.equals(AutoOffsetResetStrategy.EARLIEST) && !reset.equals(AutoOffsetResetStrategy.NONE)) {
            neededSettings.add("auto.offset.reset=earliest, or it skips records of each partition that has no committed"
                    + " offset yet. To start at the end, reset the offsets of the group once, before its first start");
        }
        // If a later client lacks one of these methods, fail here instead of in a poll.
        position(new TopicPartition("", 0));
        awaitsReset(new TopicPartition("", 0));
        hasPolledSinceNote();
        topicId("");
        cluster();
    }

    /** {@return the properties that the consumer needs for exactly-once and does not have, each with its reason} */
    public List<String> neededSettings() {
        return List.copyOf(neededSettings);
    }

    /** {@return the position; null if the partition is not assigned, or has no position yet} */
    public @Nullable Position position(TopicPartition partition) {
        FetchPosition position = Objects.requireNonNull(subscriptions.get()).positionOrNull(partition);
        if (position == null) {
            return null;
        }
        try {
            // A poll notes the leader epoch of the last record batch, and a seek to a plain offset has none.
            return new Position(position.offset, Optional.empty().equals(epochOfPosition.get(position)));
        } catch (IllegalAccessException e) {
            throw new IllegalStateException("the field was made accessible", e);
        }
    }

    /** {@return whether a partition has no position, because the consumer looks for its beginning or its end} */
    public boolean awaitsReset(TopicPartition partition) {
        try {
            return Objects.requireNonNull(subscriptions.get()).isOffsetResetNeeded(partition);
        } catch (IllegalStateException _) {
            return false;
        }
    }

    /** Call this after a poll, and never in a rebalance listener. */
    public void notePoll() {
        try {
            pollStart.setLong(pollMetrics.get(), mark);
        } catch (IllegalAccessException e) {
            throw new IllegalStateException("the field was made accessible", e);
        }
    }

    /**
     * {@return whether a poll has begun since {@link #notePoll}, or else since the consumer was created} Nothing else
     * tells a seek with a leader epoch from a poll.
     */
    public boolean hasPolledSinceNote() {
        try {
            long start = pollStart.getLong(pollMetrics.get());
            return start != mark && start != 0;
        } catch (IllegalAccessException e) {
            throw new IllegalStateException("the field was made accessible", e);
        }
    }

    /** {@return the cluster of the consumer} Its id is null until a broker has answered. */
    public ClusterResource cluster() {
        return Objects.requireNonNull(metadata.get()).fetch().clusterResource();
    }

    /** {@return the id by which the consumer fetches a topic; null if it knows none} */
    public @Nullable Uuid topicId(String topic) {
        return Objects.requireNonNull(metadata.get()).topicIds().get(topic);
    }
}
