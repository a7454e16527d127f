package io.github.kafkatxn.processor.internal.preflight;

import io.github.kafkatxn.internal.admin.Answer;
import io.github.kafkatxn.internal.admin.Answer.Kind;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;

/**
 * Checks the broker's own dead-letter queue of a share group (KIP-1191). The brokers accept its settings although they
 * cannot write to it, and then drop a job without a copy. A group without such a queue passes, and so does one whose
 * brokers create the topic themselves. A processor needs no ACL for that topic, so a denied question is no problem.
 */
final class BrokerQueueCheck {
    private static final String TOPIC = "errors.deadletterqueue.topic.name";
    private static final String TOPIC_ENABLED = "errors.deadletterqueue.group.enable";
    private static final String BROKER_CREATES = "errors.deadletterqueue.auto.create.topics.enable";
    private static final int SHARE_VERSION = 2;

    private BrokerQueueCheck() {}

    static void run(CheckRun run) {
        if (run.needs.share() == null) {
            return;
        }
        String topic = run.shareGroup()
                .value()
                .map(group -> group.reported().values().get(TOPIC))
                .orElse("");
        if (topic.isEmpty()) {
            return;
        }
        String problem = "The broker's dead-letter queue " + topic + " catches no record of the share group "
                + run.needs.group().groupId() + ", because ";
        int version = run.features().get().level("share.version");
        if (version < SHARE_VERSION) {
            run.findings.addWarning(problem + "share.version is " + version + ". Set it to " + SHARE_VERSION
                    + " with kafka-features.sh");
        }
        if (run.admin.topics().describe(topic, run.deadline()).kind() == Kind.MISSING) {
            if (!isOn(brokerConfig(run), BROKER_CREATES).orElse(false)) {
                run.findings.addWarning(
                        problem + "that topic does not exist. Create it with " + TOPIC_ENABLED + "=true");
            }
        } else if (!isOn(topicConfig(run, topic), TOPIC_ENABLED).orElse(true)) {
            run.findings.addWarning(
                    problem + "that topic lacks " + TOPIC_ENABLED + "=true. Set it with kafka-configs.sh");
        }
    }

    private static Answer<Config> brokerConfig(CheckRun run) {
        return run.admin
                .brokers(run.deadline())
                .then(brokers -> run.admin.brokerConfig(brokers.iterator().next(), run.deadline()));
    }

    private static Answer<Config> topicConfig(CheckRun run, String topic) {
        return run.admin.topics().configs(List.of(topic), run.deadline()).of(topic);
    }

    /** {@return empty if the brokers do not report the setting} */
    private static Optional<Boolean> isOn(Answer<Config> config, String name) {
        return config.value().map(all -> all.get(name)).map(ConfigEntry::value).map(Boolean::parseBoolean);
    }
}
