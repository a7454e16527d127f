package io.github.kafkatxn.processor.internal.preflight;

import io.github.kafkatxn.internal.admin.Answer.Kind;
import io.github.kafkatxn.internal.topic.LibraryTopic;
import io.github.kafkatxn.internal.topic.TopicFacts;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.KafkaException;

/**
 * Checks the settings of the library's topics. Ignores a topic that is missing or hidden, which another check reports.
 */
final class LibraryTopicCheck {
    private LibraryTopicCheck() {}

    /**
     * Finds only the errors. Has no result while a broker does not know the settings of a topic that another one has
     * described.
     */
    static void strictNeeds(CheckRun run) {
        Set<String> existing = run.requiredTopics().values().keySet();
        List<LibraryTopic> strict = run.needs.group().libraryTopics().stream()
                .filter(topic -> topic.role().isStrict() && existing.contains(topic.name()))
                .toList();
        var facts = TopicFacts.fetch(
                run.admin, strict.stream().map(LibraryTopic::name).toList(), run.deadline());
        for (LibraryTopic topic : strict) {
            topic.errors(facts.of(topic.name()).get()).forEach(run.findings::add);
        }
    }

    static void allNeeds(CheckRun run) {
        List<LibraryTopic> topics = run.needs.group().libraryTopics();
        Map<String, TopicFacts> facts = facts(
                run,
                topics.stream().flatMap(topic -> Stream.concat(Stream.of(topic.name()), topic.sources().stream())));
        for (LibraryTopic topic : topics) {
            TopicFacts actual = facts.get(topic.name());
            if (actual != null) {
                List<TopicFacts> sources = topic.sources().stream()
                        .flatMap(source -> Stream.ofNullable(facts.get(source)))
                        .toList();
                check(topic, actual, sources, run.findings);
            }
        }
    }

    private static void check(LibraryTopic topic, TopicFacts actual, List<TopicFacts> sources, Findings findings) {
        KafkaException withheld = actual.config().failure().orElse(null);
        if (withheld == null) {
            topic.problems(actual, sources).forEach(findings::add);
        } else if (Kind.of(withheld) == Kind.NOT_SUPPORTED) {
            findings.addFailedCheck(Check.TOPIC_NEEDS.subject, withheld);
        } else if (!topic.role().isCreatedOnDemand()) {
            findings.addWarning("Cannot check that the " + topic + " keeps its records. Allow DescribeConfigs for it");
        }
    }

    private static Map<String, TopicFacts> facts(CheckRun run, Stream<String> topics) {
        return TopicFacts.fetch(run.admin, topics.collect(Collectors.toSet()), run.deadline())
                .except(TopicChecks::isReported);
    }
}
