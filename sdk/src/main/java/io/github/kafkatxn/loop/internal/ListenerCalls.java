package io.github.kafkatxn.loop.internal;

import io.github.kafkatxn.loop.LoopListener;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;

/** Calls each {@link LoopListener} in the order that it is promised. No method throws. */
public final class ListenerCalls {
    private final Set<TopicPartition> announced = new HashSet<>();

    /** These changes wait for the outcome of the work. */
    private final Set<TopicPartition> gone = new LinkedHashSet<>();

    private final Map<TopicPartition, LongSupplier> arrived = new LinkedHashMap<>();

    private final Consumer<Throwable> onFailure;
    private List<LoopListener> listeners;
    private boolean owesOutcome;

    public ListenerCalls(List<LoopListener> listeners, Consumer<Throwable> onFailure) {
        this.listeners = listeners;
        this.onFailure = onFailure;
    }

    /**
     * The partition is readable. Only the first call after its assignment has an effect. Its offset can still move
     * until the listener hears of it.
     */
    void assigned(TopicPartition partition, LongSupplier offset) {
        if (announced.add(partition)) {
            arrived.put(partition, offset);
        }
    }

    /** {@return whether {@link #announceNext} has a partition} */
    public boolean hasArrivals() {
        return !owesOutcome && !arrived.isEmpty();
    }

    /** Calls {@code onAssigned} for one partition, and returns that. A listener can need long to load its state. */
    public TopicPartition announceNext() {
        TopicPartition partition = arrived.keySet().iterator().next();
        long offset = Objects.requireNonNull(arrived.remove(partition)).getAsLong();
        tell("onAssigned for " + partition, each -> each.onAssigned(partition, offset));
        return partition;
    }

    void revoked(Collection<TopicPartition> partitions) {
        for (TopicPartition partition : partitions) {
            if (announced.remove(partition) && arrived.remove(partition) == null) {
                gone.add(partition);
            }
        }
        deliver();
    }

    void workBegun() {
        owesOutcome = true;
    }

    void committed(Map<TopicPartition, OffsetAndMetadata> offsets) {
        outcome(
                "onCommitted",
                each -> each.onCommitted(offsets.entrySet().stream()
                        .collect(Collectors.toUnmodifiableMap(
                                Map.Entry::getKey, offset -> offset.getValue().offset()))));
    }

    void aborted() {
        outcome("onAborted", LoopListener::onAborted);
    }

    void unknown() {
        outcome("onUnknown", LoopListener::onUnknown);
    }

    private void outcome(String method, Consumer<LoopListener> event) {
        if (owesOutcome) {
            owesOutcome = false;
            tell(method, event);
            deliver();
        }
    }

    private void deliver() {
        if (!owesOutcome) {
            gone.forEach(partition -> tell("onRevoked for " + partition, each -> each.onRevoked(partition)));
            gone.clear();
        }
    }

    private void tell(String method, Consumer<LoopListener> event) {
        try {
            listeners.forEach(event);
        } catch (Throwable e) {
            listeners = List.of();
            onFailure.accept(new KafkaException("The LoopListener has failed in " + method + ": " + e, e));
        }
    }
}
