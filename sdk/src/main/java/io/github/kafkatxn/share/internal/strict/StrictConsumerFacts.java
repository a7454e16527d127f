package io.github.kafkatxn.share.internal.strict;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The facts about one transaction that a strict share consumer needs. The application does not pass its transaction to
 * {@code acknowledge}, so the consumer finds it by the thread. The owner of the transaction creates this object.
 * Thread-safe.
 */
public final class StrictConsumerFacts {
    /** Orders the failures of transactions and the {@link Moment}s. */
    private static final AtomicLong SEQUENCE = new AtomicLong();

    // Between transactions, a thread keeps only objects of the JDK, and so does not keep the class loader alive.
    private static final ThreadLocal<List<StrictConsumerFacts>> OPEN =
            ThreadLocal.withInitial(CopyOnWriteArrayList::new);
    private static final ThreadLocal<AtomicLong> LAST_FAILURE = ThreadLocal.withInitial(AtomicLong::new);

    private final List<StrictConsumerFacts> openOfOwner = OPEN.get();
    private final AtomicLong lastFailureOfOwner = LAST_FAILURE.get();
    private final Map<String, AtomicLong> recordsByTopic = new ConcurrentHashMap<>();
    private volatile boolean committed;
    private volatile boolean ended;

    /** The moment at which a thread has created this object. */
    static final class Moment {
        private final long sequence = SEQUENCE.incrementAndGet();
        private final AtomicLong lastFailureOfThread = LAST_FAILURE.get();

        boolean isBefore(Moment other) {
            return sequence < other.sequence;
        }

        /** {@return whether a transaction has failed since, on that thread or on the current one} */
        boolean precedesFailure() {
            return sequence
                    < Math.max(lastFailureOfThread.get(), LAST_FAILURE.get().get());
        }
    }

    /** {@return at most one transaction for each producer} */
    static List<StrictConsumerFacts> openOnThisThread() {
        return List.copyOf(OPEN.get());
    }

    public void begin() {
        openOfOwner.add(this);
    }

    /** Counts a record of the application, even if the transaction rejects it. */
    public void countRecord(String topic) {
        recordsByTopic.computeIfAbsent(topic, _ -> new AtomicLong()).incrementAndGet();
    }

    /** The coordinator has confirmed the commit. Call this before {@link #end()}. */
    public void markCommitted() {
        committed = true;
    }

    public void end() {
        if (!committed) {
            lastFailureOfOwner.accumulateAndGet(SEQUENCE.incrementAndGet(), Math::max);
        }
        ended = true;
        openOfOwner.remove(this);
    }

    long records() {
        return recordsByTopic.values().stream().mapToLong(AtomicLong::get).sum();
    }

    /** Compares each topic, because a dead letter does not replace an output. */
    boolean hasAsManyRecordsAs(StrictConsumerFacts other) {
        return other.recordsByTopic.keySet().stream().allMatch(topic -> records(topic) >= other.records(topic));
    }

    private long records(String topic) {
        AtomicLong count = recordsByTopic.get(topic);
        return count == null ? 0 : count.get();
    }

    boolean hasEnded() {
        return ended;
    }

    /** {@return whether the transaction has ended without a confirmed commit} */
    boolean hasFailed() {
        return ended && !committed;
    }
}
