package io.github.kafkatxn.internal.engine;

import io.github.kafkatxn.internal.config.ClientSettings;
import io.github.kafkatxn.internal.time.Deadline;
import io.github.kafkatxn.internal.wire.BrokerConnections;
import io.github.kafkatxn.internal.wire.GroupCoordinators;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.common.Cluster;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData.MemberIdentity;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest;
import org.apache.kafka.common.requests.LeaveGroupRequest;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.MetadataResponse;
import org.apache.kafka.common.requests.ShareGroupHeartbeatRequest;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A group member whose consumer was closed after a refused login or a missing permission.
 *
 * <p>The consumer could not leave its group, which would keep its partitions until the session timeout. And a new
 * consumer must not join before it can read. Each failed attempt would rebalance the group, or increase the delivery
 * count of the records that it has acquired from other topics or brokers.
 */
public final class RefusedMember {
    private static final Logger LOG = LoggerFactory.getLogger(RefusedMember.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final ClientSettings consumer;
    private final String group;
    private final boolean shareGroup;
    private final List<String> topics;
    private final String memberId;

    /**
     * Describes the member. Does not connect.
     *
     * @param consumer the settings of the consumer
     * @param shareGroup whether it was a share consumer
     * @param topics its subscription
     * @param memberId empty if it has not joined the group
     */
    public RefusedMember(ClientSettings consumer, boolean shareGroup, Collection<String> topics, String memberId) {
        this.consumer = consumer;
        this.group = String.valueOf(consumer.values().get(ConsumerConfig.GROUP_ID_CONFIG));
        this.shareGroup = shareGroup;
        this.topics = List.copyOf(topics);
        this.memberId = memberId;
    }

    /**
     * Removes the member from its group, and checks whether a new consumer could read. Waits at most 5 seconds for the
     * brokers. The caller may repeat this.
     *
     * @return the refusal if it continues; empty also after any other failure, which a new consumer handles itself
     */
    public Optional<KafkaException> leaveAndCheckAccess() {
        try {
            BrokerConnections connections = BrokerConnections.open(BrokerConnections.config(consumer.connection()));
            Deadline deadline = Deadline.in(TIMEOUT);
            try {
                leave(connections, deadline);
                checkTopics(connections, deadline);
            } finally {
                connections.close(deadline);
            }
        } catch (AuthenticationException | AuthorizationException e) {
            return Optional.of(e);
        } catch (KafkaException | LinkageError e) {
            LOG.debug("Could not check the access to the group {}; a new consumer tries to join it", group, e);
        }
        return Optional.empty();
    }

    private void leave(BrokerConnections connections, Deadline deadline) {
        Node coordinator = new GroupCoordinators(connections, TIMEOUT).find(group, deadline);
        AbstractRequest.Builder<?> request = memberId.isEmpty() ? null : leaveRequest();
        if (request != null) {
            AbstractResponse response =
                    connections.send(coordinator, request, deadline).responseBody();
            if (response.errorCounts().containsKey(Errors.GROUP_AUTHORIZATION_FAILED)) {
                throw GroupAuthorizationException.forGroupId(group);
            }
        }
    }

    /** {@return the request that the consumer sends when it closes} A static member of a classic group sends none. */
    private AbstractRequest.@Nullable Builder<?> leaveRequest() {
        if (shareGroup) {
            return new ShareGroupHeartbeatRequest.Builder(new ShareGroupHeartbeatRequestData()
                    .setGroupId(group)
                    .setMemberId(memberId)
                    .setMemberEpoch(ShareGroupHeartbeatRequest.LEAVE_GROUP_MEMBER_EPOCH));
        }
        String instance = (String) consumer.values().get(ConsumerConfig.GROUP_INSTANCE_ID_CONFIG);
        String protocol = String.valueOf(consumer.values().get(ConsumerConfig.GROUP_PROTOCOL_CONFIG));
        if (protocol.trim().equalsIgnoreCase("consumer")) {
            return new ConsumerGroupHeartbeatRequest.Builder(new ConsumerGroupHeartbeatRequestData()
                    .setGroupId(group)
                    .setMemberId(memberId)
                    .setInstanceId(instance)
                    .setMemberEpoch(
                            instance == null
                                    ? ConsumerGroupHeartbeatRequest.LEAVE_GROUP_MEMBER_EPOCH
                                    : ConsumerGroupHeartbeatRequest.LEAVE_GROUP_STATIC_MEMBER_EPOCH));
        }
        return instance == null
                ? new LeaveGroupRequest.Builder(group, List.of(new MemberIdentity().setMemberId(memberId)))
                : null;
    }

    /** Asks each leader, because the brokers do not receive new credentials and ACLs at the same time. */
    private void checkTopics(BrokerConnections connections, Deadline deadline) {
        Cluster cluster = requireRead(connections, null, deadline).buildCluster();
        for (Node broker : cluster.nodes()) {
            if (!cluster.partitionsForNode(broker.id()).isEmpty()) {
                requireRead(connections, broker, deadline);
            }
        }
    }

    private MetadataResponse requireRead(BrokerConnections connections, @Nullable Node broker, Deadline deadline) {
        MetadataRequestData request = new MetadataRequestData()
                .setTopics(MetadataRequest.convertToMetadataRequestTopic(topics))
                .setAllowAutoTopicCreation(false)
                .setIncludeTopicAuthorizedOperations(true);
        MetadataResponse response = (MetadataResponse) connections
                .send(broker, new MetadataRequest.Builder(request), deadline)
                .responseBody();
        for (MetadataResponseTopic topic : response.data().topics()) {
            int operations = topic.topicAuthorizedOperations();
            boolean mayRead = operations == MetadataResponse.AUTHORIZED_OPERATIONS_OMITTED
                    || (operations & (1 << AclOperation.READ.code())) != 0;
            if (!mayRead || topic.errorCode() == Errors.TOPIC_AUTHORIZATION_FAILED.code()) {
                throw new TopicAuthorizationException(Set.of(topic.name()));
            }
        }
        return response;
    }
}
