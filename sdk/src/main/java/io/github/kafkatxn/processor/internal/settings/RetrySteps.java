package io.github.kafkatxn.processor.internal.settings;

import io.github.kafkatxn.internal.config.Checks;
import io.github.kafkatxn.internal.config.PropertyChecks;
import io.github.kafkatxn.processor.DatabaseTransform;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The checked retry topics of a processor, in their order, and its replay topic. Immutable. */
public final class RetrySteps {
    private static final Duration LONGEST_DELAY = Duration.ofDays(365);

    public record Step(String topic, Duration delay) {}

    private final List<Step> steps;

    /** The lanes read the replay topic like a step without a delay, but no failed record moves to it. */
    private final @Nullable Step replay;

    RetrySteps(Options options) {
        this.steps = List.copyOf(options.retrySteps);
        this.replay = options.replayTopic == null ? null : new Step(options.replayTopic, Duration.ZERO);
        Checks.require(
                steps.isEmpty() || !options.shareGroup,
                "retryTopic needs an ExactlyOnceProcessor: a share group cannot hold a record until it is due");
        Set<String> used = new HashSet<>(options.routes.keySet());
        used.add(options.deadLetterTopic);
        steps.forEach(step -> check("retryTopic", step, options, used));
        if (replay != null) {
            check("replayTopic", replay, options, used);
        }
    }

    private static void check(String setting, Step step, Options options, Set<String> used) {
        Checks.require(
                options.deadLetterTopic != null,
                setting + " needs deadLetterTopic (Spring Boot: dead-letter-topic), for the records that keep failing");
        PropertyChecks.checkTopicName(setting, step.topic);
        String named = setting + "=" + step.topic;
        Checks.require(
                used.add(step.topic),
                named + " is already an input topic, the dead-letter topic or another step. Give it its own topic");
        Checks.require(
                !step.delay.isNegative() && step.delay.compareTo(LONGEST_DELAY) <= 0,
                "the delay " + step.delay + " of " + named + " must be from 0 to 365 days");
        long databases = options.routes.values().stream()
                .map(route -> Optional.ofNullable(route.databaseTransform()).map(DatabaseTransform::storage))
                .distinct()
                .count();
        Checks.require(
                databases == 1,
                named + " would mix databases: a partition has its position in one database, but the transforms of "
                        + options.routes.keySet()
                        + " do not all use the same one. Use a processor for each database, and another one for transforms without a database");
    }

    /** {@return the retry topics, without the replay topic} */
    public List<String> topics() {
        return steps.stream().map(Step::topic).toList();
    }

    /** {@return the step with this topic, or null} */
    public @Nullable Step of(String topic) {
        int index = indexOf(topic);
        return index < 0 ? null : steps.get(index);
    }

    /** {@return like {@link #of}, but also for the replay topic} The records of these topics have retry headers. */
    public @Nullable Step source(String topic) {
        return replay != null && replay.topic.equals(topic) ? replay : of(topic);
    }

    private int indexOf(String topic) {
        int index = steps.size() - 1;
        while (index >= 0 && !steps.get(index).topic.equals(topic)) {
            index--;
        }
        return index;
    }
}
