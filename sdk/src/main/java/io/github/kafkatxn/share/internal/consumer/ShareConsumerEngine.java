package io.github.kafkatxn.share.internal.consumer;

import io.github.kafkatxn.internal.client.HeldBatches;
import io.github.kafkatxn.internal.client.Polls;
import io.github.kafkatxn.internal.client.ShareConsumerInternals;
import io.github.kafkatxn.internal.client.ShareConsumerInternals.PartitionAcknowledgements;
import io.github.kafkatxn.internal.config.ClientFactory;
import io.github.kafkatxn.result.ErrorClassifier;
import io.github.kafkatxn.result.ErrorClassifier.Condition;
import io.github.kafkatxn.result.Operation;
import io.github.kafkatxn.result.TxnResult;
import io.github.kafkatxn.share.ShareAcknowledgements;
import io.github.kafkatxn.share.ShareGroupMetadata;
import io.github.kafkatxn.share.internal.strict.AcknowledgementHistory;
import io.github.kafkatxn.share.internal.strict.RecordPosition;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.ShareConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.MetricName;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.CorruptRecordException;
import org.apache.kafka.common.errors.RecordDeserializationException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.Deserializer;
import org.jspecify.annotations.Nullable;

/**
 * A Kafka share consumer whose acknowledgements can be taken for a transaction. A method that
 * {@code TransactionalShareConsumer} has too is described there.
 *
 * <p>A poll, commit or close sends each acknowledgement that was not taken, also an {@code ACCEPT}. A processor with a
 * ledger needs that after its commit. Each other caller must take an {@code ACCEPT} at once, or it can lose the record.
 *
 * <p>Only one thread at a time may call it, except for {@link #wakeup()}.
 */
public final class ShareConsumerEngine<K, V> implements AutoCloseable {
    private final String groupId;
    private final ShareConsumer<K, V> client;
    private final @Nullable ShareConsumerInternals<K, V> internals;
    private final @Nullable UnsupportedVersionException unsupported;
    private final UnsentRenewals renewals = new UnsentRenewals();
    private final Acquisitions acquisitions = new Acquisitions();

    ShareConsumerEngine(String groupId, ShareConsumer<K, V> client) {
        this.groupId = groupId;
        this.client = client;
        ShareConsumerInternals<K, V> found = null;
        UnsupportedVersionException missing = null;
        try {
            found = ShareConsumerInternals.of(client);
        } catch (UnsupportedVersionException e) {
            missing = e;
        }
        this.internals = found;
        this.unsupported = missing;
    }

    public static <K, V> ShareConsumerEngine<K, V> create(
            ShareConsumerSettings settings, Deserializer<K> keys, Deserializer<V> values) {
        return new ShareConsumerEngine<>(
                settings.groupId(), ClientFactory.shareConsumer(settings.client(), keys, values));
    }

    public static ShareConsumerEngine<byte[], byte[]> ofBytes(Map<String, ?> properties) {
        return create(ShareConsumerSettings.of(properties), new ByteArrayDeserializer(), new ByteArrayDeserializer());
    }

    public void subscribe(Collection<String> topics) {
        client.subscribe(topics);
    }

    public ConsumerRecords<K, V> poll(Duration timeout) {
        ConsumerRecords<K, V> records;
        try {
            records = client.poll(timeout);
        } catch (RecordDeserializationException e) {
            acquisitions.receivedUnreadable(
                    e.topicPartition().topic(), e.topicPartition().partition(), e.offset());
            throw e;
        } catch (CorruptRecordException e) {
            releaseCorruptBatches();
            throw e;
        }
        releaseCorruptBatches();
        renewals.sent();
        acquisitions.received(Polls.records(records));
        return records;
    }

    /** The Kafka client would reject them outside a transaction. */
    private void releaseCorruptBatches() {
        if (internals != null) {
            internals.releaseCorruptBatches();
        }
    }

    /**
     * {@return the partitions of the last poll, with their topic ids} A {@link ConsumerRecord} has no topic id, so only
     * this set shows that a topic was deleted and created again. Call this before you acknowledge the records. The set
     * is empty if this version of kafka-clients has unsupported internals.
     */
    public Set<TopicIdPartition> polledPartitions() {
        checkAccess();
        return internals == null ? Set.of() : Set.copyOf(internals.polledPartitions());
    }

    /**
     * Changes how many records the consumer asks a broker for. Does not block, and releases no record. A fetch that is
     * already in progress keeps its limit. The limit is strict only with {@code share.acquire.mode=record_limit}.
     *
     * @param records the limit; {@code max.poll.records} stays the upper limit. With 0, polls return only the records
     *     that the consumer has already asked for, so that it can close without releasing any
     * @return false if this version of kafka-clients has unsupported internals; the limit is then unchanged
     */
    public boolean limitAcquisition(int records) {
        if (records < 0) {
            throw new IllegalArgumentException("records=" + records + " must be at least 0");
        }
        checkAccess();
        return internals != null && internals.limitFetches(records);
    }

    /** {@return null if this version of kafka-clients cannot fetch while it holds records} */
    public @Nullable HeldBatches<K, V> heldBatches() {
        return internals == null ? null : internals.heldBatches();
    }

    public void acknowledge(ConsumerRecord<K, V> record, AcknowledgeType type) {
        if (acquisitions.isOutdated(record)) {
            throw new IllegalStateException("the lock of " + record.topic() + "-" + record.partition() + " offset "
                    + record.offset() + " has expired, and a later poll has returned the record again. Abort the"
                    + " transaction with its outputs, and process the record of that poll");
        }
        renewals.acknowledge(RecordPosition.of(record), type, as -> client.acknowledge(record, as));
        if (type == AcknowledgeType.RENEW) {
            acquisitions.watch(record);
        }
    }

    public void acknowledge(RecordPosition record, AcknowledgeType type) {
        renewals.acknowledge(
                record, type, as -> client.acknowledge(record.topic(), record.partition(), record.offset(), as));
    }

    /** {@return an error only if this version of kafka-clients has unsupported internals} */
    public TxnResult<ShareAcknowledgements> acknowledgementsForTransaction() {
        return acknowledgementsForTransaction(null);
    }

    /** With a history, the transaction checks that the acknowledgements belong to its outputs. */
    public TxnResult<ShareAcknowledgements> acknowledgementsForTransaction(@Nullable AcknowledgementHistory history) {
        checkAccess();
        return internals == null
                ? unsupported()
                : TxnResult.success(AcknowledgementsAccess.wrap(
                        new TakenAcknowledgements(renewals.takeOthers(internals), acquisitions, history)));
    }

    public void takeBack(ShareAcknowledgements acknowledgements) {
        checkAccess();
        TakenAcknowledgements contents = AcknowledgementsAccess.contents(acknowledgements);
        if (internals == null || !contents.isFrom(acquisitions)) {
            throw new IllegalArgumentException("the acknowledgements are from another consumer");
        }
        Set<TopicPartition> redelivered = contents.redeliveredPartitions();
        if (!redelivered.isEmpty()) {
            throw new IllegalStateException(
                    "the locks have expired, and a later poll has returned records of " + redelivered + " again");
        }
        internals.returnRecords(typed(contents.taken()));
    }

    /** {@return an error only if this version of kafka-clients has unsupported internals} */
    public TxnResult<ShareGroupMetadata> shareGroupMetadata() {
        checkAccess();
        return internals == null
                ? unsupported()
                : TxnResult.success(new ShareGroupMetadata(groupId, internals.memberId(), internals.memberEpoch()));
    }

    public Map<TopicIdPartition, Optional<KafkaException>> commitSync(Duration timeout) {
        Map<TopicIdPartition, Optional<KafkaException>> errors = client.commitSync(timeout);
        renewals.sent();
        return errors;
    }

    /** {@return the duration of the acquisition locks of the last poll; empty before the first poll} */
    public Optional<Integer> acquisitionLockTimeoutMs() {
        return client.acquisitionLockTimeoutMs();
    }

    public Map<MetricName, ? extends Metric> metrics() {
        return client.metrics();
    }

    public void wakeup() {
        client.wakeup();
    }

    public void close(Duration timeout) {
        client.close(timeout);
    }

    @Override
    public void close() {
        client.close();
    }

    /** Any method of the client throws an exception if the client is closed, or if another thread uses it. */
    private void checkAccess() {
        client.subscription();
    }

    private <T> TxnResult<T> unsupported() {
        return TxnResult.failure(ErrorClassifier.classify(
                Operation.SEND_SHARE_ACKNOWLEDGEMENTS, Objects.requireNonNull(unsupported), Condition.USABLE));
    }

    @SuppressWarnings("unchecked") // The caller has checked that they are from this consumer.
    private static <K, V> Map<TopicIdPartition, PartitionAcknowledgements<K, V>> typed(
            Map<TopicIdPartition, ? extends PartitionAcknowledgements<?, ?>> taken) {
        return (Map<TopicIdPartition, PartitionAcknowledgements<K, V>>) taken;
    }
}
