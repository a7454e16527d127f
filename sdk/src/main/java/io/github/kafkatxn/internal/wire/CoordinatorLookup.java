package io.github.kafkatxn.internal.wire;

import io.github.kafkatxn.internal.time.Deadline;
import java.util.List;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData.Coordinator;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FindCoordinatorRequest;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;
import org.apache.kafka.common.requests.FindCoordinatorResponse;

/** Sends FindCoordinator requests to any broker. */
public final class CoordinatorLookup {
    private CoordinatorLookup() {}

    /**
     * The result of a lookup.
     *
     * @param found whether the id has a coordinator now
     * @param description the broker, or why there is none
     */
    public record Result(boolean found, String description) {}

    /**
     * Describes the coordinator of a transactional id for an error message. Opens new connections and closes them
     * again.
     *
     * @param config the return value of {@link BrokerConnections#config}
     * @param transactionalId the transactional id
     * @param deadline when to give up
     * @return the broker, or the error code of the response
     * @throws RuntimeException if no broker answered
     */
    public static Result ofTransactionalId(AbstractConfig config, String transactionalId, Deadline deadline) {
        BrokerConnections connections = BrokerConnections.open(config);
        try {
            Coordinator coordinator = find(connections, CoordinatorType.TRANSACTION, transactionalId, deadline);
            Errors error = Errors.forCode(coordinator.errorCode());
            return error == Errors.NONE
                    ? new Result(true, node(coordinator).toString())
                    : new Result(false, error.name());
        } finally {
            connections.close(deadline);
        }
    }

    static Coordinator find(BrokerConnections connections, CoordinatorType type, String key, Deadline deadline) {
        FindCoordinatorRequestData request =
                new FindCoordinatorRequestData().setKeyType(type.id()).setCoordinatorKeys(List.of(key));
        FindCoordinatorResponse response = (FindCoordinatorResponse) connections
                .send(null, new FindCoordinatorRequest.Builder(request), deadline)
                .responseBody();
        // Contains no key before version 4.
        return response.coordinators().getFirst();
    }

    static Node node(Coordinator coordinator) {
        return new Node(coordinator.nodeId(), coordinator.host(), coordinator.port());
    }
}
