package io.github.kafkatxn.cluster.internal.api;

import io.github.kafkatxn.cluster.internal.api.ShareRequests.Target;
import io.github.kafkatxn.cluster.internal.log.LedPartition;
import io.github.kafkatxn.cluster.internal.metadata.InternalTopics;
import io.github.kafkatxn.cluster.internal.metadata.PartitionInfo;
import io.github.kafkatxn.cluster.internal.share.AckType;
import io.github.kafkatxn.cluster.internal.share.Acknowledgement;
import io.github.kafkatxn.cluster.internal.share.PreparedAcknowledgements;
import io.github.kafkatxn.cluster.internal.share.SharePartitionKey;
import io.github.kafkatxn.cluster.internal.share.TxnProducer;
import io.github.kafkatxn.cluster.internal.txn.PartitionVerification.Mode;
import io.github.kafkatxn.cluster.internal.wire.TxnShareAcknowledgeData;
import io.github.kafkatxn.cluster.internal.wire.TxnShareAcknowledgeData.Partition;
import io.github.kafkatxn.cluster.internal.wire.TxnShareAcknowledgeData.PartitionResult;
import io.github.kafkatxn.cluster.internal.wire.TxnShareAcknowledgeData.Request;
import io.github.kafkatxn.cluster.internal.wire.TxnShareAcknowledgeData.Response;
import io.github.kafkatxn.cluster.internal.wire.TxnShareAcknowledgeData.TopicResult;
import io.github.kafkatxn.cluster.internal.wire.VersionRange;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;

/**
 * TxnShareAcknowledge (key 95, KIP-1289, a draft).
 *
 * <p><b>Versions</b>: 0, if {@code share.version} is 3.
 *
 * <p><b>Behaviour</b>: needs WRITE on the transactional id and READ on the group and the topics. The node asks the
 * group coordinator about the member: an unknown member gets UNKNOWN_MEMBER_ID, another member epoch
 * STALE_MEMBER_EPOCH, both for the whole request. Each partition then succeeds or fails on its own; within a partition,
 * all acknowledgements are accepted or none. A record that the member has not acquired, or whose delivery is complete,
 * gets INVALID_RECORD_STATE. The node adds the partitions of {@code __share_group_state} to the transaction before it
 * stages the acknowledgements. The records are then in state TX_PENDING until the transaction ends. A repeated request
 * gets the same response.
 *
 * <p><b>Left out</b>: throttling.
 */
final class TxnShareAcknowledgeHandler implements ApiHandler<Request> {
    private final NodeContext node;
    private final ShareMembership membership;

    TxnShareAcknowledgeHandler(NodeContext node) {
        this.node = node;
        this.membership = new ShareMembership(node);
    }

    @Override
    public short key() {
        return TxnShareAcknowledgeData.KEY;
    }

    @Override
    public VersionRange versions() {
        return VersionRange.of(TxnShareAcknowledgeData.VERSION, TxnShareAcknowledgeData.VERSION);
    }

    @Override
    public void handle(Call<Request> call) {
        Request request = call.request();
        String transactionalId = request.transactionalId();
        if (transactionalId == null || transactionalId.isEmpty()) {
            refuse(call, Errors.INVALID_REQUEST);
            return;
        }
        if (!node.authorizer()
                .allows(call.principal(), AclOperation.WRITE, ResourceType.TRANSACTIONAL_ID, transactionalId)) {
            refuse(call, Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
            return;
        }
        Errors error = ShareRequests.checkMember(node, call, request.groupId(), request.memberId());
        if (error != Errors.NONE) {
            refuse(call, error);
            return;
        }
        TxnProducer producer = new TxnProducer(transactionalId, request.producerId(), request.producerEpoch());
        membership.check(request.groupId(), request.memberId(), request.memberEpoch(), checked -> {
            if (checked == Errors.NONE) {
                plan(call, producer);
            } else {
                refuse(call, checked);
            }
        });
    }

    private static void refuse(Call<Request> call, Errors error) {
        call.answer(new Response(0, error.code(), List.of()));
    }

    /** Checks the acknowledgements of each partition. Loads share partitions that this node has not used yet. */
    private void plan(Call<Request> call, TxnProducer producer) {
        Map<SharePartitionKey, Errors> results = new LinkedHashMap<>();
        List<PreparedAcknowledgements> plans = new ArrayList<>();
        PendingOperations pending =
                new PendingOperations(call.guarded(() -> addToTransaction(call, producer, plans, results)));
        call.request()
                .topics()
                .forEach(topic -> topic.partitions().forEach(partition -> {
                    pending.add();
                    SharePartitionKey key =
                            new SharePartitionKey(call.request().groupId(), topic.topicId(), partition.index());
                    results.put(key, Errors.NONE);
                    plan(
                            call,
                            producer,
                            key,
                            partition,
                            plan -> {
                                plans.add(plan);
                                pending.complete();
                            },
                            error -> {
                                results.put(key, error);
                                pending.complete();
                            });
                }));
        pending.complete();
    }

    private void plan(
            Call<Request> call,
            TxnProducer producer,
            SharePartitionKey key,
            Partition requested,
            Consumer<PreparedAcknowledgements> planned,
            Consumer<Errors> refused) {
        Target target = ShareRequests.target(node, call, key.topicId(), key.partition());
        LedPartition led = target.led();
        List<Acknowledgement> batches = requested.batches().stream()
                .map(batch -> new Acknowledgement(batch.firstOffset(), batch.lastOffset(), batch.types()))
                .toList();
        if (led == null) {
            refused.accept(target.error());
        } else if (!Acknowledgement.invalidReason(batches, AckType.REJECT, false)
                .isEmpty()) {
            refused.accept(Errors.INVALID_REQUEST);
        } else {
            node.share().partitions().load(key.group(), led, (error, share) -> {
                if (share == null) {
                    refused.accept(error);
                    return;
                }
                PreparedAcknowledgements plan = share.prepare(call.request().memberId(), producer, batches);
                if (plan.error() == Errors.NONE) {
                    planned.accept(plan);
                } else {
                    refused.accept(plan.error());
                }
            });
        }
    }

    /** Adds the partitions of {@code __share_group_state} to the transaction. */
    private void addToTransaction(
            Call<Request> call,
            TxnProducer producer,
            List<PreparedAcknowledgements> plans,
            Map<SharePartitionKey, Errors> results) {
        if (plans.isEmpty()) {
            answer(call, results);
            return;
        }
        List<TopicPartition> statePartitions = plans.stream()
                .map(plan -> statePartition(plan.key()))
                .distinct()
                .toList();
        node.verification()
                .verify(
                        Mode.ADD,
                        producer.transactionalId(),
                        producer.id(),
                        producer.epoch(),
                        statePartitions,
                        call.guarded(errors -> stage(call, plans, errors, results)));
    }

    private TopicPartition statePartition(SharePartitionKey key) {
        int index = node.share()
                .coordinator()
                .partitionOf(key)
                .map(PartitionInfo::index)
                .orElseThrow();
        return new TopicPartition(InternalTopics.SHARE_STATE, index);
    }

    private void stage(
            Call<Request> call,
            List<PreparedAcknowledgements> plans,
            Map<TopicPartition, Errors> addResults,
            Map<SharePartitionKey, Errors> results) {
        PendingOperations pending = new PendingOperations(call.guarded(() -> answer(call, results)));
        for (PreparedAcknowledgements plan : plans) {
            Errors error = addResults.getOrDefault(statePartition(plan.key()), Errors.NONE);
            if (error != Errors.NONE) {
                plan.discard();
                results.put(plan.key(), toClient(error));
                continue;
            }
            pending.add();
            plan.stage(staged -> {
                results.put(plan.key(), toClient(staged));
                pending.complete();
            });
        }
        pending.complete();
    }

    /**
     * Maps errors of the transaction coordinator. Clients send this request to a partition leader and cannot look up
     * the coordinator for it, so they get COORDINATOR_NOT_AVAILABLE instead of NOT_COORDINATOR.
     */
    private static Errors toClient(Errors error) {
        return switch (error) {
            case NOT_COORDINATOR, NETWORK_EXCEPTION -> Errors.COORDINATOR_NOT_AVAILABLE;
            default -> error;
        };
    }

    private static void answer(Call<Request> call, Map<SharePartitionKey, Errors> results) {
        Map<Uuid, List<PartitionResult>> topics = new LinkedHashMap<>();
        results.forEach((key, error) -> topics.computeIfAbsent(key.topicId(), _ -> new ArrayList<>())
                .add(new PartitionResult(
                        key.partition(), error.code(), error == Errors.NONE ? null : error.message())));
        List<TopicResult> answered = new ArrayList<>();
        topics.forEach((id, partitions) -> answered.add(new TopicResult(id, partitions)));
        call.answer(new Response(0, Errors.NONE.code(), answered));
    }
}
