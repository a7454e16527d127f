package io.github.kafkatxn.cluster.internal.fault;

import io.github.kafkatxn.cluster.internal.metadata.ClusterImage;
import io.github.kafkatxn.cluster.internal.wire.RequestFrame;
import java.util.OptionalInt;
import org.apache.kafka.common.message.MetadataRequestData;

/**
 * A request with everything that a {@link RequestFilter} can check.
 *
 * @param node the id of the node that received the request
 * @param sender the id of the node that sent the request; empty if a client sent it
 * @param request the request
 * @param image the cluster image of the node when the request arrived
 */
record ReceivedRequest(int node, OptionalInt sender, RequestFrame request, ClusterImage image) {
    /**
     * {@return whether a producer of the SDK has sent this request only to wake its coordinator} The first request of
     * many other clients also asks for the metadata of no topic, but not for the operations of those topics.
     */
    boolean isWakeUp() {
        return request.body() instanceof MetadataRequestData metadata
                && metadata.topics() != null
                && metadata.topics().isEmpty()
                && metadata.includeTopicAuthorizedOperations();
    }
}
