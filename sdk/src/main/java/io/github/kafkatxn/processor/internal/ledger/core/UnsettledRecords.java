package io.github.kafkatxn.processor.internal.ledger.core;

import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * The records of a share group that another transaction may have committed, for example redeliveries. They wait until
 * the ledger topic shows whether one has, which <i>settles</i> them. This class decides which requests the lane sends
 * to find that out. Not thread-safe.
 *
 * <p>In each round, the lane reads the {@link #unread} ledger partitions to their end, and looks up whether the
 * {@link #contested} claims are committed. It then takes the {@link #decided} records. If others are
 * {@linkplain #hasRecordsBelowFloor below an earlier start offset} of their share partition, it asks for the current
 * start offsets, and takes the {@link #finished} ones. A record waits until the lane {@linkplain #removeIf removes} it.
 *
 * @param <R> one delivery of a record
 */
public final class UnsettledRecords<R> {

    private record Waiting(TopicPartition input, long offset, long since) {}

    /**
     * The start offset of a share partition has stayed below {@code floor}, which it had reached before. So the group's
     * offsets were reset, and the processor must stop.
     */
    public record Reset(TopicPartition input, long startOffset, long floor) {}

    /**
     * The waiting records that the group has finished: the start offset of their share partition has passed them. If
     * {@code reset} is not null, the group's offsets were reset instead. Then there are no records, and the processor
     * must stop.
     */
    public record Finished<R>(
            Map<R, Standing> records, @Nullable Reset reset) {}

    private final Views views;
    private final Map<R, Waiting> waiting = new LinkedHashMap<>();

    /** The input partitions that have got new waiting records since their ledger partition was last read to its end. */
    private final Set<TopicPartition> unread = new LinkedHashSet<>();

    private final Map<TopicPartition, ResetDetector> resets = new HashMap<>();

    public UnsettledRecords(Views views) {
        this.views = views;
    }

    /**
     * Adds a record that must wait until the ledger shows whether it is committed. It must not be in an open
     * transaction of the lane.
     */
    public void add(R record, TopicPartition input, long offset, long now) {
        waiting.put(record, new Waiting(input, offset, now));
        unread.add(input);
    }

    /** Forgets records for which the ledger has given its answer, or that the member has lost. */
    public void removeIf(Predicate<R> gone) {
        waiting.keySet().removeIf(gone);
        if (waiting.isEmpty()) {
            unread.clear();
        }
    }

    public boolean isEmpty() {
        return waiting.isEmpty();
    }

    /** {@return since when a record waits} */
    public long since(R record) {
        return Objects.requireNonNull(waiting.get(record)).since();
    }

    /** {@return the input partitions whose ledger partitions the lane must read to their end} */
    public Set<TopicPartition> unread() {
        waiting.values().stream()
                .map(Waiting::input)
                .distinct()
                .filter(input -> views.withView(input, _ -> true).isEmpty())
                .forEach(unread::add);
        return new LinkedHashSet<>(unread);
    }

    /**
     * The lane has read the ledger of these input partitions to its end. It must have asked for that end after the last
     * {@link #add}, or it could miss a claim of the new record.
     */
    public void read(Collection<TopicPartition> inputs) {
        unread.removeAll(Set.copyOf(inputs));
    }

    /** {@return what the ledger says about each waiting record, if its ledger partition is read to the end} */
    public Map<R, Standing> standings() {
        Map<TopicPartition, Map<R, Waiting>> byInput = new LinkedHashMap<>();
        waiting.forEach((record, place) -> byInput.computeIfAbsent(place.input(), _ -> new LinkedHashMap<>())
                .put(record, place));
        byInput.keySet().removeAll(unread);
        Map<R, Standing> standings = new LinkedHashMap<>();
        byInput.forEach((input, records) -> views.withView(input, view -> {
            records.forEach((record, place) -> standings.put(record, view.standing(place.offset())));
            return true;
        }));
        return standings;
    }

    /**
     * {@return for each input partition, the ledger offset from which the lane must look up whether claims were
     * committed} It is the offset of the first claim that names a waiting record, and whose outcome is unknown.
     */
    public Map<TopicPartition, Long> contested() {
        Map<TopicPartition, Long> contested = new LinkedHashMap<>();
        standings().forEach((record, standing) -> {
            if (standing instanceof Standing.Contested rival) {
                contested.merge(inputOf(record), rival.ledgerOffset(), Math::min);
            }
        });
        return contested;
    }

    /**
     * {@return the waiting records about which the lane needs to ask the brokers nothing more} For each of them, either
     * the ledger shows that a transaction has committed it, or the lane knows of no transaction that might have
     * committed it.
     */
    public Map<R, Standing> decided() {
        Map<R, Standing> decided = standings();
        decided.values()
                .removeIf(standing -> !(standing instanceof Standing.Free || standing instanceof Standing.Committed));
        return decided;
    }

    public boolean hasRecordsBelowFloor() {
        return standings().values().stream().anyMatch(Standing.BelowFloor.class::isInstance);
    }

    /**
     * Decides about the records below the highest known start offset of their share partition. It compares that offset
     * with the start offset that a coordinator has just reported. There are three outcomes: the group has finished the
     * records, the group's offsets were reset, or the records wait longer.
     */
    public Finished<R> finished(Map<TopicPartition, Long> startOffsets, long now) {
        Map<R, Standing> finished = new LinkedHashMap<>();
        for (Map.Entry<R, Standing> entry : standings().entrySet()) {
            TopicPartition input = inputOf(entry.getKey());
            Long startOffset = startOffsets.get(input);
            if (startOffset != null && entry.getValue() instanceof Standing.BelowFloor below) {
                ResetDetector.Verdict verdict = resets.computeIfAbsent(input, _ -> new ResetDetector())
                        .reported(startOffset, below.floor(), now);
                if (verdict == ResetDetector.Verdict.RESET) {
                    return new Finished<>(Map.of(), new Reset(input, startOffset, below.floor()));
                }
                if (verdict == ResetDetector.Verdict.FINISHED) {
                    finished.put(entry.getKey(), below);
                }
            }
        }
        return new Finished<>(finished, null);
    }

    private TopicPartition inputOf(R record) {
        return Objects.requireNonNull(waiting.get(record)).input();
    }
}
