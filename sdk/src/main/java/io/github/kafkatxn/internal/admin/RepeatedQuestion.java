package io.github.kafkatxn.internal.admin;

import io.github.kafkatxn.internal.time.Deadline;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Asks the brokers the same now and then, and never waits for the answer. For one thread. */
public final class RepeatedQuestion<T> {
    public static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);

    private final Function<Deadline, Answer<T>> question;
    private @Nullable Answer<T> pending;
    private OptionalLong lastAsked = OptionalLong.empty();

    public RepeatedQuestion(Function<Deadline, Answer<T>> question) {
        this.question = question;
    }

    /** {@return an answer that has arrived since the last call} Asks again if the last question is this old. */
    public Optional<Answer<T>> poll(Duration interval) {
        Answer<T> asked = pending;
        long now = System.nanoTime();
        if (asked != null && asked.future().isDone()) {
            pending = null;
            return Optional.of(asked);
        }
        if (asked == null && (lastAsked.isEmpty() || now - lastAsked.getAsLong() >= interval.toNanos())) {
            lastAsked = OptionalLong.of(now);
            pending = question.apply(Deadline.in(CALL_TIMEOUT));
        }
        return Optional.empty();
    }

    /** Drops an open question, and begins the interval again. */
    public void restart() {
        pending = null;
        lastAsked = OptionalLong.of(System.nanoTime());
    }
}
