package io.github.kafkatxn.processor.internal.cluster;

import io.github.kafkatxn.internal.admin.ClusterAdmin;
import io.github.kafkatxn.internal.failure.Causes;
import io.github.kafkatxn.internal.time.Deadline;
import io.github.kafkatxn.processor.internal.settings.InputTopics;
import io.github.kafkatxn.processor.internal.settings.Settings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.apache.kafka.common.KafkaException;

/**
 * The part of the preflight check that concerns the patterns.
 *
 * @param matches the existing topics that the processor reads because of a pattern
 */
public record PatternCheck(Set<String> matches, List<String> warnings) {

    /** Uses an admin client of its own, unless the processor has no pattern. */
    public static PatternCheck run(Settings settings, Collection<String> outputTopics, Duration timeout) {
        InputTopics inputs = settings.inputs;
        if (!inputs.hasPatterns()) {
            return new PatternCheck(Set.of(), List.of());
        }
        List<String> warnings = new ArrayList<>();
        new TreeSet<>(outputTopics)
                .stream().filter(inputs::isMatched).forEach(topic -> warnings.add(inputs.loopWarning(topic)));
        try {
            Set<String> matches = list(settings, timeout);
            warnings.addAll(unmatched(inputs, matches));
            return new PatternCheck(matches, warnings);
        } catch (KafkaException e) {
            warnings.add("Cannot check the topics that match " + inputs.patterns() + ": "
                    + Causes.withRoot(e.toString(), e));
            return new PatternCheck(Set.of(), warnings);
        }
    }

    private static Set<String> list(Settings settings, Duration timeout) {
        Deadline deadline = Deadline.in(timeout);
        try (ClusterAdmin admin = ClusterAdmin.open(settings.admin(settings.name + "/pattern-check", timeout))) {
            return ProcessorTopics.matches(settings, admin, deadline);
        }
    }

    /** {@return a warning for each pattern that matches none of these topics} */
    static List<String> unmatched(InputTopics inputs, Set<String> matches) {
        return inputs.patterns().stream()
                .filter(regex ->
                        matches.stream().noneMatch(Pattern.compile(regex).asMatchPredicate()))
                .map(
                        regex ->
                                "No input topic matches the pattern " + regex + " yet. If such topics exist, check that"
                                        + " the pattern matches their whole names, and that the principal has the ACL Describe for them")
                .toList();
    }
}
