package io.github.kafkatxn.cluster.internal.api;

import io.github.kafkatxn.cluster.internal.metadata.PartitionInfo;
import io.github.kafkatxn.cluster.internal.wire.VersionRange;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.NodeEndpoint;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;

/**
 * Fetch (key 1).
 *
 * <p><b>Versions</b>: 4-18. From version 7 on with fetch sessions (KIP-227), from 13 on with topic ids. From 16 on the
 * response names the current leader with NOT_LEADER_OR_FOLLOWER and FENCED_LEADER_EPOCH (KIP-951).
 *
 * <p><b>Behaviour</b>: waits until the minimum number of bytes is available, for at most the requested time. This time
 * is real time, not the cluster's clock. A size limit may cut off the last batch, but the first batch of a response is
 * always complete. With read_committed the response ends at the last stable offset and lists the aborted transactions.
 * An incremental response omits partitions that have not changed.
 *
 * <p><b>Left out</b>: replication (a follower gets the same response as a consumer); fetching from the nearest replica;
 * tiered storage; quotas. If a node has too many sessions, a new one replaces only a session that was idle for two
 * minutes. A broker also considers the size of the sessions.
 */
final class FetchHandler implements ApiHandler<FetchRequestData> {
    private final NodeContext node;
    private final FetchSessions sessions;

    FetchHandler(NodeContext node) {
        this.node = node;
        this.sessions = new FetchSessions(node);
    }

    @Override
    public short key() {
        return ApiMessageType.FETCH.apiKey();
    }

    @Override
    public VersionRange versions() {
        return VersionRange.allOf(ApiMessageType.FETCH);
    }

    @Override
    public void handle(Call<FetchRequestData> call) {
        FetchRequestData request = call.request();
        FetchSessions.FetchContext context = sessions.newContext(request, call.version());
        if (context.error() != Errors.NONE) {
            call.answer(new FetchResponseData().setErrorCode(context.error().code()));
            return;
        }
        List<FetchTarget> readable = new ArrayList<>();
        List<FetchReader.PartitionResult> failed = new ArrayList<>();
        for (FetchTarget target : context.targets()) {
            Errors error = check(call.principal(), target);
            if (error == Errors.NONE) {
                readable.add(target);
            } else {
                failed.add(new FetchReader.PartitionResult(
                        target, FetchReader.failed(target.key().partition(), error)));
            }
        }
        int maxBytes = (int) Math.min(request.maxBytes(), node.settings().number("fetch.max.bytes"));
        boolean readCommitted = request.isolationLevel() == IsolationLevel.READ_COMMITTED.id();
        FetchReader reader = new FetchReader(node, readCommitted, maxBytes);
        new PendingFetch(node, call, reader, readable, Math.min(request.minBytes(), maxBytes), result -> {
                    List<FetchReader.PartitionResult> partitions = new ArrayList<>(result.partitions());
                    partitions.addAll(failed);
                    answer(call, context, partitions);
                })
                .start(request.maxWaitMs());
    }

    private Errors check(String principal, FetchTarget target) {
        String topic = target.topic();
        if (topic == null) {
            return Errors.UNKNOWN_TOPIC_ID;
        }
        if (!node.authorizer().allows(principal, AclOperation.READ, ResourceType.TOPIC, topic)) {
            return Errors.TOPIC_AUTHORIZATION_FAILED;
        }
        boolean exists = node.image().get().partition(target.partition()).isPresent();
        return exists ? Errors.NONE : Errors.UNKNOWN_TOPIC_OR_PARTITION;
    }

    private void answer(
            Call<FetchRequestData> call,
            FetchSessions.FetchContext context,
            List<FetchReader.PartitionResult> partitions) {
        FetchResponseData response = new FetchResponseData();
        List<FetchReader.PartitionResult> included = partitions;
        FetchSession session = context.session();
        if (session != null) {
            response.setSessionId(session.id());
            if (session.epoch() != FetchSession.next(call.request().sessionEpoch())) {
                call.answer(response.setErrorCode(Errors.INVALID_FETCH_SESSION_EPOCH.code()));
                return;
            }
            included = new ArrayList<>();
            for (FetchReader.PartitionResult partition : partitions) {
                if (partition.target().updateSent(partition.data())) {
                    included.add(partition);
                    if (partition.data().records().sizeInBytes() > 0) {
                        session.moveToEnd(partition.target());
                    }
                }
            }
        } else if (context.opensSession()) {
            sessions.open(context.targets(), call.version()).ifPresent(opened -> response.setSessionId(opened.id()));
            partitions.forEach(partition -> partition.target().updateSent(partition.data()));
        }
        encode(response, included, call.version() >= 16);
        call.answer(response);
    }

    private void encode(
            FetchResponseData response, List<FetchReader.PartitionResult> partitions, boolean returnsLeaders) {
        Leaders.Hints hints = new Leaders(node).hints();
        FetchTarget.Key last = null;
        for (FetchReader.PartitionResult partition : partitions) {
            FetchTarget.Key key = partition.target().key();
            if (last == null
                    || !last.topicId().equals(key.topicId())
                    || !last.topic().equals(key.topic())) {
                response.responses()
                        .add(new FetchableTopicResponse()
                                .setTopicId(key.topicId())
                                .setTopic(key.topic()));
            }
            last = key;
            if (returnsLeaders && isWrongLeader(partition)) {
                PartitionInfo info = hints.of(partition.target().partition());
                partition.data().currentLeader().setLeaderId(info.leader()).setLeaderEpoch(info.leaderEpoch());
            }
            response.responses().getLast().partitions().add(partition.data());
        }
        hints.nodes()
                .forEach(leader -> response.nodeEndpoints()
                        .add(new NodeEndpoint()
                                .setNodeId(leader.id())
                                .setHost(leader.host())
                                .setPort(leader.port())));
    }

    private static boolean isWrongLeader(FetchReader.PartitionResult partition) {
        Errors error = Errors.forCode(partition.data().errorCode());
        return error == Errors.NOT_LEADER_OR_FOLLOWER || error == Errors.FENCED_LEADER_EPOCH;
    }
}
