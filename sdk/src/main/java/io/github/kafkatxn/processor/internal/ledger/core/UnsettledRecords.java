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
 * The records of a lane that another transaction may have committed. Decides which requests the lane sends for them,
 * and when each one is settled. Not thread-safe.
 *
 * <p>In each round, the lane reads the {@link #unread} partitions to their end, and looks up the {@link #contested}
 * claims. It then takes the {@link #decided} records. If others are {@linkplain #hasRecordsBelowFloor below the floor},
 * it asks for the start offsets, and takes the {@link #finished} ones. A record waits until the lane
 * {@linkplain #removeIf removes} it.
 *
 * @param <R> one delivery of a record
 */
public final class UnsettledRecords<R> {

    private record Waiting(TopicPartition input, long offset, long since) {}

    /** The start offset of a partition has stayed below its floor, so the processor must stop. */
    public record Reset(TopicPartition input, long startOffset, long floor) {}

    /** The records below the floor that the group has finished, or else why the processor must stop. */
    public record Finished<R>(
            Map<R, Standing> records, @Nullable Reset reset) {}

    private final Views views;
    private final Map<R, Waiting> waiting = new LinkedHashMap<>();

    /** The partitions that have new records since they were last read to the end. */
    private final Set<TopicPartition> unread = new LinkedHashSet<>();

    private final Map<TopicPartition, ResetDetector> resets = new HashMap<>();

    public UnsettledRecords(Views views) {
        this.views = views;
    }

    /** Adds a record that is in no open transaction of the lane. */
    public void add(R record, TopicPartition input, long offset, long now) {
        waiting.put(record, new Waiting(input, offset, now));
        unread.add(input);
    }

    /** Forgets records that are settled, or that the member has lost. */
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

    /** {@return the partitions that the lane must read to their end} */
    public Set<TopicPartition> unread() {
        waiting.values().stream()
                .map(Waiting::input)
                .distinct()
                .filter(input -> views.withView(input, view -> true).isEmpty())
                .forEach(unread::add);
        return new LinkedHashSet<>(unread);
    }

    /** The lane has read these partitions to an end that the brokers have reported after the last {@link #add}. */
    public void read(Collection<TopicPartition> inputs) {
        unread.removeAll(Set.copyOf(inputs));
    }

    /** {@return the standing of each record whose partition is read} */
    public Map<R, Standing> standings() {
        Map<TopicPartition, Map<R, Waiting>> byInput = new LinkedHashMap<>();
        waiting.forEach((record, place) -> byInput.computeIfAbsent(place.input(), input -> new LinkedHashMap<>())
                .put(record, place));
        byInput.keySet().removeAll(unread);
        Map<R, Standing> standings = new LinkedHashMap<>();
        byInput.forEach((input, records) -> views.withView(input, view -> {
            records.forEach((record, place) -> standings.put(record, view.standing(place.offset())));
            return true;
        }));
        return standings;
    }

    /** {@return for each input partition, the ledger offset of the first claim whose outcome the lane must look up} */
    public Map<TopicPartition, Long> contested() {
        Map<TopicPartition, Long> contested = new LinkedHashMap<>();
        standings().forEach((record, standing) -> {
            if (standing instanceof Standing.Contested rival) {
                contested.merge(inputOf(record), rival.ledgerOffset(), Math::min);
            }
        });
        return contested;
    }

    /** {@return the records that the ledger alone settles} */
    public Map<R, Standing> decided() {
        Map<R, Standing> decided = standings();
        decided.values()
                .removeIf(standing -> !(standing instanceof Standing.Free || standing instanceof Standing.Committed));
        return decided;
    }

    public boolean hasRecordsBelowFloor() {
        return standings().values().stream().anyMatch(Standing.BelowFloor.class::isInstance);
    }

    /** Judges the records below the floor by the start offsets that a coordinator has just reported. */
    public Finished<R> finished(Map<TopicPartition, Long> startOffsets, long now) {
        Map<R, Standing> finished = new LinkedHashMap<>();
        for (Map.Entry<R, Standing> entry : standings().entrySet()) {
            TopicPartition input = inputOf(entry.getKey());
            Long startOffset = startOffsets.get(input);
            if (startOffset != null && entry.getValue() instanceof Standing.BelowFloor below) {
                ResetDetector.Verdict verdict = resets.computeIfAbsent(input, partition -> new ResetDetector())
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
