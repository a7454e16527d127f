package io.github.kafkatxn.jdbc;

import com.zaxxer.hikari.HikariDataSource;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.sql.Connection;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;

/** Forwards connections to the database of a test. It can leave one open but silent, as a failover does. */
final class SilentAddress implements AutoCloseable {
    private static final int SPEED = 30;

    private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final List<Socket> sockets = new CopyOnWriteArrayList<>();
    private final AtomicBoolean armed = new AtomicBoolean();
    private final HikariDataSource pool = new HikariDataSource();

    SilentAddress(String url) throws IOException {
        int port = URI.create(url.substring("jdbc:".length())).getPort();
        pool.setJdbcUrl(url.replace(":" + port, ":" + listener.getLocalPort()));
        // With one connection, the next response belongs to the caller of silence().
        pool.setMaximumPoolSize(1);
        untilClosed(() -> {
            while (true) {
                Socket client = listener.accept();
                Socket server = new Socket(listener.getInetAddress(), port);
                sockets.addAll(List.of(client, server));
                client.setTcpNoDelay(true);
                server.setTcpNoDelay(true);
                untilClosed(() -> {
                    try (server) {
                        return client.getInputStream().transferTo(server.getOutputStream());
                    }
                });
                untilClosed(() -> respond(server, client));
            }
        });
    }

    /** The server runs the next request and ends its session. The client receives nothing more. */
    void silence() {
        armed.set(true);
    }

    /** {@return a pool whose network timeouts end sooner, so that a test need not wait for them} */
    DataSource pool() {
        return hurried(DataSource.class, pool);
    }

    private static <T> T hurried(Class<T> type, T real) {
        return type.cast(Proxy.newProxyInstance(
                SilentAddress.class.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    if (method.getName().equals("setNetworkTimeout")) {
                        arguments[1] = (int) arguments[1] / SPEED;
                    }
                    try {
                        Object result = method.invoke(real, arguments);
                        return result instanceof Connection connection ? hurried(Connection.class, connection) : result;
                    } catch (InvocationTargetException e) {
                        throw e.getTargetException();
                    }
                }));
    }

    private Void respond(Socket server, Socket client) throws IOException {
        try (server) {
            byte[] buffer = new byte[8192];
            int length;
            while ((length = server.getInputStream().read(buffer)) > 0 && !armed.getAndSet(false)) {
                client.getOutputStream().write(buffer, 0, length);
            }
            return null;
        }
    }

    private static void untilClosed(Callable<?> work) {
        new Thread(new FutureTask<>(work), "silent-address").start();
    }

    @Override
    public void close() throws IOException {
        listener.close();
        for (Socket socket : sockets) {
            socket.close();
        }
        pool.close();
    }
}
