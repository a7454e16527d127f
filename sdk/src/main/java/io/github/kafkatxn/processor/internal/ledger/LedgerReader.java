package io.github.kafkatxn.processor.internal.ledger;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.github.kafkatxn.internal.client.Polls;
import io.github.kafkatxn.internal.client.RenewingClient;
import io.github.kafkatxn.processor.internal.ledger.core.LedgerView;
import io.github.kafkatxn.processor.internal.shell.Clock;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Reads ledger partitions with {@code read_uncommitted} into their {@link LedgerView}s. It reads only on demand, and
 * holds its lock for one short poll at most. Partitions are named by their input topic. Thread-safe.
 */
final class LedgerReader {
    private static final Duration POLL = Duration.ofMillis(50);
    private static final Duration LONGEST_SILENCE = Duration.ofSeconds(10);
    private static final Duration IDLE = Duration.ofMinutes(1);

    private static final class Entry {
        final LedgerView view;
        long lastUse;

        Entry(long beginning, long now) {
            this.view = new LedgerView(beginning);
            this.lastUse = now;
        }
    }

    private final ReentrantLock lock = new ReentrantLock(true);

    /** Only the keys may be read without the lock. */
    private final Map<TopicPartition, Entry> entries = new ConcurrentHashMap<>();

    private volatile Set<TopicPartition> ofLastPoll = Set.of();

    /** Whether the consumer has exactly the partitions and positions of the views. */
    @GuardedBy("lock")
    private boolean positioned;

    @GuardedBy("lock")
    private boolean closed;

    private final LedgerTopics topics;
    private final Clock clock;
    private final RenewingClient<Consumer<byte[], byte[]>> consumer;
    private final BiConsumer<TopicPartition, Long> onCut;
    private final BooleanSupplier isCancelled;

    /** The listener receives each cut that the reader has found in the ledger. */
    LedgerReader(
            LedgerTopics topics,
            Clock clock,
            RenewingClient<Consumer<byte[], byte[]>> consumer,
            BiConsumer<TopicPartition, Long> onCut,
            BooleanSupplier isCancelled) {
        this.topics = topics;
        this.clock = clock;
        this.consumer = consumer;
        this.onCut = onCut;
        this.isCancelled = isCancelled;
    }

    /** Does not wait for the lock. */
    boolean hasView(TopicPartition input) {
        return entries.containsKey(input);
    }

    /** Uses the view of a partition, if there is one. Sends no request. */
    <T> Optional<T> withView(TopicPartition input, Function<LedgerView, @Nullable T> use) {
        lock.lock();
        try {
            Entry entry = entries.get(input);
            if (entry == null) {
                return Optional.empty();
            }
            entry.lastUse = clock.nanos();
            entry.view.raiseFloor(topics.knownStartOffset(input));
            return Optional.ofNullable(use.apply(entry.view));
        } finally {
            lock.unlock();
        }
    }

    /**
     * Reads until a question has an answer for each partition.
     *
     * @param question returns null if the view must be read further
     * @throws TimeoutException if the brokers return nothing for 10 seconds, or the reader is cancelled
     */
    <T> Map<TopicPartition, T> readUntil(
            Collection<TopicPartition> inputs, BiFunction<TopicPartition, LedgerView, @Nullable T> question) {
        Map<TopicPartition, T> answers = new HashMap<>();
        Set<TopicPartition> open = new HashSet<>(inputs);
        long lastProgress = clock.nanos();
        while (true) {
            topics.requireIntact();
            begin(open);
            open.forEach(input -> this.<T>withView(input, view -> question.apply(input, view))
                    .ifPresent(answer -> answers.put(input, answer)));
            open.removeAll(answers.keySet());
            if (open.isEmpty()) {
                return answers;
            }
            if (isCancelled.getAsBoolean() || clock.nanos() - lastProgress > LONGEST_SILENCE.toNanos()) {
                throw new TimeoutException("the brokers have not returned the ledger records of "
                        + open.stream().map(topics::ledgerOf).toList() + " in time");
            }
            if (poll(open)) {
                lastProgress = clock.nanos();
            }
        }
    }

    /**
     * Reads to an end that the brokers have reported after the beginning of each view.
     *
     * @return the answer of each view at that end
     */
    <T> Map<TopicPartition, T> readToEnd(Collection<TopicPartition> inputs, Function<LedgerView, T> question) {
        Map<TopicPartition, T> answers = new HashMap<>();
        for (Set<TopicPartition> open = new HashSet<>(inputs); !open.isEmpty(); open.removeAll(answers.keySet())) {
            Map<TopicPartition, LedgerView> views = readUntil(open, (_, view) -> view);
            Map<TopicPartition, Long> ends = topics.ledgerOffsets(open, OffsetSpec.latest());
            readUntil(open, (input, view) -> {
                if (view != views.get(input)) {
                    return false;
                }
                if (view.position() < Objects.requireNonNull(ends.get(input))) {
                    return null;
                }
                answers.put(input, question.apply(view));
                return true;
            });
        }
        return answers;
    }

    private void begin(Set<TopicPartition> inputs) {
        List<TopicPartition> missing =
                inputs.stream().filter(input -> !hasView(input)).toList();
        if (missing.isEmpty()) {
            return;
        }
        topics.provide(missing);
        Map<TopicPartition, Long> beginnings = topics.ledgerOffsets(missing, OffsetSpec.earliest());
        lock.lock();
        try {
            beginnings.forEach((input, beginning) -> entries.putIfAbsent(input, new Entry(beginning, clock.nanos())));
            positioned = false;
        } finally {
            lock.unlock();
        }
    }

    /** {@return whether a position has advanced} */
    private boolean poll(Set<TopicPartition> wanted) {
        lock.lock();
        try {
            Consumer<byte[], byte[]> client = positionedConsumer();
            // After any exception, the consumer may be ahead of the views.
            positioned = false;
            client.pause(client.assignment());
            client.resume(
                    wanted.stream().filter(this::hasView).map(topics::ledgerOf).toList());
            ConsumerRecords<byte[], byte[]> records = client.poll(POLL);
            wanted.stream().filter(this::hasView).forEach(input -> add(input, records));
            positioned = true;
            return !records.nextOffsets().isEmpty();
        } catch (OffsetOutOfRangeException e) {
            entries.keySet().removeIf(input -> e.partitions().contains(topics.ledgerOf(input)));
            return false;
        } finally {
            lock.unlock();
        }
    }

    @GuardedBy("lock")
    private Consumer<byte[], byte[]> positionedConsumer() {
        if (closed) {
            throw new TimeoutException("the reader of the ledger is closed");
        }
        Consumer<byte[], byte[]> client = consumer.get();
        if (!positioned || client.assignment().isEmpty()) {
            client.assign(entries.keySet().stream().map(topics::ledgerOf).toList());
            entries.forEach((input, entry) -> client.seek(topics.ledgerOf(input), entry.view.position()));
        }
        return client;
    }

    private void add(TopicPartition input, ConsumerRecords<byte[], byte[]> records) {
        LedgerView view = Objects.requireNonNull(entries.get(input)).view;
        TopicPartition ledger = topics.ledgerOf(input);
        ClaimFormat format = topics.format(input);
        try {
            Polls.records(records.records(ledger)).forEach(record -> view.read(record.offset(), format.decode(record)));
        } catch (ConfigException e) {
            throw topics.fail(e);
        }
        OffsetAndMetadata next = records.nextOffsets().get(ledger);
        if (next != null) {
            view.advanceTo(next.offset());
            onCut.accept(input, view.cut());
        }
    }

    /** The next read of these partitions starts at their beginning. */
    void forget(Collection<TopicPartition> inputs) {
        lock.lock();
        try {
            positioned &= !entries.keySet().removeAll(Set.copyOf(inputs));
        } finally {
            lock.unlock();
        }
    }

    /**
     * The lane has polled records of these partitions. It needs their views however long the transforms take, because a
     * claim without a view has no cut. Does not wait for the lock.
     */
    void polled(Set<TopicPartition> inputs) {
        ofLastPoll = Set.copyOf(inputs);
    }

    /** The group assigns other partitions over time, so the views of unused ones must not stay. */
    void forgetIdle() {
        lock.lock();
        try {
            long now = clock.nanos();
            positioned &= !entries.entrySet()
                    .removeIf(entry ->
                            !ofLastPoll.contains(entry.getKey()) && now - entry.getValue().lastUse > IDLE.toNanos());
        } finally {
            lock.unlock();
        }
    }

    void close() {
        lock.lock();
        try {
            closed = true;
            consumer.close(Duration.ZERO);
        } finally {
            lock.unlock();
        }
    }
}
