package io.github.kafkatxn.share.internal.consumer;

import io.github.kafkatxn.share.internal.strict.RecordPosition;
import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/**
 * Notices that a consumer receives a record again while the application still has an earlier acquisition of it. An
 * acknowledgement names only the offset, so the broker would apply it to the new acquisition.
 *
 * <p>The client returns one {@link ConsumerRecord} object for each acquisition, also after a renewal. This class refers
 * to these objects weakly, so it keeps only those that the application can still acknowledge. Only the thread of the
 * consumer calls it, except for {@link #isOutdated}.
 */
final class Acquisitions {

    private static final class Acquisition extends WeakReference<ConsumerRecord<?, ?>> {
        final RecordPosition position;

        Acquisition(ConsumerRecord<?, ?> record, ReferenceQueue<ConsumerRecord<?, ?>> queue) {
            super(record, queue);
            this.position = RecordPosition.of(record);
        }
    }

    private final Map<RecordPosition, Acquisition> watched = new HashMap<>();
    private final ReferenceQueue<ConsumerRecord<?, ?>> collected = new ReferenceQueue<>();

    /** {@code ConsumerRecord} has no {@code equals}, so the set compares identities. */
    private final Set<ConsumerRecord<?, ?>> outdated =
            Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

    /** The application may keep this record beyond the next poll. */
    void watch(ConsumerRecord<?, ?> record) {
        for (Reference<?> gone = collected.poll(); gone != null; gone = collected.poll()) {
            watched.remove(((Acquisition) gone).position, gone);
        }
        Acquisition acquisition = new Acquisition(record, collected);
        watched.put(acquisition.position, acquisition);
    }

    /** A poll has returned these records. */
    void received(Iterable<? extends ConsumerRecord<?, ?>> records) {
        if (!watched.isEmpty()) {
            records.forEach(record -> received(RecordPosition.of(record), record));
        }
    }

    /** A poll could not deserialize this record. */
    void receivedUnreadable(String topic, int partition, long offset) {
        received(new RecordPosition(topic, partition, offset), null);
    }

    @SuppressWarnings("ReferenceEquality") // It must be the same object.
    private void received(RecordPosition position, @Nullable ConsumerRecord<?, ?> record) {
        Acquisition acquisition = watched.remove(position);
        ConsumerRecord<?, ?> earlier = acquisition == null ? null : acquisition.get();
        if (earlier != null && earlier != record) {
            outdated.add(earlier);
        }
    }

    /** {@return whether the consumer has received the record again since this acquisition} */
    boolean isOutdated(ConsumerRecord<?, ?> record) {
        return outdated.contains(record);
    }
}
