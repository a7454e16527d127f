package io.github.kafkatxn.deadletter;

import io.github.kafkatxn.deadletter.internal.LetterId;
import java.time.Instant;
import java.util.Collection;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Selects dead letters. Immutable: each method returns a filter with one more condition, and all must be true. */
public final class LetterFilter {
    private final @Nullable Set<String> ids;
    private final Predicate<Letter> condition;

    private LetterFilter(@Nullable Set<String> ids, Predicate<Letter> condition) {
        this.ids = ids;
        this.condition = condition;
    }

    /** {@return a filter for all dead letters of the group} */
    public static LetterFilter all() {
        return new LetterFilter(null, _ -> true);
    }

    /**
     * {@return a filter for exactly these dead letters}
     *
     * @param ids values of {@link Letter#id()}. An empty collection selects nothing
     * @throws IllegalArgumentException if one of them is not an id
     */
    public static LetterFilter of(Collection<String> ids) {
        Set<String> copy = Set.copyOf(ids);
        copy.forEach(LetterId::parse);
        return new LetterFilter(copy, letter -> copy.contains(letter.id()));
    }

    /**
     * {@return a filter for the dead letters of one input topic}
     *
     * @param topic its name
     */
    public LetterFilter inputTopic(String topic) {
        Objects.requireNonNull(topic, "topic");
        return and(letter -> letter.inputTopic().equals(topic));
    }

    /**
     * {@return a filter for the dead letters with one cause} Subclasses do not match.
     *
     * @param className the full name, as in {@link Letter#exception()}
     */
    public LetterFilter exception(String className) {
        Objects.requireNonNull(className, "className");
        return and(letter -> letter.exception().equals(className));
    }

    /**
     * {@return a filter for the dead letters that were written at this time or later}
     *
     * @param time the earliest {@link Letter#failedAt()}
     */
    public LetterFilter since(Instant time) {
        Objects.requireNonNull(time, "time");
        return and(letter -> !letter.failedAt().isBefore(time));
    }

    /**
     * {@return a filter for the dead letters that were written before this time}
     *
     * @param time the first {@link Letter#failedAt()} that does not match
     */
    public LetterFilter before(Instant time) {
        Objects.requireNonNull(time, "time");
        return and(letter -> letter.failedAt().isBefore(time));
    }

    /**
     * {@return a filter for the dead letters that meet a condition of your own, for example about their key}
     *
     * @param condition runs on the thread that calls {@link DeadLetters}, and must not change the dead letter
     */
    public LetterFilter matching(Predicate<Letter> condition) {
        return and(Objects.requireNonNull(condition, "condition"));
    }

    /**
     * {@return whether this filter selects a dead letter}
     *
     * @param letter the dead letter
     */
    public boolean matches(Letter letter) {
        return condition.test(letter);
    }

    /** {@return the ids that were passed to {@link #of}, or empty if the filter began with {@link #all}} */
    public Optional<Set<String>> ids() {
        return Optional.ofNullable(ids);
    }

    private LetterFilter and(Predicate<Letter> next) {
        return new LetterFilter(ids, condition.and(next));
    }
}
