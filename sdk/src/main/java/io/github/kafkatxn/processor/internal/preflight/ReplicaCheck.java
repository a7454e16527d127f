package io.github.kafkatxn.processor.internal.preflight;

import io.github.kafkatxn.result.PreflightProblem;
import io.github.kafkatxn.result.PreflightProblem.Severity;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.UnsupportedVersionException;

/**
 * Checks that a topic survives the failure of a broker. Apache Kafka reports {@code min.insync.replicas} of each topic
 * as writable. A broker that hides it or reports it as read-only manages the replication itself.
 */
final class ReplicaCheck {
    private ReplicaCheck() {}

    /** Adds the problems of a topic to the findings. {@code config} asks a broker, and throws if the request fails. */
    static void check(TopicDescription topic, Supplier<Config> config, Findings findings) {
        boolean oneReplica = topic.partitions().stream()
                .anyMatch(partition -> partition.replicas().size() == 1);
        String inSync = null;
        boolean managed;
        try {
            ConfigEntry entry = config.get().get(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG);
            inSync = entry == null ? null : entry.value();
            managed = entry == null || inSync == null || entry.isReadOnly();
        } catch (KafkaException e) {
            // A processor does not need the ACL DescribeConfigs. A missing ACL or a timeout says nothing about the
            // topic.
            managed = e instanceof UnsupportedVersionException;
            if (!oneReplica && !(e instanceof AuthorizationException)) {
                findings.addFailedCheck("the topic " + topic.name(), e);
            }
        }
        if (!oneReplica && !"1".equals(inSync)) {
            return;
        }
        String message = "The topic " + topic.name()
                + (oneReplica
                        ? " has only one replica. With Apache Kafka 4.3.0 to 4.3.2 and 4.4.0, a normal restart of its"
                                + " broker can then lose or duplicate records (KAFKA-20734). In production, use 3"
                                + " replicas and min.insync.replicas=2"
                        : " has min.insync.replicas=1, so the failure of one broker can lose committed records. Use 3"
                                + " replicas and min.insync.replicas=2");
        if (managed) {
            findings.addUnchangeable(message);
        } else {
            findings.add(new PreflightProblem(Severity.WARNING, message));
        }
    }
}
