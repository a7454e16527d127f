package io.github.kafkatxn.cluster.internal.api;

import io.github.kafkatxn.cluster.internal.log.AppendRules;
import io.github.kafkatxn.cluster.internal.log.Appended;
import io.github.kafkatxn.cluster.internal.log.LedPartition;
import io.github.kafkatxn.cluster.internal.log.Verification;
import io.github.kafkatxn.cluster.internal.metadata.InternalTopics;
import io.github.kafkatxn.cluster.internal.metadata.PartitionInfo;
import io.github.kafkatxn.cluster.internal.metadata.TopicInfo;
import io.github.kafkatxn.cluster.internal.txn.PartitionVerification.Mode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.RecordBatch;

/**
 * Appends the batches of one produce request. Transactional batches are first verified with the transaction
 * coordinator, in one request for all partitions. Then each partition succeeds or fails on its own.
 */
final class ProduceAppender {
    private static final String ADMIN_CLIENT = "__admin_client";
    private static final Set<Errors> COORDINATOR_ERRORS = Set.of(
            Errors.NETWORK_EXCEPTION,
            Errors.COORDINATOR_LOAD_IN_PROGRESS,
            Errors.COORDINATOR_NOT_AVAILABLE,
            Errors.NOT_COORDINATOR);
    /** Errors of checks that come before the log is read: the response has no log start offset. */
    private static final Set<Errors> WITHOUT_LOG_START_OFFSET =
            Set.of(Errors.MESSAGE_TOO_LARGE, Errors.CORRUPT_MESSAGE);

    private final NodeContext node;
    private final Leaders leaders;
    private final Call<ProduceRequestData> call;
    private final List<PartitionAppend> appends;
    private final Runnable done;
    private long retriedMs;

    ProduceAppender(NodeContext node, Call<ProduceRequestData> call, List<PartitionAppend> appends, Runnable done) {
        this.node = node;
        this.leaders = new Leaders(node);
        this.call = call;
        this.appends = appends;
        this.done = done;
    }

    /**
     * Starts the appends. Calls {@code done} when all partitions have a result, possibly before this method returns.
     */
    void start() {
        boolean verifies = addsPartitions() || node.settings().flag("transaction.partition.verification.enable");
        String transactionalId = call.request().transactionalId();
        if (transactionalId == null || !verifies) {
            appendPending();
        } else {
            verify(transactionalId);
        }
    }

    private boolean addsPartitions() {
        return call.version() >= 12;
    }

    private Mode mode() {
        if (addsPartitions()) {
            return Mode.ADD;
        }
        return call.version() == 11 ? Mode.VERIFY_OR_ABORTABLE : Mode.VERIFY_OR_INVALID_TXN_STATE;
    }

    private void verify(String transactionalId) {
        Map<TopicPartition, Errors> errors = new LinkedHashMap<>();
        List<PartitionAppend> toVerify = new ArrayList<>();
        for (PartitionAppend append : appends) {
            if (append.isPending() && append.isTransactional()) {
                Verification verification = startVerification(append);
                append.setGuard(verification.guard());
                if (verification.error() != Errors.NONE) {
                    errors.put(append.partition().topicPartition(), verification.error());
                } else if (verification.needed()) {
                    toVerify.add(append);
                }
            }
        }
        if (toVerify.isEmpty()) {
            onVerified(transactionalId, errors);
            return;
        }
        RecordBatch first = toVerify.getFirst().batch();
        node.verification()
                .verify(
                        mode(),
                        transactionalId,
                        first.producerId(),
                        first.producerEpoch(),
                        toVerify.stream()
                                .map(append -> append.partition().topicPartition())
                                .toList(),
                        call.guarded(answers -> {
                            errors.putAll(answers);
                            onVerified(transactionalId, errors);
                        }));
    }

    private Verification startVerification(PartitionAppend append) {
        TopicPartition partition = append.partition().topicPartition();
        Errors error = leaders.check(partition, RecordBatch.NO_PARTITION_LEADER_EPOCH);
        if (error != Errors.NONE) {
            return Verification.refused(error, error.message());
        }
        RecordBatch batch = append.batch();
        return leaders.get(partition)
                .startVerification(batch.producerId(), batch.producerEpoch(), batch.baseSequence(), addsPartitions());
    }

    /**
     * Appends the verified batches. A producer may start its next transaction while the markers of the last one are
     * being written. As in Kafka, the leader then retries the verification for a short time.
     */
    private void onVerified(String transactionalId, Map<TopicPartition, Errors> errors) {
        long backoff = node.settings().number("add.partitions.to.txn.retry.backoff.ms");
        if (addsPartitions()
                && errors.containsValue(Errors.CONCURRENT_TRANSACTIONS)
                && retriedMs < node.settings().number("add.partitions.to.txn.retry.backoff.max.ms")) {
            retriedMs += backoff;
            node.loop().afterRealTime(backoff, call.guarded(() -> verify(transactionalId)));
            return;
        }
        for (PartitionAppend append : appends) {
            Errors error = errors.getOrDefault(append.partition().topicPartition(), Errors.NONE);
            if (append.isPending() && error != Errors.NONE) {
                refuse(append, error);
            }
        }
        appendPending();
    }

    /**
     * Producers cannot look up a new coordinator while they send records. Errors of the coordinator are therefore
     * reported as NOT_ENOUGH_REPLICAS, on which the producer retries.
     */
    private void refuse(PartitionAppend append, Errors error) {
        boolean writingMarkers = error == Errors.CONCURRENT_TRANSACTIONS && !addsPartitions();
        if (COORDINATOR_ERRORS.contains(error) || writingMarkers) {
            append.refused(
                    Errors.NOT_ENOUGH_REPLICAS,
                    "Could not verify the transaction with its coordinator: " + error.name());
        } else if (error == Errors.INVALID_TXN_STATE) {
            append.refused(error, "The partition was not added to the transaction");
        } else {
            append.refused(error);
        }
    }

    private void appendPending() {
        for (PartitionAppend append : appends) {
            if (append.isPending()) {
                write(append);
            }
        }
        done.run();
    }

    private void write(PartitionAppend append) {
        TopicPartition partition = append.partition().topicPartition();
        short acks = call.request().acks();
        if (acks < -1 || acks > 1) {
            append.refused(Errors.INVALID_REQUIRED_ACKS);
            return;
        }
        if (InternalTopics.contains(partition.topic()) && !call.clientId().equals(ADMIN_CLIENT)) {
            append.refused(Errors.INVALID_TOPIC_EXCEPTION);
            return;
        }
        Errors error = leaders.check(partition, RecordBatch.NO_PARTITION_LEADER_EPOCH);
        if (error != Errors.NONE) {
            append.refused(error);
            return;
        }
        TopicInfo topic = node.image().get().topic(partition.topic()).orElseThrow();
        LedPartition led = leaders.get(partition);
        if (acks == -1 && !hasEnoughReplicas(topic, partition.partition())) {
            append.appended(
                    Appended.refused(
                            Errors.NOT_ENOUGH_REPLICAS, "Fewer replicas are alive than min.insync.replicas requires"),
                    led.log().startOffset());
            return;
        }
        led.expireProducers(
                node.settings().number("producer.id.expiration.ms"),
                node.settings().number("producer.id.expiration.check.interval.ms"));
        Appended appended =
                led.append(append.records(), AppendRules.of(topic.configs(), node.settings()), append.guard());
        append.appended(
                appended,
                WITHOUT_LOG_START_OFFSET.contains(appended.error())
                        ? PartitionAppend.UNKNOWN
                        : led.log().startOffset());
    }

    private boolean hasEnoughReplicas(TopicInfo topic, int index) {
        String topicSetting = topic.configs().get(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG);
        long needed =
                topicSetting == null ? node.settings().number("min.insync.replicas") : Long.parseLong(topicSetting);
        PartitionInfo partition = topic.partition(index).orElseThrow();
        long alive = partition.replicas().stream()
                .filter(node.image().get()::isAlive)
                .count();
        return alive >= Math.min(needed, partition.replicas().size());
    }
}
