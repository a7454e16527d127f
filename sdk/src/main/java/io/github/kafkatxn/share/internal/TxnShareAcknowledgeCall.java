package io.github.kafkatxn.share.internal;

import io.github.kafkatxn.internal.time.Deadline;
import io.github.kafkatxn.internal.wire.ErrorCodeExceptions;
import io.github.kafkatxn.internal.wire.RejectedPartitionsException;
import io.github.kafkatxn.internal.wire.TransactionalIdentity;
import io.github.kafkatxn.share.ShareGroupMetadata;
import io.github.kafkatxn.share.internal.ShareAcknowledgementsSender.Connections;
import io.github.kafkatxn.share.internal.ShareLeaders.Found;
import io.github.kafkatxn.share.internal.consumer.AcknowledgementBatch;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.ConcurrentTransactionsException;
import org.apache.kafka.common.errors.CoordinatorLoadInProgressException;
import org.apache.kafka.common.errors.CoordinatorNotAvailableException;
import org.apache.kafka.common.errors.InvalidRecordStateException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Adds the acknowledgements of a share group member to a transaction. Sends {@link TxnShareAcknowledge} requests to all
 * partition leaders at the same time, until they have accepted all acknowledgements or the deadline has passed. Does
 * not repeat accepted acknowledgements. After a temporary error, it looks up the leaders again.
 *
 * <p>A repeated request does no harm. If a leader already has the same acknowledgements of this member in the same
 * transaction, it accepts them again.
 */
final class TxnShareAcknowledgeCall {
    /**
     * How often to repeat acknowledgements that a leader rejects after a lost response. The leader may still be
     * processing the first request.
     */
    private static final int REPEATS_AFTER_LOST_RESPONSE = 3;

    private final Connections connections;
    private final TransactionalIdentity producer;
    private final ShareGroupMetadata member;
    private final Map<TopicIdPartition, List<AcknowledgementBatch>> pending;
    private final Runnable beforeFirstRequest;
    private final Deadline deadline;
    private final Map<TopicIdPartition, Integer> repeatsLeft = new HashMap<>();
    private Map<TopicPartition, ApiException> failures = Map.of();
    private boolean sent;

    TxnShareAcknowledgeCall(
            Connections connections,
            TransactionalIdentity producer,
            ShareGroupMetadata member,
            Map<TopicIdPartition, List<AcknowledgementBatch>> batches,
            Runnable beforeFirstRequest,
            Deadline deadline) {
        this.connections = connections;
        this.producer = producer;
        this.member = member;
        this.pending = new HashMap<>(batches);
        this.beforeFirstRequest = beforeFirstRequest;
        this.deadline = deadline;
    }

    /**
     * Sends the acknowledgements.
     *
     * @param onRetry receives the reason for each repetition
     */
    void run(Consumer<RuntimeException> onRetry) {
        connections.retries().run(this::attempt, this::deadlineError, onRetry, deadline);
    }

    /** {@return the temporary error of this attempt, or null after success} */
    private @Nullable RetriableException attempt() {
        Found found;
        try {
            found = connections.leaders().find(pending.keySet(), deadline);
        } catch (RetriableException e) {
            return e;
        }
        Map<TopicIdPartition, ApiException> refused = new HashMap<>(found.failures());
        if (refused.isEmpty()) {
            send(found.leaders(), refused);
        }
        if (!refused.isEmpty()) {
            return refused(refused);
        }
        if (!pending.isEmpty()) {
            throw new KafkaException(
                    "no partition leader has returned a result for the acknowledgements of " + pending.keySet());
        }
        return null;
    }

    private void send(Map<TopicIdPartition, Node> leaderOf, Map<TopicIdPartition, ApiException> refused) {
        Map<Node, Map<TopicIdPartition, List<AcknowledgementBatch>>> byLeader = new HashMap<>();
        leaderOf.forEach((partition, leader) -> byLeader.computeIfAbsent(leader, _ -> new HashMap<>())
                .put(partition, pending.getOrDefault(partition, List.of())));
        Map<Node, LeaderConnection> byNode = connections.toLeaders().connect(byLeader.keySet(), deadline);
        checkCapabilities(byNode);
        // Nodes from different Metadata responses can have different racks and still be the same broker.
        Map<LeaderConnection, Map<TopicIdPartition, List<AcknowledgementBatch>>> byConnection = new HashMap<>();
        byNode.forEach((leader, connection) -> byConnection
                .computeIfAbsent(connection, _ -> new HashMap<>())
                .putAll(byLeader.getOrDefault(leader, Map.of())));
        Map<LeaderConnection, TxnShareAcknowledge> requests = new HashMap<>();
        byConnection.forEach((connection, batches) -> {
            TxnShareAcknowledge request = new TxnShareAcknowledge(producer, member, batches);
            if (!hasFailed(connection, request, refused)) {
                requests.put(connection, request);
            }
        });
        if (requests.isEmpty()) {
            return;
        }
        if (!sent) {
            // Before the first request, because a leader may process a request whose response is lost.
            beforeFirstRequest.run();
            sent = true;
        }
        Map<LeaderConnection, Map<TopicIdPartition, Errors>> responses =
                connections.toLeaders().send(requests, deadline);
        requests.forEach((connection, request) -> {
            if (hasFailed(connection, request, refused)) {
                request.batches()
                        .keySet()
                        .forEach(partition -> repeatsLeft.put(partition, REPEATS_AFTER_LOST_RESPONSE));
            }
        });
        responses
                .values()
                .forEach(errors -> errors.forEach((partition, error) -> handleResult(partition, error, refused)));
    }

    /** Checks all leaders before the first acknowledgement becomes part of the transaction. */
    private void checkCapabilities(Map<Node, LeaderConnection> byNode) {
        Set<String> missing = new TreeSet<>();
        byNode.forEach((node, connection) ->
                connection.missing().ifPresent(what -> missing.add("node " + node.idString() + " lacks " + what)));
        if (!missing.isEmpty()) {
            throw new UnsupportedVersionException(
                    "the cluster cannot include share acknowledgements in a transaction (KIP-1289): "
                            + String.join("; ", missing));
        }
    }

    /** {@return whether the connection has failed} Adds the failure to the partitions of the request. */
    private static boolean hasFailed(
            LeaderConnection connection, TxnShareAcknowledge request, Map<TopicIdPartition, ApiException> refused) {
        RuntimeException failure = connection.failure().orElse(null);
        if (failure == null) {
            return false;
        }
        if (!(failure instanceof ApiException why)) {
            throw failure;
        }
        request.batches().keySet().forEach(partition -> refused.put(partition, why));
        return true;
    }

    private void handleResult(TopicIdPartition partition, Errors error, Map<TopicIdPartition, ApiException> refused) {
        // A leader returns INVALID_REQUEST for offsets that it has never delivered.
        Errors code = error == Errors.INVALID_REQUEST ? Errors.INVALID_RECORD_STATE : error;
        ApiException failure = ErrorCodeExceptions.of(code, partition.topicPartition(), member.groupId());
        if (failure == null) {
            pending.remove(partition);
        } else if (failure instanceof InvalidRecordStateException && repeatsLeft.getOrDefault(partition, 0) > 0) {
            repeatsLeft.merge(partition, -1, Integer::sum);
            refused.put(
                    partition,
                    new CoordinatorNotAvailableException(
                            "the response to the previous request was lost, and the leader may still be processing it: "
                                    + failure.getMessage()));
        } else {
            refused.put(partition, failure);
        }
    }

    private RetriableException refused(Map<TopicIdPartition, ApiException> refused) {
        failures = new HashMap<>();
        refused.forEach((partition, failure) -> failures.put(partition.topicPartition(), failure));
        ApiException decisive = ErrorCodeExceptions.decisive(failures);
        if (!ErrorCodeExceptions.isTemporary(decisive)) {
            throw new RejectedPartitionsException(decisive, failures);
        }
        refused.forEach((partition, failure) -> {
            if (!isCoordinatorError(failure)) {
                connections.leaders().forget(partition);
            }
        });
        return (RetriableException) decisive;
    }

    /** {@return whether a coordinator caused the error, so that the partition leader is still correct} */
    private static boolean isCoordinatorError(ApiException failure) {
        return failure instanceof ConcurrentTransactionsException
                || failure instanceof CoordinatorLoadInProgressException
                || failure instanceof CoordinatorNotAvailableException;
    }

    private RuntimeException deadlineError(RetriableException last) {
        Set<TopicPartition> open = new HashSet<>();
        Set<String> names = new TreeSet<>();
        pending.keySet().forEach(partition -> {
            open.add(partition.topicPartition());
            names.add(partition.topicPartition().toString());
        });
        return new RejectedPartitionsException(
                new TimeoutException(
                        "acknowledgements of " + names + " in the group " + member.groupId()
                                + " were not accepted within "
                                + deadline.limit().toMillis() + " ms (max.block.ms, or the rest of callTimeout)",
                        last),
                ErrorCodeExceptions.atDeadline(open, failures, last, deadline));
    }
}
