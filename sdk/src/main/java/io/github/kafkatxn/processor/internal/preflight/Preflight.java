package io.github.kafkatxn.processor.internal.preflight;

import io.github.kafkatxn.internal.admin.ClusterAdmin;
import io.github.kafkatxn.internal.config.Bootstrap;
import io.github.kafkatxn.internal.config.ClientCreationException;
import io.github.kafkatxn.internal.config.ClientSettings;
import io.github.kafkatxn.internal.failure.Causes;
import io.github.kafkatxn.internal.time.Deadline;
import io.github.kafkatxn.result.PreflightProblem;
import io.github.kafkatxn.result.PreflightProblem.Severity;
import io.github.kafkatxn.result.internal.ErrorText;
import java.util.Objects;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.TimeoutException;

/** The preflight check: each {@link Check} of the cluster, and meanwhile the check of the databases. */
public final class Preflight {
    /** If its first request fails, the check reports one problem, whose message has this prefix. */
    public static final String CLUSTER_NOT_CHECKED = "Cannot check the cluster at ";

    private Preflight() {}

    /** {@return the problems} Creates an admin client with the settings, and closes it. */
    public static Findings check(
            ClientSettings client, Needs needs, RenamedGroupCheck renamedGroups, Deadline deadline) {
        var ofDatabases = renamedGroups.start(needs.group().inputs(), deadline);
        Findings findings = checkCluster(client, needs, deadline);
        ofDatabases.get().forEach(findings::add);
        return findings;
    }

    private static Findings checkCluster(ClientSettings client, Needs needs, Deadline deadline) {
        try (ClusterAdmin admin = ClusterAdmin.open(client)) {
            CheckRun run = new CheckRun(admin, client, needs, () -> deadline, () -> false);
            // If this first request fails, all others would fail for the same reason.
            KafkaException failure = run.features().failure().orElse(null);
            // A client without TLS reads the first bytes of a TLS listener as the size of a huge response. It waits for
            // the rest, or its thread ends with an OutOfMemoryError. Kafka reports both as a timeout.
            return failure == null ? run.preflight() : notChecked(client, failure, failure instanceof TimeoutException);
        } catch (KafkaException e) {
            return notChecked(client, e, false);
        }
    }

    private static Findings notChecked(ClientSettings client, KafkaException failure, boolean unanswered) {
        boolean isTemporary = ClientCreationException.from("admin client", failure) instanceof RetriableException;
        // If a client cannot be created, only the causes of its exception say why.
        String message = CLUSTER_NOT_CHECKED + client.values().get(AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG) + ": "
                + Causes.withAll(
                        Objects.requireNonNullElse(failure.getCause(), failure).toString(), failure);
        Findings findings = new Findings();
        findings.add(new PreflightProblem(
                isTemporary ? Severity.WARNING : Severity.ERROR,
                unanswered ? ErrorText.withDetail(message, Bootstrap.IF_NO_ANSWER) : message));
        return findings;
    }
}
