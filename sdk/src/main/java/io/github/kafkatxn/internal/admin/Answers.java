package io.github.kafkatxn.internal.admin;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.kafka.common.KafkaException;

/**
 * An {@link Answer} for each topic, partition or group of a question, in the order of the question. Thread-safe.
 *
 * @param <K> the type of the subjects
 * @param <V> the type of the values
 */
public final class Answers<K, V> {
    private final Map<K, Answer<V>> answers = new LinkedHashMap<>();
    private final Wait wait;

    Answers(Collection<K> keys, Function<K, Answer<V>> answer, Wait wait) {
        keys.forEach(key -> answers.computeIfAbsent(key, answer));
        this.wait = wait;
    }

    /** {@return the answer for a subject of the question} */
    public Answer<V> of(K key) {
        return Objects.requireNonNull(answers.get(key), key::toString);
    }

    public void forEach(BiConsumer<K, Answer<V>> action) {
        answers.forEach(action);
    }

    /** {@return for each subject, the answer to a question that needs its value} Does not wait. */
    public <U> Answers<K, U> then(BiFunction<K, V, Answer<U>> next) {
        return new Answers<>(answers.keySet(), key -> of(key).then(value -> next.apply(key, value)), wait);
    }

    /** {@return all values, or the first failure} Does not wait. */
    public Answer<Map<K, V>> all() {
        return settled().map(_ -> unless());
    }

    /** {@return the values, without the answers of these kinds} Waits and throws like {@link Answer#unless}. */
    public Map<K, V> unless(Answer.Kind... kinds) {
        Map<K, V> values = new LinkedHashMap<>();
        answers.forEach((key, answer) -> answer.unless(kinds).ifPresent(value -> values.put(key, value)));
        return values;
    }

    /** {@return the values, without the answers whose failure matches} Waits, and throws any other failure. */
    public Map<K, V> except(Predicate<KafkaException> leftOut) {
        Map<K, V> values = new LinkedHashMap<>();
        answers.forEach((key, answer) -> {
            if (answer.failure().filter(leftOut).isEmpty()) {
                values.put(key, answer.get());
            }
        });
        return values;
    }

    /** {@return the values, without all other answers} Waits like {@link Answer#value}. */
    public Map<K, V> values() {
        return unless(Answer.Kind.values());
    }

    /** {@return this object, once each answer has arrived, whatever its kind} Does not wait. */
    public Answer<Answers<K, V>> settled() {
        var futures = answers.values().stream().map(Answer::future).toArray(CompletableFuture<?>[]::new);
        return new Answer<>(CompletableFuture.allOf(futures).handle((_, _) -> this), wait);
    }

    /** {@return the answers for a caller that must not wait} */
    public Map<K, CompletableFuture<V>> futures() {
        Map<K, CompletableFuture<V>> futures = new LinkedHashMap<>();
        answers.forEach((key, answer) -> futures.put(key, answer.future()));
        return futures;
    }
}
