package io.github.kafkatxn.spring;

import io.github.kafkatxn.deadletter.DeadLetters;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.resilience4j.core.IntervalFunction;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationPropertiesSource;
import org.springframework.boot.context.properties.PropertyMapper;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.convert.DurationUnit;

/** The parts of {@link ProcessorProperties} that concern failed records. */
public final class FailureProperties {
    private FailureProperties() {}

    /**
     * One entry of {@code retry-topics}; see {@link ProcessorBuilder#retryTopic}.
     *
     * @param name Name of an existing topic. Required.
     * @param delay Time between the last attempt of a record and its first attempt in this topic. Required.
     */
    @ConfigurationPropertiesSource
    public record RetryTopic(
            @Nullable String name,
            @DurationUnit(ChronoUnit.SECONDS) @Nullable Duration delay) {
        void applyTo(ProcessorBuilder<?> builder) {
            if (name == null || delay == null) {
                throw new IllegalArgumentException(
                        "each entry of retry-topics needs a name and a delay, but one has name=" + name + " and delay="
                                + delay);
            }
            builder.retryTopic(name, delay);
        }
    }

    /**
     * The properties {@code backoff.*}; see {@link ProcessorBuilder#backoff}.
     *
     * @param initial Wait after the first failed attempt of a record. Defaults to 10ms if you set another backoff
     *     property.
     * @param multiplier Factor by which each further wait grows, at least 1. Defaults to 2 if you set another backoff
     *     property.
     * @param max Longest wait. Defaults to 1d if you set another backoff property.
     */
    @ConfigurationPropertiesSource
    public record Backoff(
            @DefaultValue("10ms") Duration initial,
            @DefaultValue("2") double multiplier,
            @DefaultValue("1d") Duration max) {
        void applyTo(ProcessorBuilder<?> builder) {
            if (initial.compareTo(Duration.ofMillis(1)) < 0
                    || initial.compareTo(max) > 0
                    || max.compareTo(Duration.ofDays(1)) > 0) {
                throw new IllegalArgumentException("backoff.initial=" + initial + " and backoff.max=" + max
                        + " must be from 1 ms to 1 day, and initial must not exceed max");
            }
            if (!Double.isFinite(multiplier) || multiplier < 1) {
                throw new IllegalArgumentException("backoff.multiplier=" + multiplier + " must be at least 1");
            }
            IntervalFunction waits = attempts -> (long)
                    Math.min((double) max.toMillis(), (double) initial.toMillis() * Math.pow(multiplier, attempts - 1));
            builder.backoff(waits);
        }
    }

    /**
     * The properties {@code dead-letters.*}; see {@link DeadLetters.Builder}.
     *
     * @param stateTopic Compacted topic that records replays and discards. Defaults to the name of the dead-letter
     *     topic, followed by -state.
     * @param replayedByGroup Group whose committed offsets mark the dead letters that an earlier program has replayed.
     * @param replayToInputTopics Whether the Actuator endpoint replays to the input topics instead of the replay topic
     *     or the first retry topic. Other groups that read these topics then process the records again.
     */
    @ConfigurationPropertiesSource
    public record Letters(
            @Nullable String stateTopic, @Nullable String replayedByGroup, boolean replayToInputTopics) {
        static final Letters DEFAULTS = new Letters(null, null, false);

        DeadLetters build(DeadLetters.Builder builder) {
            KafkaTxnProperties.requireResolved("replayed-by-group", replayedByGroup);
            PropertyMapper map = PropertyMapper.get();
            map.from(replayedByGroup).to(builder::replayedByGroup);
            return builder.build();
        }
    }
}
