package io.github.kafkatxn.cluster.internal.api;

import io.github.kafkatxn.cluster.internal.api.ShareRequests.Target;
import io.github.kafkatxn.cluster.internal.api.ShareSessions.PartitionId;
import io.github.kafkatxn.cluster.internal.log.LedPartition;
import io.github.kafkatxn.cluster.internal.metadata.PartitionInfo;
import io.github.kafkatxn.cluster.internal.share.Acknowledgement;
import io.github.kafkatxn.cluster.internal.wire.VersionRange;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData.NodeEndpoint;
import org.apache.kafka.common.message.ShareFetchResponseData.PartitionData;
import org.apache.kafka.common.message.ShareFetchResponseData.ShareFetchableTopicResponse;
import org.apache.kafka.common.protocol.Errors;

/**
 * ShareFetch (key 78, KIP-932).
 *
 * <p><b>Versions</b>: 1-2. Version 2 has the acquire mode (KIP-1206) and can renew acquisition locks (KIP-1222).
 *
 * <p><b>Behaviour</b>: works in share sessions. The node processes the acknowledgements first, then waits for records;
 * this wait follows the machine's clock, not the clock of the cluster. The response omits partitions without records,
 * errors or acknowledgements, unless they are new in the session.
 *
 * <p><b>Left out</b>: throttling; the maximum bytes of single partitions, which no client sets.
 */
final class ShareFetchHandler implements ApiHandler<ShareFetchRequestData> {
    /** The acquire mode that splits batches so that a fetch never acquires more than the maximum number of records. */
    static final byte RECORD_LIMIT = 1;

    private final NodeContext node;
    private final ShareSessions sessions;

    ShareFetchHandler(NodeContext node, ShareSessions sessions) {
        this.node = node;
        this.sessions = sessions;
    }

    @Override
    public short key() {
        return ApiMessageType.SHARE_FETCH.apiKey();
    }

    @Override
    public VersionRange versions() {
        return VersionRange.allOf(ApiMessageType.SHARE_FETCH);
    }

    @Override
    public void handle(Call<ShareFetchRequestData> call) {
        ShareFetchRequestData request = call.request();
        Map<PartitionId, List<Acknowledgement>> acknowledgements = acknowledgements(request);
        Errors error = check(call, !acknowledgements.isEmpty());
        if (error != Errors.NONE) {
            refuse(call, error);
            return;
        }
        ShareSessions.Member member =
                new ShareSessions.Member(request.groupId(), request.memberId(), request.shareSessionEpoch());
        ShareSessions.SessionPartitions session = sessions.fetch(call, member, requested(request), forgotten(request));
        if (session.error() != Errors.NONE) {
            refuse(call, session.error());
            return;
        }
        if (request.shareAcquireMode() < 0 || request.shareAcquireMode() > RECORD_LIMIT) {
            refuse(call, Errors.UNKNOWN_SERVER_ERROR);
            return;
        }
        new ShareAcknowledger(node, call, member, request.isRenewAck()).process(acknowledgements, acknowledged -> {
            if (request.shareSessionEpoch() == ShareSessions.FINAL) {
                sessions.end(member);
                answer(call, session, Map.of(), acknowledged);
            } else if (request.maxBytes() <= 0 || request.maxRecords() <= 0) {
                answer(call, session, Map.of(), acknowledged);
            } else {
                fetch(call, session, acknowledged);
            }
        });
    }

    private Errors check(Call<ShareFetchRequestData> call, boolean acknowledges) {
        ShareFetchRequestData request = call.request();
        Errors error = ShareRequests.checkMember(node, call, request.groupId(), request.memberId());
        if (error != Errors.NONE) {
            return error;
        }
        boolean fetches =
                request.maxWaitMs() > 0 || request.minBytes() > 0 || request.maxBytes() > 0 || request.maxRecords() > 0;
        return (request.isRenewAck() && fetches)
                        || (acknowledges && request.shareSessionEpoch() == ShareSessions.INITIAL)
                ? Errors.INVALID_REQUEST
                : Errors.NONE;
    }

    private void fetch(
            Call<ShareFetchRequestData> call,
            ShareSessions.SessionPartitions session,
            Map<PartitionId, Errors> acknowledged) {
        // Each fetch starts with another partition, so that no partition starves.
        List<PartitionId> rotated = new ArrayList<>(session.partitions());
        Collections.rotate(rotated, -call.request().shareSessionEpoch());
        Map<PartitionId, LedPartition> led = new LinkedHashMap<>();
        Map<PartitionId, PartitionData> refused = new LinkedHashMap<>();
        for (PartitionId partitionId : rotated) {
            Target target = ShareRequests.target(node, call, partitionId.topicId(), partitionId.partition());
            if (target.led() != null) {
                led.put(partitionId, target.led());
            } else {
                refused.put(
                        partitionId,
                        PendingShareFetch.empty(partitionId.partition())
                                .setErrorCode(target.error().code()));
            }
        }
        new PendingShareFetch(node, call, results -> {
                    Map<PartitionId, PartitionData> all = new LinkedHashMap<>(refused);
                    all.putAll(results);
                    answer(call, session, all, acknowledged);
                })
                .start(led, refused.isEmpty() ? call.request().maxWaitMs() : 0);
    }

    private void answer(
            Call<ShareFetchRequestData> call,
            ShareSessions.SessionPartitions session,
            Map<PartitionId, PartitionData> fetched,
            Map<PartitionId, Errors> acknowledged) {
        ShareFetchResponseData response = new ShareFetchResponseData()
                .setAcquisitionLockTimeoutMs(
                        ShareRequests.lockDurationMs(node, call.request().groupId()));
        Map<PartitionId, PartitionData> all = new LinkedHashMap<>(fetched);
        acknowledged.forEach((partitionId, error) -> all.computeIfAbsent(
                        partitionId, _ -> PendingShareFetch.empty(partitionId.partition()))
                .setAcknowledgeErrorCode(error.code()));
        Leaders.Hints hints = new Leaders(node).hints();
        all.forEach((partitionId, data) -> {
            boolean include = data.errorCode() != 0
                    || data.records().sizeInBytes() > 0
                    || !data.acquiredRecords().isEmpty()
                    || acknowledged.containsKey(partitionId)
                    || session.added().contains(partitionId);
            if (include) {
                addLeader(hints, partitionId, data);
                topic(response, partitionId).partitions().add(data);
            }
        });
        hints.nodes()
                .forEach(leader -> response.nodeEndpoints()
                        .add(new NodeEndpoint()
                                .setNodeId(leader.id())
                                .setHost(leader.host())
                                .setPort(leader.port())));
        call.answer(response);
    }

    private void addLeader(Leaders.Hints hints, PartitionId partitionId, PartitionData data) {
        boolean otherLeader = data.errorCode() == Errors.NOT_LEADER_OR_FOLLOWER.code()
                || data.acknowledgeErrorCode() == Errors.NOT_LEADER_OR_FOLLOWER.code();
        if (otherLeader) {
            node.image().get().topic(partitionId.topicId()).ifPresent(topic -> {
                PartitionInfo info = hints.of(new TopicPartition(topic.name(), partitionId.partition()));
                data.currentLeader().setLeaderId(info.leader()).setLeaderEpoch(info.leaderEpoch());
            });
        }
    }

    private static ShareFetchableTopicResponse topic(ShareFetchResponseData response, PartitionId partitionId) {
        return Optional.ofNullable(response.responses().find(partitionId.topicId()))
                .orElseGet(() -> {
                    ShareFetchableTopicResponse added =
                            new ShareFetchableTopicResponse().setTopicId(partitionId.topicId());
                    response.responses().add(added);
                    return added;
                });
    }

    private static void refuse(Call<ShareFetchRequestData> call, Errors error) {
        call.answer(new ShareFetchResponseData().setErrorCode(error.code()).setErrorMessage(error.message()));
    }

    private static List<PartitionId> requested(ShareFetchRequestData request) {
        List<PartitionId> requested = new ArrayList<>();
        request.topics()
                .forEach(topic -> topic.partitions()
                        .forEach(partition ->
                                requested.add(new PartitionId(topic.topicId(), partition.partitionIndex()))));
        return requested;
    }

    private static List<PartitionId> forgotten(ShareFetchRequestData request) {
        List<PartitionId> forgotten = new ArrayList<>();
        request.forgottenTopicsData()
                .forEach(topic ->
                        topic.partitions().forEach(index -> forgotten.add(new PartitionId(topic.topicId(), index))));
        return forgotten;
    }

    private static Map<PartitionId, List<Acknowledgement>> acknowledgements(ShareFetchRequestData request) {
        Map<PartitionId, List<Acknowledgement>> acknowledgements = new LinkedHashMap<>();
        request.topics()
                .forEach(topic -> topic.partitions().forEach(partition -> {
                    if (!partition.acknowledgementBatches().isEmpty()) {
                        acknowledgements.put(
                                new PartitionId(topic.topicId(), partition.partitionIndex()),
                                partition.acknowledgementBatches().stream()
                                        .map(batch -> new Acknowledgement(
                                                batch.firstOffset(), batch.lastOffset(), batch.acknowledgeTypes()))
                                        .toList());
                    }
                }));
        return acknowledgements;
    }
}
