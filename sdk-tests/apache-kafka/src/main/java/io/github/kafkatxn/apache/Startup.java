package io.github.kafkatxn.apache;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/** Waits until nodes have started. If one fails, the exception contains the end of its log. */
final class Startup {
    /** Makes sure that the broker logs {@link #STARTED}, whatever log levels a test sets. */
    static final String LOG_OPTION = "-Dorg.slf4j.simpleLogger.log.kafka.server.KafkaRaftServer=info";

    private static final String STARTED = "Kafka Server started";
    private static final String PORT_TAKEN = "Address already in use";
    private static final Duration POLL = Duration.ofMillis(50);

    private Startup() {}

    /** Another process already listens on the port of a node. */
    static final class PortInUse extends IllegalStateException {
        private static final long serialVersionUID = 1L;

        PortInUse(String message) {
            super(message);
        }
    }

    /** Waits for all nodes. A broker logs {@link #STARTED} when the controller has accepted it. */
    static void await(Collection<NodeProcess> nodes, TimeLimit deadline) {
        List<NodeProcess> waiting = new ArrayList<>(nodes);
        while (!waiting.isEmpty()) {
            nodes.forEach(Startup::requireAlive);
            waiting.removeIf(node -> node.log().contains(STARTED));
            if (waiting.isEmpty()) {
                return;
            }
            if (deadline.passed()) {
                NodeProcess late = waiting.getFirst();
                throw new IllegalStateException(report(late, "did not start within " + deadline.timeout()));
            }
            waiting.getFirst().awaitEnd(POLL);
        }
    }

    private static void requireAlive(NodeProcess node) {
        if (node.isAlive()) {
            return;
        }
        if (node.log().contains(PORT_TAKEN)) {
            throw new PortInUse(report(node, "could not listen because its port is in use"));
        }
        throw new IllegalStateException(report(node, "exited before it had started"));
    }

    private static String report(NodeProcess node, String what) {
        return node + " " + what + "; " + node.log().file() + " ends with\n"
                + node.log().tail();
    }
}
