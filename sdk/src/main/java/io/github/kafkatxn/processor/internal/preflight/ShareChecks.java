package io.github.kafkatxn.processor.internal.preflight;

import io.github.kafkatxn.internal.admin.Answer;
import io.github.kafkatxn.internal.admin.Answer.Kind;
import io.github.kafkatxn.internal.admin.ClusterAdmin;
import io.github.kafkatxn.internal.admin.Features;
import io.github.kafkatxn.internal.admin.TopicQueries;
import io.github.kafkatxn.internal.time.Deadline;
import io.github.kafkatxn.internal.topic.LibraryTopic;
import io.github.kafkatxn.internal.topic.TopicRole;
import io.github.kafkatxn.share.internal.ShareCapability;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.acl.AclOperation;

/** Checks that the cluster and the settings of a share group support a processor. Passes a consumer group. */
public final class ShareChecks {
    private ShareChecks() {}

    /** {@return what the cluster lacks to commit outputs and acknowledgements exactly once} */
    public static Optional<String> missingForExactlyOnce(Features features, boolean hasLedger) {
        int transaction = features.level("transaction.version");
        return hasLedger
                ? Optional.empty()
                : ShareCapability.missing(features.levels().keySet())
                        .or(() -> transaction < 2
                                ? Optional.of("transaction.version 2 (it is " + transaction + ")")
                                : Optional.empty());
    }

    static void features(CheckRun run) {
        Needs.Share share = run.needs.share();
        if (share == null) {
            return;
        }
        Features features = run.features().get();
        int version = features.level("share.version");
        if (version < 1) {
            run.findings.addError("The cluster does not support share groups (KIP-932): share.version is " + version
                    + ". Set it to 1 or higher with kafka-features.sh");
        } else if (!share.atLeastOnce()) {
            missingForExactlyOnce(features, share.hasLedger())
                    .ifPresent(missing ->
                            run.findings.addError("The cluster cannot include share acknowledgements in a transaction"
                                    + " (KIP-1289), because it does not have " + missing
                                    + ". For exactly-once with a ledger, call ledgerTopicPrefix(prefix) (Spring Boot:"
                                    + " ledger-topic-prefix), and createTopics() before the start (create-topics=true). If duplicate outputs are acceptable, call atLeastOnce() (Spring Boot:"
                                    + " at-least-once=true)"));
        }
    }

    /**
     * Each start uses up a delivery of the records that it acquires, and the broker drops them after the last one. So a
     * processor must not start if it can commit neither their outputs nor their dead letters.
     */
    static void mayCommit(CheckRun run) {
        if (run.needs.share() == null) {
            return;
        }
        List<String> ledgers = topics(run, TopicRole.LEDGER);
        require(run, run.admin, AclOperation.READ, ledgers);
        // The producers can have another principal than the consumers.
        try (ClusterAdmin producers = ClusterAdmin.open(run.needs.producer().connection())) {
            List<String> written = new ArrayList<>(ledgers);
            written.addAll(topics(run, TopicRole.DEAD_LETTER));
            require(run, producers, AclOperation.WRITE, written);
        }
    }

    private static List<String> topics(CheckRun run, TopicRole role) {
        return run.needs.requiredLibraryTopics().stream()
                .filter(topic -> topic.role() == role)
                .map(LibraryTopic::name)
                .toList();
    }

    /** Adds an error only if the brokers deny the operation. Without an answer, the processor starts. */
    private static void require(CheckRun run, ClusterAdmin principal, AclOperation operation, List<String> topics) {
        if (topics.isEmpty()) {
            return;
        }
        Deadline deadline = run.deadline();
        principal.topics().describeWithAcls(topics, deadline).forEach((topic, described) -> {
            Answer<TopicDescription> answer = run.admin.answer(described.future(), deadline);
            boolean denied = answer.kind() == Kind.NOT_ALLOWED
                    || answer.value()
                            .filter(description -> TopicQueries.denies(description, operation))
                            .isPresent();
            if (denied) {
                run.findings.addError(Findings.missingAcl(operation, "the topic " + topic));
            }
        });
    }

    /** Only a processor with a replay topic does not start without the settings. */
    static void settings(CheckRun run) {
        Needs.Share share = run.needs.share();
        if (share == null) {
            return;
        }
        String group = run.needs.group().groupId();
        String replayTopic = share.replayTopic();
        Answer<ShareGroupConfig> settings = run.shareGroup();
        KafkaException failure = settings.failure().orElse(null);
        if (failure == null) {
            settings.get()
                    .problems(share.maxDeliveries(), replayTopic, share.acceptsGroupDefaults())
                    .forEach(run.findings::add);
        } else if (replayTopic == null && Kind.of(failure) == Kind.NOT_ALLOWED) {
            run.findings.addWarning("Cannot check the settings of the share group " + group
                    + ". Add the ACL DescribeConfigs for the group with kafka-acls.sh");
        } else if (replayTopic == null) {
            run.findings.addFailedCheck("the settings of the share group " + group, failure);
        } else if (Kind.of(failure) == Kind.NOT_ALLOWED) {
            run.findings.addError(ShareGroupConfig.cannotCheckReplayTopic(group, replayTopic));
        } else if (Kind.of(failure) == Kind.NOT_SUPPORTED) {
            run.findings.addError("The brokers do not report the settings of the share group " + group
                    + ", on which replayTopic=" + replayTopic + " depends. Remove the replay topic");
        } else {
            throw failure;
        }
    }
}
