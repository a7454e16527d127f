package io.github.kafkatxn.loop;

import io.github.kafkatxn.internal.admin.ClusterAdmin;
import io.github.kafkatxn.internal.client.LostPartitions;
import io.github.kafkatxn.internal.client.Polls;
import io.github.kafkatxn.internal.failure.Causes;
import io.github.kafkatxn.internal.wire.Deadline;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionListener.OffsetsPath;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.InvalidOffsetException;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.RecordDeserializationException;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Reads a consumer group. After a failure, it seeks back to the first records of the transaction, which needs no
 * broker. {@link PausedPartitions} handles the partitions whose position only a broker knows.
 */
final class GroupSource<K, V, P, Q> implements Source<K, V, LoopOutputs<P, Q>>, ConsumerRebalanceListener {
    private final LoopConsumerSettings settings;
    private final Supplier<Consumer<K, V>> factory;
    private final LoopProducer<P, Q> producer;
    private final Wakeup wakeup;
    private final InputTopicIds topics;
    private final PausedPartitions paused;
    private final ConsumerRenewal renewal;

    /** The first record of each partition that is not committed. */
    private final Map<TopicPartition, OffsetAndMetadata> firsts = new HashMap<>();

    /** The offsets that the transaction will commit. */
    private final Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();

    /** The partitions of the transaction that the member has lost, even if they have come back. */
    private final Set<TopicPartition> lost = new HashSet<>();

    private @Nullable Consumer<K, V> consumer;
    private @Nullable ConsumerGroupMetadata member;
    private boolean mustRewind;
    private boolean mustReplace;
    private int lastPollSize;

    /** The exception of a poll in a transaction. The loop first commits the records before it. */
    private @Nullable KafkaException postponed;

    /** The exception of a poll that may have moved past records without returning them. The consumer is unusable. */
    private @Nullable KafkaException failedPoll;

    GroupSource(
            LoopConsumerSettings settings,
            Supplier<Consumer<K, V>> factory,
            LoopProducer<P, Q> producer,
            ClusterAdmin admin,
            Wakeup wakeup) {
        this.settings = settings;
        this.factory = factory;
        this.producer = producer;
        this.wakeup = wakeup;
        this.renewal = new ConsumerRenewal(settings, false);
        this.topics = new InputTopicIds(admin, settings.topics());
        this.paused = new PausedPartitions(settings, producer, admin, topics, this::send);
    }

    @Override
    public List<ConsumerRecord<K, V>> poll(Duration timeout, int limit) {
        return translatingFailures(() -> awaitRecords(timeout, limit));
    }

    @Override
    public List<ConsumerRecord<K, V>> pollBacklog(Deadline deadline, int limit) {
        return translatingFailures(() -> takeBacklog(deadline, limit));
    }

    /** Turns an exception of the consumer into a recoverable error if it only means that the input has changed. */
    private List<ConsumerRecord<K, V>> translatingFailures(Supplier<List<ConsumerRecord<K, V>>> reading) {
        try {
            return reading.get();
        } catch (InvalidOffsetException e) {
            // The consumer can meet a recreated topic before the loop has seen its id.
            topics.requireUnchanged(topics.topics());
            throw e;
        } catch (RuntimeException e) {
            if (Causes.of(e).noneMatch(LostPartitions::isReportedBy)) {
                throw e;
            }
            // A series of seeks may have ended half-way, so only a new consumer has the right positions.
            mustReplace = true;
            throw new TxnException(LoopErrors.abortable(
                    Action.ABORT_AND_REPLAY, new KafkaException("the member has lost a partition", e)));
        }
    }

    private List<ConsumerRecord<K, V>> awaitRecords(Duration timeout, int limit) {
        recover();
        Deadline deadline = Deadline.in(timeout);
        List<ConsumerRecord<K, V>> records;
        do {
            topics.checkInBackground();
            records = take(deadline.within(Wakeup.STEP).remaining(), limit);
            paused.update(consumer());
            if (records.isEmpty()) {
                // A refused consumer may report nothing, so a long wait must look for itself.
                recover();
            }
        } while (records.isEmpty() && !deadline.hasPassed() && !wakeup.isSet());
        return records;
    }

    private void recover() {
        KafkaException failure = postponed;
        postponed = null;
        if (failure != null) {
            throw failure;
        }
        if (consumer != null && renewal.beginIfDue(() -> member == null ? "" : member.memberId())) {
            close(ConsumerRenewal.CLOSE_TIMEOUT);
        }
        if (failedPoll instanceof AuthenticationException refusal) {
            // The renewal will replace this consumer. It waits longer each time, because each one rebalances the group.
            throw refusal;
        }
        if (mustReplace || failedPoll != null) {
            // A new consumer starts at the group's offsets, and has no records or leader epochs of a deleted topic.
            close();
            mustReplace = false;
        }
        if (consumer == null) {
            renewal.requireAccess();
            paused.forget(topics.refresh());
            consumer = factory.get();
            renewal.watch(consumer.metrics().values());
            consumer.subscribe(topics.topics(), this);
        }
        if (mustRewind) {
            firsts.forEach(consumer()::seek);
            paused.pauseDoubtful(consumer());
            firsts.clear();
            mustRewind = false;
        }
    }

    private List<ConsumerRecord<K, V>> takeBacklog(Deadline deadline, int limit) {
        List<ConsumerRecord<K, V>> records = List.of();
        try {
            // With less room, the consumer would have to fetch the rest of the poll again.
            if (limit >= lastPollSize) {
                records = lastPollSize >= settings.maxPollRecords() ? take(Duration.ZERO, limit) : records;
                records = records.isEmpty() && lost.isEmpty() && hasLag() ? take(deadline.remaining(), limit) : records;
            }
        } catch (KafkaException e) {
            postponed = e;
        }
        if (!lost.isEmpty()) {
            throw new TxnException(LoopErrors.abortable(
                    Action.ABORT_AND_REPLAY,
                    new CommitFailedException("the member has lost the partitions " + lost + " in a rebalance")));
        }
        return records;
    }

    private boolean hasLag() {
        return firsts.keySet().stream()
                .anyMatch(partition -> consumer().currentLag(partition).orElse(0) > 0);
    }

    /** Polls, and takes at most this many records into the transaction. The others come again. */
    private List<ConsumerRecord<K, V>> take(Duration timeout, int limit) {
        ConsumerRecords<K, V> polled = pollConsumer(timeout);
        lastPollSize = polled.count();
        // All positions first, so that the loop can seek back if one of the later calls throws.
        for (TopicPartition partition : polled.partitions()) {
            List<ConsumerRecord<K, V>> all = polled.records(partition);
            if (!all.isEmpty()) {
                firsts.putIfAbsent(partition, positionOf(all.get(0), 0));
            }
        }
        try {
            member = consumer().groupMetadata();
            return select(polled, limit);
        } catch (KafkaException e) {
            // The transaction would skip these records if it continued.
            throw new TxnException(LoopErrors.of(e));
        }
    }

    /** The classic consumer first takes the records, and can then fail when it prepares its next fetches. */
    private ConsumerRecords<K, V> pollConsumer(Duration timeout) {
        try {
            return consumer().poll(timeout);
        } catch (RecordDeserializationException | InterruptException beforeRecords) {
            throw beforeRecords;
        } catch (KafkaException e) {
            failedPoll = e;
            throw e;
        }
    }

    private List<ConsumerRecord<K, V>> select(ConsumerRecords<K, V> polled, int limit) {
        List<ConsumerRecord<K, V>> taken = new ArrayList<>(Math.min(limit, polled.count()));
        for (TopicPartition partition : polled.partitions()) {
            List<ConsumerRecord<K, V>> all = Polls.records(polled.records(partition));
            int count = Math.min(all.size(), limit - taken.size());
            taken.addAll(all.subList(0, count));
            if (count < all.size()) {
                consumer().seek(partition, positionOf(all.get(count), 0));
            }
            if (count > 0) {
                // The next offset also skips transaction markers. An interceptor may have removed it.
                OffsetAndMetadata next =
                        count == all.size() ? polled.nextOffsets().get(partition) : null;
                offsets.put(partition, next != null ? next : positionOf(all.get(count - 1), 1));
            }
        }
        return taken;
    }

    private static OffsetAndMetadata positionOf(ConsumerRecord<?, ?> record, int plus) {
        return new OffsetAndMetadata(record.offset() + plus, record.leaderEpoch(), "");
    }

    @Override
    public LoopOutputs<P, Q> outputs() {
        return new LoopOutputs<>(producer.sender());
    }

    @Override
    public void addTo(Transaction<?, ?> transaction) {
        send(transaction, offsets);
    }

    /** Sends offsets with the topic ids and the group metadata of the last poll. */
    private void send(Transaction<?, ?> transaction, Map<TopicPartition, OffsetAndMetadata> some) {
        transaction
                .sendOffsetsToTransaction(some, Objects.requireNonNull(member), topics.ids())
                .orElseThrow();
        OffsetsPath path = transaction.offsetsPath().orElseThrow();
        if (path == OffsetsPath.TRANSACTION_VERSION_1 || path == OffsetsPath.UNKNOWN_CLIENT) {
            // KafkaProducer has sent them by name, so neither it nor the broker has compared the ids.
            topics.requireUnchanged(
                    some.keySet().stream().map(TopicPartition::topic).distinct().toList());
        }
    }

    @Override
    public void committed() {
        paused.committed(offsets);
        firsts.clear();
        offsets.clear();
    }

    @Override
    public void failed(Ending ending) {
        if (ending == Ending.IN_DOUBT) {
            offsets.keySet().stream()
                    .filter(firsts::containsKey)
                    .forEach(partition -> paused.doubt(partition, Objects.requireNonNull(firsts.get(partition))));
        }
        mustReplace |= ending == Ending.INPUT_OUTDATED;
        mustRewind = true;
        offsets.clear();
        lost.clear();
    }

    @Override
    public TimeLimit timeLimit() {
        return settings.pollInterval();
    }

    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
        paused.assigned(consumer(), partitions);
    }

    /** Kafka also calls this method for lost partitions. */
    @Override
    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
        partitions.stream().filter(offsets::containsKey).forEach(lost::add);
        partitions.forEach(firsts::remove);
        paused.revoked(partitions);
    }

    @Override
    public void close() {
        close(producer.settings().closeTimeout());
    }

    private void close(Duration timeout) {
        Consumer<K, V> closing = consumer;
        if (closing != null) {
            Utils.closeQuietly(() -> closing.close(CloseOptions.timeout(timeout)), "consumer");
        }
        consumer = null;
        failedPoll = null;
        firsts.clear();
        paused.revokedAll();
    }

    private Consumer<K, V> consumer() {
        return Objects.requireNonNull(consumer);
    }
}
