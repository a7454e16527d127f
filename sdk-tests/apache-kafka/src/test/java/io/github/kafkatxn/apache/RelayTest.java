package io.github.kafkatxn.apache;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class RelayTest {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    private final Relay relay = new Relay();

    @AfterEach
    void closeRelay() {
        relay.close();
    }

    @Test
    void delayedFramesArriveInOrderBeforeTheConnectionCloses() throws Exception {
        Duration roundTrip = Duration.ofMillis(400);
        relay.roundTrip(roundTrip);
        byte[] frames = frames(100);
        try (ServerSocket broker = new ServerSocket(0, 1, LOOPBACK);
                Socket client = new Socket(LOOPBACK, relay.listen(broker.getLocalPort()))) {
            client.setSoTimeout(60_000);
            long start = System.nanoTime();
            client.getOutputStream().write(frames);
            try (Socket echo = broker.accept()) {
                echo.setSoTimeout(60_000);
                echo.getOutputStream().write(echo.getInputStream().readNBytes(frames.length));
            }

            assertThat(client.getInputStream().readAllBytes()).isEqualTo(frames);
            // A lower bound holds under any load.
            assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThanOrEqualTo(roundTrip);
        }
    }

    @Test
    void theDelaysOfRequestsAddUpOnAnOpenConnection() throws Exception {
        Duration delay = Duration.ofMillis(100);
        byte[] frames = frames(3);
        try (ServerSocket broker = new ServerSocket(0, 1, LOOPBACK);
                Socket client = new Socket(LOOPBACK, relay.listen(broker.getLocalPort()));
                Socket accepted = broker.accept()) {
            accepted.setSoTimeout(60_000);
            client.getOutputStream().write(frames);
            assertThat(accepted.getInputStream().readNBytes(frames.length)).isEqualTo(frames);

            relay.requestDelay(delay);
            long start = System.nanoTime();
            client.getOutputStream().write(frames);

            assertThat(accepted.getInputStream().readNBytes(frames.length)).isEqualTo(frames);
            // A lower bound holds under any load.
            assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThanOrEqualTo(delay.multipliedBy(3));
        }
    }

    @Test
    void negativeRoundTripIsRefused() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> relay.roundTrip(Duration.ofMillis(-1)))
                .withMessageContaining("roundTrip");
    }

    /** Each frame is a request header with its own correlation id and an empty client id. */
    private static byte[] frames(int count) {
        ByteBuffer frames = ByteBuffer.allocate(count * 14);
        for (int id = 0; id < count; id++) {
            frames.putInt(10).putInt(0).putInt(id).putShort((short) 0);
        }
        return frames.array();
    }
}
