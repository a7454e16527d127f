package io.github.kafkatxn.loop;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the waiting records that the application receives next. Suspected records come singly, one partition at a
 * time. They take turns with the other records, so that neither starve.
 */
final class Offers<K, V> {
    private final Collection<PartitionPosition<K, V>> positions;

    /** The last offer, in its order. */
    private final Map<PartitionPosition<K, V>, List<ConsumerRecord<K, V>>> offered = new LinkedHashMap<>();

    private @Nullable Suspicion suspicion;

    /** The argument is a view of the assigned partitions. */
    Offers(Collection<PartitionPosition<K, V>> positions) {
        this.positions = positions;
    }

    // Each poll asks this and the next question. With streams, a new JVM would spend much longer compiling them.
    boolean hasUnsuspected() {
        for (PartitionPosition<K, V> position : positions) {
            if (!position.unsuspected(1).isEmpty()) {
                return true;
            }
        }
        return false;
    }

    boolean hasAny(long now) {
        for (PartitionPosition<K, V> position : positions) {
            if (!position.suspected(1, now).isEmpty()) {
                return true;
            }
        }
        return hasUnsuspected();
    }

    private Optional<PartitionPosition<K, V>> nextSuspect(long now) {
        return positions.stream()
                .filter(position -> !position.suspected(1, now).isEmpty())
                .min(Comparator.comparingLong(
                        position -> Objects.requireNonNull(position.suspicion()).dueAt() - now));
    }

    /** {@return the first records of a transaction} */
    List<ConsumerRecord<K, V>> first(int limit, long now) {
        PartitionPosition<K, V> suspect =
                suspicion != null && hasUnsuspected() ? null : nextSuspect(now).orElse(null);
        suspicion = suspect == null ? null : suspect.suspicion();
        if (suspect == null) {
            return further(limit);
        }
        List<ConsumerRecord<K, V>> records = suspect.suspected(limit, now);
        offered.clear();
        offered.put(suspect, records);
        return records;
    }

    /** {@return records for a transaction without a {@link #suspicion()}} */
    List<ConsumerRecord<K, V>> further(int limit) {
        offered.clear();
        List<ConsumerRecord<K, V>> all = new ArrayList<>();
        for (PartitionPosition<K, V> position : positions) {
            List<ConsumerRecord<K, V>> records = position.unsuspected(limit - all.size());
            if (!records.isEmpty()) {
                offered.put(position, records);
                all.addAll(records);
            }
        }
        return all;
    }

    /** {@return why the records of the transaction must stay alone, if they must} */
    Optional<Suspicion> suspicion() {
        return Optional.ofNullable(suspicion);
    }

    /** Takes the first records of the last offer, and names their partitions. */
    void take(int count, Consumer<PartitionPosition<K, V>> takenFrom) {
        int left = count;
        for (var part : offered.entrySet()) {
            int records = Math.min(left, part.getValue().size());
            if (records > 0) {
                part.getKey().take(records);
                takenFrom.accept(part.getKey());
                left -= records;
            }
        }
    }

    /** The code has failed for the last offer. Its exception names no partition. */
    void suspect(Suspicion.Cause cause, long now) {
        offered.forEach((position, records) -> position.suspect(
                records.get(0).offset(),
                records.get(records.size() - 1).offset(),
                records.size(),
                offered.size() == 1,
                cause,
                now));
    }
}
