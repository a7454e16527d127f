package io.github.kafkatxn.cluster.internal.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.RawClient;
import io.github.kafkatxn.cluster.internal.metadata.ClusterImage;
import io.github.kafkatxn.cluster.internal.metadata.Controller;
import io.github.kafkatxn.cluster.internal.metadata.NodeSettings;
import io.github.kafkatxn.cluster.internal.node.ClusterClock;
import io.github.kafkatxn.cluster.internal.txn.TransactionSteps;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Clients know the port of a node that restarts, so their requests can arrive during its start. */
@Timeout(120)
class NodeStartTest {
    private final CompletableFuture<ClusterImage> imageOfRequest = new CompletableFuture<>();

    @AutoClose
    private final ControllerThread controller = new ControllerThread(new Controller("starting", Map.of()));

    @AutoClose
    private RawClient client;

    @Test
    void aRequestWaitsUntilTheNodeIsRegistered() throws Exception {
        Node.Shared shared = new Node.Shared(
                controller,
                new LogHandover(),
                ClusterClock.system(),
                new NodeSettings(Map.of()),
                ListenAddress.LOOPBACK,
                request -> imageOfRequest.complete(request.image()),
                loop -> TransactionSteps.AT_ONCE);
        Node node = new Node(0, shared, Map.of());
        // This subscriber learns of the registration before the node does.
        controller.call(decide -> decide.subscribe(image -> {
            if (image.isAlive(0)) {
                sendRequest(image.nodes().iterator().next().port());
            }
        }));

        node.start(0);
        try {
            assertThat(imageOfRequest.get().isAlive(0)).isTrue();
        } finally {
            node.stop();
        }
    }

    private void sendRequest(int port) {
        try {
            client = new RawClient("localhost:" + port);
            client.write(RawClient.versionsRequest(), 3);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        // Gives the node the chance to read the request too early. A correct node passes with any time.
        imageOfRequest.copy().completeOnTimeout(null, 1, TimeUnit.SECONDS).join();
    }
}
