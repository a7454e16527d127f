package io.github.kafkatxn.apache;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Finds free loopback ports.
 *
 * <p>The ports are below the range that operating systems use for outgoing connections. In that range, a client that
 * reconnects to a killed broker could get the broker's port as its own local port. It would then connect to itself, and
 * the broker could not restart.
 */
final class FreePorts {
    static final int FIRST = 15_000;
    static final int LAST = 31_999;
    private static final int ATTEMPTS = 1_000;

    private FreePorts() {}

    /**
     * Returns distinct free ports. Another process may still take one before the broker binds it; {@link Launcher} then
     * tries other ports.
     */
    static List<Integer> pick(int count) {
        List<ServerSocket> bound = new ArrayList<>();
        try {
            for (int attempt = 0; bound.size() < count; attempt++) {
                if (attempt == ATTEMPTS) {
                    throw new IllegalStateException("no " + count + " free ports on " + loopback() + " from " + FIRST
                            + " to " + LAST + " in " + ATTEMPTS + " attempts");
                }
                tryBind(ThreadLocalRandom.current().nextInt(FIRST, LAST + 1), bound);
            }
            return bound.stream().map(ServerSocket::getLocalPort).toList();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot find free ports on " + loopback(), e);
        } finally {
            bound.forEach(FreePorts::release);
        }
    }

    private static void tryBind(int port, List<ServerSocket> bound) throws IOException {
        ServerSocket socket = new ServerSocket();
        try {
            socket.bind(new InetSocketAddress(loopback(), port));
            bound.add(socket);
        } catch (BindException _) {
            socket.close();
        }
    }

    private static InetAddress loopback() {
        return InetAddress.getLoopbackAddress();
    }

    private static void release(ServerSocket socket) {
        try {
            socket.close();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot release port " + socket.getLocalPort(), e);
        }
    }
}
