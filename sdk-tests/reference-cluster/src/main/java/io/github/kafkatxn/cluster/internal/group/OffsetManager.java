package io.github.kafkatxn.cluster.internal.group;

import io.github.kafkatxn.cluster.internal.group.Group.Committer;
import io.github.kafkatxn.cluster.internal.log.Verification;
import io.github.kafkatxn.cluster.internal.log.VerificationGuard;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.StaleMemberEpochException;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetCommitResponseData.OffsetCommitResponsePartition;
import org.apache.kafka.common.message.OffsetCommitResponseData.OffsetCommitResponseTopic;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.OffsetDeleteResponseData.OffsetDeleteResponsePartition;
import org.apache.kafka.common.message.OffsetDeleteResponseData.OffsetDeleteResponseTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartitions;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopics;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData.TxnOffsetCommitResponsePartition;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData.TxnOffsetCommitResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Handles OffsetCommit, TxnOffsetCommit, OffsetFetch and OffsetDelete. The caller has checked that the topics and
 * partitions of a request exist, and has set both the names and the ids of the topics. Errors that concern a whole
 * request are thrown as an {@link ApiException}.
 */
public final class OffsetManager {
    private final GroupStore store;
    private final ClassicProtocol classic;

    OffsetManager(GroupStore store, ClassicProtocol classic) {
        this.store = store;
        this.classic = classic;
    }

    /**
     * Handles OffsetCommit.
     *
     * @param caller the client
     * @param request the request
     * @return the response
     */
    public OffsetCommitResponseData commit(Caller caller, OffsetCommitRequestData request) {
        Committer committer = new Committer(
                request.memberId(),
                request.groupInstanceId(),
                request.generationIdOrMemberEpoch(),
                false,
                caller.version());
        Group group = findOrCreateGroup(request.groupId(), committer, caller.version() >= 9);
        ValidOffsets valid = new ValidOffsets(group.checkCommit(committer));
        classic.restartSession(group, request.memberId());
        OffsetCommitResponseData response = new OffsetCommitResponseData();
        request.topics().forEach(topic -> {
            OffsetCommitResponseTopic result =
                    new OffsetCommitResponseTopic().setName(topic.name()).setTopicId(topic.topicId());
            topic.partitions().forEach(partition -> {
                Errors error = valid.validateAndAdd(
                        topic.topicId(),
                        new TopicPartition(topic.name(), partition.partitionIndex()),
                        partition.committedOffset(),
                        partition.committedLeaderEpoch(),
                        partition.committedMetadata());
                result.partitions()
                        .add(new OffsetCommitResponsePartition()
                                .setPartitionIndex(partition.partitionIndex())
                                .setErrorCode(error.code()));
            });
            response.topics().add(result);
        });
        store.commit(group.id(), valid.offsets);
        return response;
    }

    /**
     * Prepares a TxnOffsetCommit.
     *
     * @param producerId the producer id of the transaction
     * @param producerEpoch the producer epoch
     * @param epochBump whether the request uses transaction version 2
     * @return whether the transaction coordinator must first verify that this partition belongs to the transaction
     */
    public Verification startVerification(long producerId, short producerEpoch, boolean epochBump) {
        return store.startVerification(producerId, producerEpoch, epochBump);
    }

    /**
     * Handles TxnOffsetCommit, after the transaction coordinator has verified that this partition belongs to the
     * transaction.
     *
     * @param caller the client
     * @param request the request
     * @param guard the guard of the verification
     * @return the response
     */
    public TxnOffsetCommitResponseData commitInTransaction(
            Caller caller, TxnOffsetCommitRequestData request, VerificationGuard guard) {
        Committer committer = new Committer(
                request.memberId(),
                request.groupInstanceId(),
                request.generationIdOrMemberEpoch(),
                true,
                caller.version());
        boolean knowsMemberErrors = caller.version() >= 6;
        Group group = findOrCreateGroup(request.groupId(), committer, knowsMemberErrors);
        ValidOffsets valid = new ValidOffsets(checkInTransaction(group, committer, knowsMemberErrors));
        TxnOffsetCommitResponseData response = new TxnOffsetCommitResponseData();
        request.topics().forEach(topic -> {
            TxnOffsetCommitResponseTopic result =
                    new TxnOffsetCommitResponseTopic().setName(topic.name()).setTopicId(topic.topicId());
            topic.partitions().forEach(partition -> {
                Errors error = valid.validateAndAdd(
                        topic.topicId(),
                        new TopicPartition(topic.name(), partition.partitionIndex()),
                        partition.committedOffset(),
                        partition.committedLeaderEpoch(),
                        partition.committedMetadata());
                result.partitions()
                        .add(new TxnOffsetCommitResponsePartition()
                                .setPartitionIndex(partition.partitionIndex())
                                .setErrorCode(error.code()));
            });
            response.topics().add(result);
        });
        store.commitInTransaction(group.id(), request.producerId(), request.producerEpoch(), valid.offsets, guard);
        return response;
    }

    /**
     * Handles OffsetFetch for one group.
     *
     * @param request the group and its topics, or null topics for all
     * @param requireStable whether a partition with pending offsets gets UNSTABLE_OFFSET_COMMIT
     * @return the response
     */
    public OffsetFetchResponseGroup fetch(OffsetFetchRequestGroup request, boolean requireStable) {
        store.find(request.groupId()).ifPresent(group -> group.checkFetch(request.memberId(), request.memberEpoch()));
        OffsetFetchResponseGroup response = new OffsetFetchResponseGroup().setGroupId(request.groupId());
        if (request.topics() == null) {
            Map<TopicIdAndName, OffsetFetchResponseTopics> topics = new LinkedHashMap<>();
            store.offsets()
                    .committed(request.groupId())
                    .forEach((partition, offset) -> topics.computeIfAbsent(
                                    new TopicIdAndName(offset.topicId(), partition.topic()),
                                    topic -> new OffsetFetchResponseTopics()
                                            .setName(topic.name())
                                            .setTopicId(topic.id()))
                            .partitions()
                            .add(partitionResponse(request.groupId(), partition, offset, requireStable)));
            response.topics().addAll(topics.values());
            return response;
        }
        for (OffsetFetchRequestTopics topic : request.topics()) {
            OffsetFetchResponseTopics result =
                    new OffsetFetchResponseTopics().setName(topic.name()).setTopicId(topic.topicId());
            for (int index : topic.partitionIndexes()) {
                TopicPartition partition = new TopicPartition(topic.name(), index);
                CommittedOffset offset = store.offsets().find(request.groupId(), partition);
                CommittedOffset visible = offset == null || !offset.belongsTo(topic.topicId()) ? null : offset;
                result.partitions().add(partitionResponse(request.groupId(), partition, visible, requireStable));
            }
            response.topics().add(result);
        }
        return response;
    }

    /**
     * Handles OffsetDelete.
     *
     * @param request the request
     * @return the response
     */
    public OffsetDeleteResponseData delete(OffsetDeleteRequestData request) {
        Group group = store.find(request.groupId()).orElseThrow(Errors.GROUP_ID_NOT_FOUND::exception);
        group.checkOffsetDelete();
        OffsetDeleteResponseData response = new OffsetDeleteResponseData();
        request.topics().forEach(topic -> {
            boolean subscribed = group.isSubscribedTo(topic.name());
            OffsetDeleteResponseTopic result = new OffsetDeleteResponseTopic().setName(topic.name());
            topic.partitions().forEach(asked -> {
                TopicPartition partition = new TopicPartition(topic.name(), asked.partitionIndex());
                if (!subscribed && store.offsets().partitions(group.id()).contains(partition)) {
                    store.deleteOffset(group.id(), partition);
                }
                Errors error = subscribed ? Errors.GROUP_SUBSCRIBED_TO_TOPIC : Errors.NONE;
                result.partitions()
                        .add(new OffsetDeleteResponsePartition()
                                .setPartitionIndex(asked.partitionIndex())
                                .setErrorCode(error.code()));
            });
            response.topics().add(result);
        });
        return response;
    }

    /**
     * Finds the group. If it does not exist and the request comes from no member, creates a group that only stores
     * offsets.
     */
    private Group findOrCreateGroup(String id, Committer committer, boolean knowsMemberErrors) {
        return store.find(id).orElseGet(() -> {
            if (committer.epoch() >= 0) {
                throw (knowsMemberErrors ? Errors.GROUP_ID_NOT_FOUND : Errors.ILLEGAL_GENERATION).exception();
            }
            return store.findOrCreate(id);
        });
    }

    /** Replaces STALE_MEMBER_EPOCH with ILLEGAL_GENERATION for request versions that do not know it (KIP-1319). */
    private static CommitCheck checkInTransaction(Group group, Committer committer, boolean knowsMemberErrors) {
        if (knowsMemberErrors) {
            return group.checkCommit(committer);
        }
        CommitCheck check = replaceStaleMemberEpoch(() -> group.checkCommit(committer));
        return (topicId, partition) -> replaceStaleMemberEpoch(() -> {
            check.check(topicId, partition);
            return check;
        });
    }

    private static CommitCheck replaceStaleMemberEpoch(Supplier<CommitCheck> check) {
        try {
            return check.get();
        } catch (StaleMemberEpochException _) {
            throw Errors.ILLEGAL_GENERATION.exception();
        }
    }

    /** The valid offsets of a request. */
    private final class ValidOffsets {
        final Map<TopicPartition, CommittedOffset> offsets = new LinkedHashMap<>();
        private final CommitCheck check;

        ValidOffsets(CommitCheck check) {
            this.check = check;
        }

        /**
         * {@return the error of this partition, or NONE if its offset was added} Throws errors that concern the whole
         * request.
         */
        Errors validateAndAdd(
                Uuid topicId, TopicPartition partition, long offset, int leaderEpoch, @Nullable String metadata) {
            long limit = store.context().settings().number("offset.metadata.max.bytes");
            if (metadata != null && metadata.length() > limit) {
                return Errors.OFFSET_METADATA_TOO_LARGE;
            }
            check.check(topicId, partition.partition());
            long now = store.context().loop().millis();
            offsets.put(
                    partition,
                    new CommittedOffset(topicId, offset, leaderEpoch, metadata == null ? "" : metadata, now, -1));
            return Errors.NONE;
        }
    }

    private OffsetFetchResponsePartitions partitionResponse(
            String group, TopicPartition partition, @Nullable CommittedOffset offset, boolean requireStable) {
        OffsetFetchResponsePartitions result =
                new OffsetFetchResponsePartitions().setPartitionIndex(partition.partition());
        if (requireStable && store.offsets().hasPending(group, partition)) {
            return result.setErrorCode(Errors.UNSTABLE_OFFSET_COMMIT.code())
                    .setCommittedOffset(-1)
                    .setCommittedLeaderEpoch(-1)
                    .setMetadata("");
        }
        if (offset == null) {
            return result.setCommittedOffset(-1).setCommittedLeaderEpoch(-1).setMetadata("");
        }
        return result.setCommittedOffset(offset.offset())
                .setCommittedLeaderEpoch(offset.leaderEpoch())
                .setMetadata(offset.metadata());
    }

    private record TopicIdAndName(Uuid id, String name) {}
}
