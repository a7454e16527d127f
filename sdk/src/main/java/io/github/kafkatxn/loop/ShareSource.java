package io.github.kafkatxn.loop;

import io.github.kafkatxn.internal.admin.Answer;
import io.github.kafkatxn.internal.record.RecordData;
import io.github.kafkatxn.internal.wire.Deadline;
import io.github.kafkatxn.processor.PartitionStatus;
import io.github.kafkatxn.producer.Transaction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.apache.kafka.clients.admin.SharePartitionOffsetInfo;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Reads a share group. After an abort, the member still has its records, so the loop repeats them without another
 * delivery. It keeps their bytes for that, because the application may have changed the objects.
 */
final class ShareSource<K, V, P, Q> implements Source<K, V> {
    private static final Duration LAG_INTERVAL = Duration.ofSeconds(3);

    private final LoopParts<P, Q> parts;
    private final ShareMember member;
    private final Deserializer<K> keys;
    private final Deserializer<V> values;
    private final RepeatedQuestion<Map<TopicPartition, Optional<SharePartitionOffsetInfo>>> lagQuestion;

    /** The acquired records of the transaction, each with the copy that the application has received. */
    private final Map<ConsumerRecord<byte[], byte[]>, ConsumerRecord<K, V>> taken = new LinkedHashMap<>();

    private @Nullable ShareOutputs<P, Q> outputs;

    /** A poll that outlasts its locks costs each record a delivery, so the loop begins with one record. */
    private int room = 1;

    /** Whether a record has caused the failure of this transaction, and no other system. */
    private boolean isBlamed;

    /** With renewed locks, a record that always fails would hold the member for ever. */
    private boolean renews;

    /** The last suspected record of each partition, since the member has acquired its records. */
    private final Map<TopicPartition, Suspicion> suspects = new HashMap<>();

    ShareSource(LoopParts<P, Q> parts, ShareMember member, Deserializer<K> keys, Deserializer<V> values) {
        this.parts = parts;
        this.member = member;
        this.keys = keys;
        this.values = values;
        this.lagQuestion =
                new RepeatedQuestion<>(deadline -> parts.admin.groups().shareOffsets(parts.input.groupId(), deadline));
    }

    @Override
    public void open() {
        member.open();
    }

    /** A pause finishes the acquired records, because a release would cost them a delivery. */
    @Override
    public List<ConsumerRecord<K, V>> poll(Duration timeout, int limit) {
        open();
        keepRecords();
        lagQuestion.poll(LAG_INTERVAL).flatMap(Answer::value).ifPresent(this::publishStatus);
        if (member.acquired.isEmpty()) {
            suspects.clear();
            member.acquire(timeout, parts.status.isPaused() ? 0 : Math.min(limit, room));
        }
        return copies(Math.min(limit, room));
    }

    private void publishStatus(Map<TopicPartition, Optional<SharePartitionOffsetInfo>> offsets) {
        parts.status.publish(offsets.entrySet().stream()
                .filter(each -> parts.input.topics().contains(each.getKey().topic()))
                .map(each -> new PartitionStatus(
                        each.getKey(),
                        each.getValue()
                                .map(SharePartitionOffsetInfo::startOffset)
                                .orElse(-1L),
                        each.getValue().flatMap(SharePartitionOffsetInfo::lag).orElse(-1L),
                        suspects.containsKey(each.getKey())
                                ? LoopStatus.waitOf(suspects.get(each.getKey()), -1)
                                : null))
                .toList());
    }

    @Override
    public void keepRecords() {
        if (renews) {
            member.renewIfDue();
        }
    }

    /** An unreadable record fails the call only when the member has no other records, which would use up deliveries. */
    private List<ConsumerRecord<K, V>> copies(int limit) {
        SerializationException unreadable = null;
        for (ConsumerRecord<byte[], byte[]> record : member.acquired) {
            try {
                taken.put(record, deserialize(record));
            } catch (RuntimeException e) {
                unreadable = new SerializationException(
                        "cannot deserialize the record at " + LoopErrors.position(record), e);
            }
            if (taken.size() == limit || (unreadable != null && LoopErrors.isOutage(unreadable))) {
                break;
            }
        }
        if (unreadable != null && taken.isEmpty()) {
            throw unreadable;
        }
        return new ArrayList<>(taken.values());
    }

    private ConsumerRecord<K, V> deserialize(ConsumerRecord<byte[], byte[]> record) {
        Headers headers = RecordData.copy(record.headers());
        byte[] key = RecordData.copy(record.key());
        byte[] value = RecordData.copy(record.value());
        return new ConsumerRecord<>(
                record.topic(),
                record.partition(),
                record.offset(),
                record.timestamp(),
                record.timestampType(),
                record.serializedKeySize(),
                record.serializedValueSize(),
                key == null ? null : keys.deserialize(record.topic(), headers, key),
                value == null ? null : values.deserialize(record.topic(), headers, value),
                headers,
                record.leaderEpoch(),
                record.deliveryCount());
    }

    /** The consumer cannot poll while it has records without an acknowledgement. */
    @Override
    public List<ConsumerRecord<K, V>> pollBacklog(Deadline deadline, int limit) {
        return List.of();
    }

    @Override
    public void take(int count) {
        // The poll has taken them.
    }

    /** {@return the outputs for the records of the last poll} */
    ShareOutputs<P, Q> outputs() {
        outputs = new ShareOutputs<>(parts.producer.sender(isSearching()), List.copyOf(taken.values()));
        return outputs;
    }

    @Override
    public void addTo(Transaction<?, ?> transaction) {
        ShareOutputs<P, Q> decided = Objects.requireNonNull(outputs);
        // While an output fails, the acknowledgements stay out of the transaction, so that the member can renew.
        transaction.flush().orElseThrow();
        Map<ConsumerRecord<byte[], byte[]>, AcknowledgeType> types = new LinkedHashMap<>();
        taken.forEach((record, copy) -> types.put(record, decided.typeOf(copy)));
        member.acknowledge(transaction, types);
    }

    @Override
    public void committed() {
        room = Math.max(room, 2 * taken.size());
        member.committed(taken.keySet());
        taken.clear();
    }

    @Override
    public void suspect(Source.Scope records, Throwable failure) {
        room = Math.max(1, taken.size() / 2);
        for (ConsumerRecord<?, ?> record : taken.keySet()) {
            suspects.compute(
                    new TopicPartition(record.topic(), record.partition()),
                    (partition, before) -> Suspicion.ofSeveral(
                            record.offset(),
                            record.offset(),
                            1,
                            new Suspicion.Cause(failure),
                            before == null ? System.nanoTime() : before.since()));
        }
        isBlamed = !(failure instanceof TimeoutException) && !LoopErrors.isOutage(failure);
    }

    @Override
    public boolean backsOffAlone() {
        return false;
    }

    @Override
    public boolean isSearching() {
        return !suspects.isEmpty();
    }

    @Override
    public void failed(Ending ending) {
        if (ending.inputOutdated() || (ending.commitSent() && !ending.aborted())) {
            member.replace();
        } else if (ending.aborted() && !taken.isEmpty()) {
            member.takeBack();
        }
        renews = !isBlamed;
        isBlamed = false;
        // The other records come first, so that a bad record does not hold them up.
        member.acquired.removeAll(taken.keySet());
        member.acquired.addAll(taken.keySet());
        taken.clear();
    }

    @Override
    public TimeLimit timeLimit() {
        return new TimeLimit("the group's share.record.lock.duration.ms", member.lockDuration());
    }

    @Override
    public void close() {
        member.close();
        Utils.closeQuietly(keys, "key deserializer");
        Utils.closeQuietly(values, "value deserializer");
    }
}
