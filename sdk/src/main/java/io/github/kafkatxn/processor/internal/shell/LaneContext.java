package io.github.kafkatxn.processor.internal.shell;

import io.github.kafkatxn.processor.ProcessorListener;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.internal.core.Phase;
import io.github.kafkatxn.processor.internal.settings.Settings;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.slf4j.Logger;

/**
 * Connects the parts of a lane to the application: name, settings, clock, listeners and stop. It gives no access to
 * another part. Thread-safe.
 */
public final class LaneContext {

    public final Settings settings;
    public final int number;
    public final Clock clock;
    public final StopSignal stop;

    public final LaneListeners listeners;

    /** The logger of the processor, or that of the loop. */
    public final Logger log;

    private final BiConsumer<StopReason, Phase> onStop;

    public LaneContext(
            Settings settings, int number, Clock clock, StopSignal stop, BiConsumer<StopReason, Phase> onStop) {
        this.onStop = onStop;
        this.settings = settings;
        this.number = number;
        this.clock = clock;
        this.stop = stop;
        this.listeners = LaneListeners.of(settings, number);
        this.log = listeners.log;
    }

    public long now() {
        return clock.nanos();
    }

    /**
     * Stops the processor. When this method returns, the lane starts no further transform. After an unexpected
     * exception, it commits nothing more.
     */
    public void stop(StopReason reason) {
        onStop.accept(reason, reason.kind() == StopReason.Kind.UNEXPECTED ? Phase.NO_COMMITS : Phase.STOPPING);
    }

    /** Stops the processor, and this lane commits nothing more. */
    public void stopWithoutCommits(StopReason reason) {
        onStop.accept(reason, Phase.NO_COMMITS);
    }

    public boolean isStopping() {
        return stop.isRequested();
    }

    public void notifyListeners(Consumer<ProcessorListener> event) {
        listeners.tell(event);
    }

    public static Thread daemon(String name, Runnable task) {
        return Thread.ofPlatform().name(name).daemon().start(task);
    }

    @Override
    public String toString() {
        return settings.laneName(number);
    }
}
