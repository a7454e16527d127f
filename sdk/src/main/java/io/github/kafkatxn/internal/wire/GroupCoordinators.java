package io.github.kafkatxn.internal.wire;

import io.github.kafkatxn.internal.time.Deadline;
import java.time.Duration;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.message.FindCoordinatorResponseData.Coordinator;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;

/** Finds group coordinators. Caches each of them until a request shows that it has changed. Not thread-safe. */
public final class GroupCoordinators {
    private final BrokerConnections connections;
    private final IdleCache<String, Node> cache;

    public GroupCoordinators(BrokerConnections connections, Duration maxIdle) {
        this.connections = connections;
        this.cache = new IdleCache<>(maxIdle);
    }

    /** Removes a coordinator from the cache, because it has changed or is unavailable. */
    public void forget(String group) {
        cache.remove(group);
    }

    /**
     * Finds a coordinator in the cache or with a FindCoordinator request.
     *
     * @param group the group id
     * @param deadline when to give up
     * @return the coordinator
     * @throws RuntimeException if no coordinator was found; a {@code RetriableException} if a later call can succeed
     */
    public Node find(String group, Deadline deadline) {
        Node coordinator = cache.get(group);
        if (coordinator == null) {
            coordinator = lookUp(group, deadline);
            cache.put(group, coordinator);
        }
        return coordinator;
    }

    private Node lookUp(String group, Deadline deadline) {
        connections.discoverBrokers(deadline);
        Coordinator coordinator = CoordinatorLookup.find(connections, CoordinatorType.GROUP, group, deadline);
        Errors error = Errors.forCode(coordinator.errorCode());
        if (error == Errors.GROUP_AUTHORIZATION_FAILED) {
            throw GroupAuthorizationException.forGroupId(group);
        }
        if (error != Errors.NONE) {
            throw error.exception("coordinator of the group " + group + ": " + error.message());
        }
        return CoordinatorLookup.node(coordinator);
    }
}
