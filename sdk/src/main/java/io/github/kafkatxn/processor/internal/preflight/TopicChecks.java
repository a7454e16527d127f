package io.github.kafkatxn.processor.internal.preflight;

import io.github.kafkatxn.internal.admin.Answer.Kind;
import io.github.kafkatxn.internal.topic.LibraryTopic;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.errors.TopicAuthorizationException;

/** Checks that the topics of a processor exist, that the principal may use them, and that they have enough replicas. */
final class TopicChecks {
    private TopicChecks() {}

    static void exist(CheckRun run) {
        Map<String, String> missing = new HashMap<>();
        run.needs
                .requiredLibraryTopics()
                .forEach(topic -> missing.put(
                        topic.name(),
                        "The " + topic + " does not exist. Create it, or correct the name."
                                + " createTopics() creates it with safe settings (Spring Boot: create-topics=true)"));
        Map<String, Set<AclOperation>> operations = operations(run.needs);
        run.requiredTopics()
                .forEach((topic, answer) -> answer.failure()
                        .ifPresent(failure -> report(
                                run.findings,
                                topic,
                                failure,
                                operations.getOrDefault(topic, Set.of()),
                                missing.getOrDefault(
                                        topic,
                                        "The input topic " + topic
                                                + " does not exist. Create it, or correct the name"))));
    }

    static void aclsAndReplicas(CheckRun run) {
        Set<String> required = run.needs.requiredTopics();
        Map<String, Set<AclOperation>> operations = operations(run.needs);
        List<TopicDescription> written = new ArrayList<>();
        run.admin.topics().describeWithAcls(operations.keySet(), run.deadline()).forEach((topic, answer) -> {
            Set<AclOperation> needed = operations.getOrDefault(topic, Set.of());
            // Read it once, because the answer can still arrive after a timeout.
            KafkaException failure = answer.failure().orElse(null);
            if (failure == null) {
                Set<AclOperation> authorized = answer.get().authorizedOperations();
                needed.forEach(operation -> run.findings.requireAcl(operation, authorized, "the topic " + topic));
                if (needed.contains(AclOperation.WRITE)) {
                    written.add(answer.get());
                }
            } else if (!required.contains(topic) || Kind.of(failure) != Kind.MISSING) {
                String missing = "The topic " + topic + " does not exist. Create it, or correct the name";
                report(run.findings, topic, failure, needed, missing);
            }
        });
        var configs = run.admin
                .topics()
                .configs(written.stream().map(TopicDescription::name).toList(), run.deadline());
        written.forEach(topic -> ReplicaCheck.check(topic, configs.of(topic.name())::get, run.findings));
    }

    /** {@return what the processor does with each of its topics} */
    private static Map<String, Set<AclOperation>> operations(Needs needs) {
        Map<String, Set<AclOperation>> operations = new TreeMap<>();
        Function<String, Set<AclOperation>> of =
                topic -> operations.computeIfAbsent(topic, _ -> EnumSet.noneOf(AclOperation.class));
        needs.group().inputs().forEach(topic -> of.apply(topic).add(AclOperation.READ));
        needs.outputTopics().forEach(topic -> of.apply(topic).add(AclOperation.WRITE));
        for (LibraryTopic topic : needs.requiredLibraryTopics()) {
            of.apply(topic.name())
                    .addAll(
                            switch (topic.role()) {
                                case REPLAY -> List.of(AclOperation.READ);
                                case RETRY -> List.of(AclOperation.READ, AclOperation.WRITE);
                                case LEDGER -> List.of(AclOperation.READ, AclOperation.WRITE, AclOperation.DELETE);
                                default -> List.of(AclOperation.WRITE);
                            });
        }
        return operations;
    }

    /** {@return whether these checks report such a failure of a topic that the processor needs} */
    static boolean isReported(KafkaException failure) {
        return Kind.of(failure) == Kind.MISSING
                || Kind.of(failure) == Kind.NOT_ALLOWED
                || failure instanceof InvalidTopicException;
    }

    /** Throws a failure that says nothing about the topic. */
    private static void report(
            Findings findings, String topic, KafkaException failure, Set<AclOperation> needed, String missing) {
        if (Kind.of(failure) == Kind.MISSING) {
            findings.addError(missing, new CheckRun.MissingTopic(missing));
        } else if (Kind.of(failure) == Kind.NOT_ALLOWED) {
            // The exception of the broker does not name the topic.
            var named = new TopicAuthorizationException(
                    "the principal of the consumers has no permission to describe the topic " + topic, Set.of(topic));
            needed.forEach(operation -> findings.addError(Findings.missingAcl(operation, "the topic " + topic), named));
        } else if (failure instanceof InvalidTopicException) {
            findings.addError(
                    "The topic name '" + topic + "' is invalid. Use 1 to 249 ASCII letters, digits, '.', '_' and '-'",
                    failure);
        } else {
            throw failure;
        }
    }
}
