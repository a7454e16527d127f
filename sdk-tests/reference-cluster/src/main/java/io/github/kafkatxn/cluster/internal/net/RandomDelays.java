package io.github.kafkatxn.cluster.internal.net;

import io.github.kafkatxn.cluster.internal.node.EventLoop;
import io.github.kafkatxn.cluster.internal.node.Peers;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/**
 * Short delays where Kafka is asynchronous, which make a test with a race fail. Only the build of this project turns
 * them on, with a seed in the environment, so that they also reach the clusters of child processes.
 *
 * <p>The seed fixes the sequence of random numbers. The threads decide which event gets which number. Thread-safe.
 */
final class RandomDelays {
    private static final String VARIABLE = "KAFKA_TXN_DELAY_SEED";

    /** All clusters of a JVM share one sequence. Otherwise each test would begin with the same delays. */
    static final RandomDelays OF_BUILD = new RandomDelays(System.getenv(VARIABLE));

    /** Most events stay on time, so that they overtake the late ones. */
    private enum Event {
        MARKERS(50, 60),
        RESPONSE(5, 20),
        METADATA(20, 20),
        ASSIGNMENT(50, 100);

        private final int percentLate;
        private final int maxMillis;

        Event(int percentLate, int maxMillis) {
            this.percentLate = percentLate;
            this.maxMillis = maxMillis;
        }
    }

    private final @Nullable Random random;

    /** Without a seed, nothing is late. */
    RandomDelays(@Nullable String seed) {
        this.random = seed == null || seed.isEmpty() ? null : new Random(seed.hashCode());
    }

    /** {@return connections for a transaction coordinator, on which some markers leave late} */
    Peers forMarkers(EventLoop loop, Peers peers) {
        return (node, request, versions, reply) ->
                run(Event.MARKERS, loop, () -> peers.send(node, request, versions, reply));
    }

    /** Sends a response now or later. Its connection reads no request meanwhile, so the responses keep their order. */
    void respond(EventLoop loop, ApiMessage response, Runnable send) {
        run(hasAssignment(response) ? Event.ASSIGNMENT : Event.RESPONSE, loop, send);
    }

    /**
     * May hold up the controller before it gives new metadata to one node. The nodes disagree meanwhile, but each has
     * the metadata before the request that has changed it returns.
     */
    void beforeMetadata() {
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(millis(Event.METADATA)));
    }

    private void run(Event event, EventLoop loop, Runnable task) {
        int millis = millis(event);
        if (millis == 0) {
            task.run();
        } else {
            loop.afterRealTime(millis, task);
        }
    }

    private int millis(Event event) {
        return random != null && random.nextInt(100) < event.percentLate ? 1 + random.nextInt(event.maxMillis) : 0;
    }

    private static boolean hasAssignment(ApiMessage response) {
        return response instanceof SyncGroupResponseData
                || (response instanceof ConsumerGroupHeartbeatResponseData consumer && consumer.assignment() != null)
                || (response instanceof ShareGroupHeartbeatResponseData share && share.assignment() != null);
    }
}
