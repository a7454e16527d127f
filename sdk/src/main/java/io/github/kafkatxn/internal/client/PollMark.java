package io.github.kafkatxn.internal.client;

import static io.github.kafkatxn.internal.client.ConsumerInternals.field;
import static io.github.kafkatxn.internal.client.ConsumerInternals.read;

import java.lang.ref.WeakReference;
import java.lang.reflect.Field;
import java.util.concurrent.atomic.AtomicLong;

/** Shows whether a consumer has polled: it writes a mark into a field that each poll overwrites. */
public final class PollMark {
    private static final AtomicLong MARKS = new AtomicLong();

    private final WeakReference<Object> pollMetrics;

    /** Each poll sets this field at its start, and reads it only at its end. It is 0 before the first poll. */
    private final Field pollStart;

    /** Differs from each time, and from the marks of other producers that poll the same consumer. */
    private final long mark = MARKS.decrementAndGet();

    PollMark(Object delegate) throws ReflectiveOperationException {
        Object metrics = read(delegate, "kafkaConsumerMetrics");
        this.pollMetrics = new WeakReference<>(metrics);
        this.pollStart = field(metrics, "pollStartMs");
        hasPolledSinceNote(); // If a later client has changed the type of the field, fail here instead of in a poll.
    }

    /** Call this after a poll, and never in a rebalance listener. */
    public void notePoll() {
        try {
            pollStart.setLong(pollMetrics.get(), mark);
        } catch (IllegalAccessException e) {
            throw new IllegalStateException("the field was made accessible", e);
        }
    }

    /**
     * {@return whether a poll has begun since {@link #notePoll}, or else since the consumer was created} Nothing else
     * tells a seek with a leader epoch from a poll.
     */
    public boolean hasPolledSinceNote() {
        try {
            long start = pollStart.getLong(pollMetrics.get());
            return start != mark && start != 0;
        } catch (IllegalAccessException e) {
            throw new IllegalStateException("the field was made accessible", e);
        }
    }
}
