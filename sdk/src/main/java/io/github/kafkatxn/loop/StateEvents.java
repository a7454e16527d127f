package io.github.kafkatxn.loop;

import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** Calls a {@link LoopListener} in the order that it is promised. No method throws. */
final class StateEvents {
    private final Set<TopicPartition> announced = new HashSet<>();

    /** These changes wait for the outcome of the work. */
    private final Set<TopicPartition> gone = new LinkedHashSet<>();

    private final Map<TopicPartition, Long> arrived = new LinkedHashMap<>();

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
            arrived.put(partition, offset);
            deliver();
        }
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
            arrived.forEach((partition, offset) ->
                    tell("onAssigned for " + partition, each -> each.onAssigned(partition, offset)));
            arrived.clear();
        }
    }

    private void tell(String method, Consumer<LoopListener> event) {
        try {
            if (listener != null) {
                event.accept(listener);
            }
        } catch (Throwable e) {
            listener = null;
            onFailure.accept(new KafkaException("The LoopListener has failed in " + method + ": " + e, e));
        }
    }
}
