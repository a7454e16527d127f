package io.github.kafkatxn.processor.internal.shell;

import io.github.kafkatxn.internal.group.OffsetReset;
import io.github.kafkatxn.internal.group.PartitionStart;
import io.github.kafkatxn.processor.ProcessorListener;
import io.github.kafkatxn.processor.internal.settings.Settings;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.MetricName;
import org.slf4j.Logger;

/** Tells the log and each {@link ProcessorListener} what a lane does. A loop counts as one lane. Thread-safe. */
public final class LaneListeners {
    private final Set<String> clientIds = ConcurrentHashMap.newKeySet();
    private final List<ProcessorListener> listeners;
    private final int lane;
    private final String name;
    final Logger log;
    private final boolean isLoop;

    private LaneListeners(List<ProcessorListener> listeners, int lane, String name, boolean isLoop) {
        this.listeners = listeners;
        this.lane = lane;
        this.name = name;
        this.log = isLoop ? ProcessorLog.OF_LOOP : ProcessorLog.LOGGER;
        this.isLoop = isLoop;
    }

    static LaneListeners of(Settings settings, int lane) {
        return new LaneListeners(settings.listeners, lane, settings.laneName(lane), settings.isLoop);
    }

    public static LaneListeners ofLoop(List<ProcessorListener> listeners, int lane, String name) {
        return new LaneListeners(listeners, lane, name, true);
    }

    /** Throws nothing. No listener sees, or can clear, an earlier interrupt of the thread. */
    public void tell(Consumer<ProcessorListener> event) {
        boolean interrupted = Thread.interrupted();
        for (ProcessorListener listener : listeners) {
            try {
                event.accept(listener);
            } catch (Throwable e) {
                log.warn(
                        "{}: the listener {} has thrown an exception; the {} continues",
                        name,
                        listener,
                        isLoop ? "loop" : "lane",
                        e);
            }
        }
        if (!isLoop) {
            // A listener may have left the flag set, which would end this thread of the lane. The thread of a loop
            // belongs to the application, whose interrupt must not get lost.
            Thread.interrupted();
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Reports where the lane reads a partition that had no valid position. */
    public void start(PartitionStart start, OffsetReset configured) {
        String line = start.describe(isLoop ? "loop" : "processor", configured);
        if (start.needsWarning()) {
            log.warn("{}: {}", name, line);
        } else {
            log.info("{}: {}", name, line);
        }
        if (start.skips()) {
            tell(listener -> listener.onSkipped(lane, start.partition(), start.unread(), start.offset()));
        }
        if (start.isReset()) {
            tell(listener -> listener.onPositionReset(lane, start.partition(), start.before(), start.offset()));
        }
    }

    /** Reports a new client, which may replace an old one with the same id. */
    public void clientCreated(String clientId, Supplier<Map<MetricName, ? extends Metric>> metrics) {
        clientIds.add(clientId);
        tell(listener -> listener.onClientCreated(lane, clientId, metrics));
    }

    public void clientsClosed() {
        clientIds.forEach(id -> tell(listener -> listener.onClientClosed(lane, id)));
    }
}
