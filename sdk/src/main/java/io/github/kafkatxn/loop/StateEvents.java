package io.github.kafkatxn.loop;

import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** Calls a {@link LoopListener} in the order that it is promised. No method throws. */
final class StateEvents {
    private final Set<TopicPartition> announced = new HashSet<>();

    /** The changes of the assignment that wait for the outcome of the work. */
    private final Deque<Consumer<LoopListener>> waiting = new ArrayDeque<>();

    private final Consumer<Throwable> onFailure;
    private @Nullable LoopListener listener;
    private boolean owesOutcome;

    StateEvents(@Nullable LoopListener listener, Consumer<Throwable> onFailure) {
        this.listener = listener;
        this.onFailure = onFailure;
    }

    /** The partition is readable. Only the first call after its assignment has an effect. */
    void assigned(TopicPartition partition, long offset) {
        if (announced.add(partition)) {
            waiting.add(each -> each.onAssigned(partition, offset));
            deliver();
        }
    }

    void revoked(Collection<TopicPartition> partitions) {
        for (TopicPartition partition : partitions) {
            if (announced.remove(partition)) {
                waiting.add(each -> each.onRevoked(partition));
            }
        }
        deliver();
    }

    void workBegun() {
        owesOutcome = true;
    }

    void committed(Map<TopicPartition, OffsetAndMetadata> offsets) {
        outcome(each -> each.onCommitted(offsets.entrySet().stream()
                .collect(Collectors.toUnmodifiableMap(
                        Map.Entry::getKey, offset -> offset.getValue().offset()))));
    }

    void aborted() {
        outcome(LoopListener::onAborted);
    }

    void unknown() {
        outcome(LoopListener::onUnknown);
    }

    private void outcome(Consumer<LoopListener> event) {
        if (owesOutcome) {
            owesOutcome = false;
            waiting.addFirst(event);
            deliver();
        }
    }

    private void deliver() {
        while (!owesOutcome && !waiting.isEmpty()) {
            Consumer<LoopListener> event = waiting.remove();
            try {
                if (listener != null) {
                    event.accept(listener);
                }
            } catch (Throwable e) {
                listener = null;
                onFailure.accept(e);
            }
        }
    }
}
