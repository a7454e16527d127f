package io.github.kafkatxn.processor.internal.shell;

import io.github.kafkatxn.internal.group.PartitionStart;
import io.github.kafkatxn.processor.ProcessorListener;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.internal.core.Phase;
import io.github.kafkatxn.processor.internal.settings.Settings;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.MetricName;
import org.slf4j.Logger;

/**
 * Connects the parts of a lane to the application: name, settings, clock, listeners and stop. It gives no access to
 * another part. Thread-safe.
 */
public final class LaneContext {

    private static final Logger LOG = ProcessorLog.LOGGER;

    public final Settings settings;
    public final int number;
    public final Clock clock;
    public final StopSignal stop;

    private final Set<String> clientIds = ConcurrentHashMap.newKeySet();

    private final BiConsumer<StopReason, Phase> onStop;

    public LaneContext(
            Settings settings, int number, Clock clock, StopSignal stop, BiConsumer<StopReason, Phase> onStop) {
        this.onStop = onStop;
        this.settings = settings;
        this.number = number;
        this.clock = clock;
        this.stop = stop;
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
        boolean interrupted = Thread.interrupted();
        for (ProcessorListener listener : settings.listeners) {
            try {
                event.accept(listener);
            } catch (Throwable e) {
                LOG.warn("{}: the listener {} has thrown an exception; the lane continues", this, listener, e);
            }
        }
        // A listener may have left the interrupt flag set, which would end this thread of the lane.
        Thread.interrupted();
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Tells the log and the listeners where the lane reads a partition that had no valid position. */
    public void reportStart(PartitionStart start) {
        String line = start.describe("processor", settings.offsetReset);
        if (start.needsWarning()) {
            LOG.warn("{}: {}", this, line);
        } else {
            LOG.info("{}: {}", this, line);
        }
        if (start.skips()) {
            notifyListeners(listener -> listener.onSkipped(number, start.partition(), start.unread(), start.offset()));
        }
        if (start.isReset()) {
            notifyListeners(
                    listener -> listener.onPositionReset(number, start.partition(), start.before(), start.offset()));
        }
    }

    /** Notifies the listeners of a new client, which may replace an old one with the same id. */
    public void clientCreated(String clientId, Supplier<Map<MetricName, ? extends Metric>> metrics) {
        clientIds.add(clientId);
        notifyListeners(listener -> listener.onClientCreated(number, clientId, metrics));
    }

    public void clientsClosed() {
        clientIds.forEach(id -> notifyListeners(listener -> listener.onClientClosed(number, id)));
    }

    public static Thread daemon(String name, Runnable task) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        thread.start();
        return thread;
    }

    @Override
    public String toString() {
        return settings.laneName(number);
    }
}
