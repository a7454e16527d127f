package io.github.kafkatxn.loop;

import io.github.kafkatxn.internal.client.Polls;
import io.github.kafkatxn.internal.record.RecordData;
import io.github.kafkatxn.internal.wire.Deadline;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.share.ShareAcknowledgements;
import io.github.kafkatxn.share.ShareGroupMetadata;
import io.github.kafkatxn.share.TransactionalShareConsumer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Reads a share group. After an abort, the member still has its records, so the loop repeats them without another
 * delivery. It keeps their bytes for that, because the application may have changed the objects.
 *
 * <p>If the member may have lost its records, the loop replaces the consumer. The broker then delivers the records
 * again, unless their transaction was committed.
 */
final class ShareSource<K, V, P, Q> implements Source<K, V, ShareOutputs<P, Q>> {
    private static final int DEFAULT_LOCK_MILLIS = 30_000;

    private final ShareStart start;
    private final ConsumerRenewal renewal;
    private final Deserializer<K> keys;
    private final Deserializer<V> values;
    private final LoopProducer<P, Q> producer;
    private final Wakeup wakeup;

    /** The acquired records that are not committed. {@code ConsumerRecord} compares identities. */
    private final Set<ConsumerRecord<byte[], byte[]>> acquired = new LinkedHashSet<>();

    /** The acquired records of the transaction, each with the copy that the application has received. */
    private final Map<ConsumerRecord<byte[], byte[]>, ConsumerRecord<K, V>> taken = new LinkedHashMap<>();

    private @Nullable TransactionalShareConsumer<byte[], byte[]> consumer;
    private @Nullable ShareOutputs<P, Q> outputs;

    /** The acknowledgements that have left the consumer, and are not committed. */
    private @Nullable ShareAcknowledgements pending;

    private Deadline locks = Deadline.in(Duration.ofMillis(DEFAULT_LOCK_MILLIS));
    private boolean mustReplace;

    ShareSource(
            ShareStart start,
            ConsumerRenewal renewal,
            Deserializer<K> keys,
            Deserializer<V> values,
            LoopProducer<P, Q> producer,
            Wakeup wakeup) {
        this.start = start;
        this.renewal = renewal;
        this.keys = keys;
        this.values = values;
        this.producer = producer;
        this.wakeup = wakeup;
    }

    @Override
    public List<ConsumerRecord<K, V>> poll(Duration timeout, int limit) {
        recover();
        Deadline deadline = Deadline.in(timeout);
        while (acquired.isEmpty()) {
            start.checkTopicsInBackground();
            consumer().limitAcquisition(limit);
            acquired.addAll(
                    Polls.records(consumer().poll(deadline.within(Wakeup.STEP).remaining())));
            locks = Deadline.in(
                    Duration.ofMillis(consumer().acquisitionLockTimeoutMs().orElse(DEFAULT_LOCK_MILLIS)));
            if (deadline.hasPassed() || wakeup.isSet()) {
                break;
            }
            if (acquired.isEmpty()) {
                // A refused consumer may report nothing, so a long wait must look for itself.
                recover();
            }
        }
        return take(limit);
    }

    private void recover() {
        if (consumer != null && renewal.beginIfDue(this::memberId)) {
            closeConsumer(ConsumerRenewal.CLOSE_TIMEOUT);
        }
        if (mustReplace || (!acquired.isEmpty() && locks.hasPassed())) {
            closeConsumer(producer.settings().closeTimeout());
            mustReplace = false;
        }
        if (consumer == null) {
            renewal.requireAccess();
            consumer = start.newConsumer();
            renewal.watch(consumer.metrics().values());
        }
        if (pending != null) {
            consumer().takeBack(pending);
            pending = null;
        }
    }

    private String memberId() {
        return consumer().shareGroupMetadata().fold(ShareGroupMetadata::memberId, unknown -> "");
    }

    /** An unreadable record fails the call only when the member has no other records, which would use up deliveries. */
    private List<ConsumerRecord<K, V>> take(int limit) {
        SerializationException unreadable = null;
        for (ConsumerRecord<byte[], byte[]> record : acquired) {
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
    public ShareOutputs<P, Q> outputs() {
        outputs = new ShareOutputs<>(producer.sender(), List.copyOf(taken.values()));
        return outputs;
    }

    @Override
    public void addTo(Transaction<?, ?> transaction) {
        ShareOutputs<P, Q> decided = Objects.requireNonNull(outputs);
        try {
            taken.forEach((record, copy) -> consumer().acknowledge(record, decided.typeOf(copy)));
        } finally {
            // The consumer would send each acknowledgement that it keeps, and so accept a record without its outputs.
            pending = consumer().acknowledgementsForTransaction().orElseThrow();
        }
        transaction
                .sendShareAcknowledgementsToTransaction(
                        pending, consumer().shareGroupMetadata().orElseThrow())
                .orElseThrow();
    }

    @Override
    public void committed() {
        acquired.removeAll(taken.keySet());
        taken.clear();
        pending = null;
    }

    @Override
    public void failed(Ending ending) {
        mustReplace |= ending != Ending.NOT_COMMITTED;
        // The other records come first, so that a bad record does not hold them up.
        acquired.removeAll(taken.keySet());
        acquired.addAll(taken.keySet());
        taken.clear();
    }

    @Override
    public TimeLimit timeLimit() {
        return new TimeLimit("the group's share.record.lock.duration.ms", locks.limit());
    }

    @Override
    public void close() {
        closeConsumer(producer.settings().closeTimeout());
        Utils.closeQuietly(keys, "key deserializer");
        Utils.closeQuietly(values, "value deserializer");
    }

    /** The broker releases all records of the member. */
    private void closeConsumer(Duration timeout) {
        TransactionalShareConsumer<byte[], byte[]> closing = consumer;
        if (closing != null) {
            Utils.closeQuietly(() -> closing.close(timeout), "share consumer");
        }
        consumer = null;
        pending = null;
        acquired.clear();
    }

    private TransactionalShareConsumer<byte[], byte[]> consumer() {
        return Objects.requireNonNull(consumer);
    }
}
