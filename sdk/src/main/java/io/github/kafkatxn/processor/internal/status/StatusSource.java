package io.github.kafkatxn.processor.internal.status;

import io.github.kafkatxn.processor.PartitionStatus;
import io.github.kafkatxn.processor.ProcessorListener;
import java.util.List;
import java.util.function.Supplier;

/** A processor or a loop. Any thread may call the suppliers, which wait neither for a broker nor for a transform. */
public record StatusSource(String groupId, Supplier<State> state, Supplier<List<PartitionStatus>> partitions) {
    /** The same states as those of the Spring Boot starter. The last two are final. */
    public enum State {
        STARTING,
        RUNNING,
        PAUSED,
        STOPPED,
        FAILED
    }

    /** Does nothing unless the listener is a {@link StatusListener}. */
    public void attachTo(ProcessorListener listener) {
        if (listener instanceof StatusListener ofStatus) {
            ofStatus.attach(this);
        }
    }
}
