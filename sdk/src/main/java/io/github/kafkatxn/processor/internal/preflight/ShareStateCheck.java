package io.github.kafkatxn.processor.internal.preflight;

import io.github.kafkatxn.internal.admin.Answer.Kind;
import java.util.Collection;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.Node;

/**
 * Checks that the brokers can create the topic for the state of share groups. Without it, a member joins its group, but
 * gets neither partitions nor an error. The check only warns, because further brokers may still start. A processor
 * needs no ACL for that topic or for the settings of a broker, so a denied question is no problem.
 */
final class ShareStateCheck {
    private static final String TOPIC = "__share_group_state";
    private static final String REPLICATION = "share.coordinator.state.topic.replication.factor";
    private static final String IN_SYNC = "share.coordinator.state.topic.min.isr";

    private ShareStateCheck() {}

    static void run(CheckRun run) {
        if (run.needs.share() == null
                || run.admin.topics().describe(TOPIC, run.deadline()).kind() != Kind.MISSING) {
            return;
        }
        Collection<Node> brokers = run.admin.brokers(run.deadline()).get();
        brokers.stream()
                .findFirst()
                .flatMap(broker ->
                        run.admin.brokerConfig(broker, run.deadline()).unless(Kind.NOT_ALLOWED, Kind.NOT_SUPPORTED))
                .map(config -> config.get(REPLICATION))
                .map(ConfigEntry::value)
                .filter(replicas -> Integer.parseInt(replicas) > brokers.size())
                .ifPresent(replicas -> run.findings.addWarning("The share group "
                        + run.needs.group().groupId()
                        + " receives no records until the brokers can create the topic " + TOPIC + ". That needs "
                        + replicas + " brokers (" + REPLICATION + "=" + replicas + "), but the cluster has "
                        + brokers.size()
                        + ". Start more brokers, or set that property and " + IN_SYNC + " of the brokers to at most "
                        + brokers.size()));
    }
}
