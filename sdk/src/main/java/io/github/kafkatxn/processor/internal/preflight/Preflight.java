package io.github.kafkatxn.processor.internal.preflight;

import io.github.kafkatxn.internal.admin.ClusterAdmin;
import io.github.kafkatxn.internal.config.ClientCreationException;
import io.github.kafkatxn.internal.failure.Causes;
import io.github.kafkatxn.internal.wire.Deadline;
import io.github.kafkatxn.result.PreflightProblem;
import io.github.kafkatxn.result.PreflightProblem.Severity;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.RetriableException;

/** The preflight check: each {@link Check} of the cluster, and meanwhile the check of the databases. */
public final class Preflight {
    /** If its first request fails, the check reports one problem, whose message has this prefix. */
    public static final String CLUSTER_NOT_CHECKED = "Cannot check the cluster at ";

    private Preflight() {}

    /** {@return the problems} Creates an admin client with the properties, and closes it. */
    public static Findings check(
            Map<String, Object> adminProperties, Needs needs, RenamedGroupCheck renamedGroups, Deadline deadline) {
        var ofDatabases = renamedGroups.start(needs.group().inputs(), deadline);
        Findings findings = checkCluster(adminProperties, needs, deadline);
        ofDatabases.get().forEach(findings::add);
        return findings;
    }

    private static Findings checkCluster(Map<String, Object> adminProperties, Needs needs, Deadline deadline) {
        try (ClusterAdmin admin = ClusterAdmin.open(adminProperties)) {
            CheckRun run = new CheckRun(admin, adminProperties, needs, () -> deadline, () -> false);
            // If this first request fails, all others would fail for the same reason.
            var unused = run.features().get();
            return run.preflight();
        } catch (KafkaException e) {
            boolean isTemporary = ClientCreationException.from("admin client", e) instanceof RetriableException;
            Findings findings = new Findings();
            // If a client cannot be created, only the causes of its exception say why.
            findings.add(new PreflightProblem(
                    isTemporary ? Severity.WARNING : Severity.ERROR,
                    CLUSTER_NOT_CHECKED + adminProperties.get(AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG) + ": "
                            + Causes.withAll(
                                    Objects.requireNonNullElse(e.getCause(), e).toString(), e)));
            return findings;
        }
    }
}
