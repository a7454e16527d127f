package io.github.kafkatxn.processor.internal.preflight;

import io.github.kafkatxn.internal.admin.Answer;
import io.github.kafkatxn.internal.admin.Answer.Kind;
import io.github.kafkatxn.internal.admin.ClusterAdmin;
import io.github.kafkatxn.internal.config.ClientSettings;
import io.github.kafkatxn.internal.time.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.InvalidTxnTimeoutException;

/** The checks of the cluster as a whole, of the group, and of the transactional ids. */
final class ClusterChecks {
    private ClusterChecks() {}

    /** Compares the cluster ids, if the producers have other bootstrap servers than the consumers. */
    static void oneCluster(CheckRun run) {
        ClientSettings producers = run.needs.producer();
        Object consumerServers = run.client.values().get(AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG);
        Object producerServers = producers.values().get(AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG);
        if (Objects.equals(consumerServers, producerServers)) {
            return;
        }
        String consumerCluster = run.admin.clusterId(run.deadline()).get();
        try (ClusterAdmin other = ClusterAdmin.open(producers.connection())) {
            Deadline deadline = run.deadline();
            String producerCluster = run.admin
                    .answer(other.clusterId(deadline).future(), deadline)
                    .get();
            if (!consumerCluster.equals(producerCluster)) {
                run.findings.addError(
                        "The consumers connect to the cluster " + consumerCluster + " at " + consumerServers
                                + ", and the producers to the cluster " + producerCluster + " at " + producerServers
                                + ". A transaction cannot span two clusters. Set bootstrap.servers of both to the same cluster");
            }
        }
    }

    static void transactionVersion(CheckRun run) {
        int version = run.features().get().level("transaction.version");
        if (version < 2) {
            // The feature belongs to the whole cluster, and a hosted service chooses it for its users.
            run.findings.addUnchangeable("The cluster has transaction.version=" + version
                    + ", so a delayed request can become part of the next transaction (KIP-890)."
                    + " Set it to 2 with kafka-features.sh; this needs Apache Kafka 4.0 or later");
        }
    }

    /** The first member creates a missing group. */
    static void group(CheckRun run) {
        String id = run.needs.group().groupId();
        var groups = run.admin.groups();
        Answer<Optional<Set<AclOperation>>> authorized = run.needs.share() != null
                ? groups.describeShareGroup(id, true, run.deadline())
                        .map(group -> Optional.ofNullable(group.authorizedOperations()))
                : groups.describe(id, true, run.deadline())
                        .map(group -> Optional.ofNullable(group.authorizedOperations()));
        authorized
                .orIf(Kind.MISSING, Optional.empty())
                .orIf(Kind.NOT_ALLOWED, Optional.of(Set.of()))
                .get()
                .ifPresent(operations -> run.findings.requireAcl(AclOperation.READ, operations, "the group " + id));
    }

    /**
     * The fencing sends InitProducerId with the transaction timeout. So the coordinator checks the ACL and the timeout,
     * and the principal needs no permission to read the settings of the brokers.
     */
    static void transactions(CheckRun run) {
        Duration timeout = run.needs.transactionTimeout();
        try {
            var _ = run.admin
                    .transactions()
                    .fence(List.of(run.needs.unusedTransactionalId()), timeout, run.deadline())
                    .get();
        } catch (AuthorizationException _) {
            run.findings.addError(Findings.missingAcl(
                    AclOperation.WRITE,
                    "the transactional id " + run.needs.group().groupId() + "/ (pattern type PREFIXED)"));
        } catch (InvalidTxnTimeoutException _) {
            run.findings.addError(
                    "transaction.timeout.ms=" + timeout.toMillis()
                            + " is above transaction.max.timeout.ms of the brokers. Decrease it. If you have not set it,"
                            + " decrease delivery.timeout.ms, request.timeout.ms or linger.ms, from which the processor derives it");
        }
    }
}
