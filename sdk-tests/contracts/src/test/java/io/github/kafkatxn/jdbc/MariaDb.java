package io.github.kafkatxn.jdbc;

import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;

/** The installed MariaDB on a free port of the loopback interface, with its data in a folder of the test. */
final class MariaDb implements AutoCloseable {
    private final Process process;
    private final int port;

    /** Starts a server, and waits until it accepts connections. It ends with {@link #close()} or with this JVM. */
    MariaDb(Path folder) throws IOException {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            port = socket.getLocalPort();
        }
        Files.createDirectories(folder.resolve("data/shop"));
        Path log = folder.resolve("log");
        process = new ProcessBuilder(
                        program().orElseThrow().toString(),
                        "--no-defaults",
                        "--user=" + System.getProperty("user.name"),
                        "--datadir=" + folder.resolve("data"),
                        "--secure-file-priv=" + folder,
                        "--socket=socket",
                        "--bind-address=127.0.0.1",
                        "--port=" + port,
                        "--skip-grant-tables")
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        Runtime.getRuntime().addShutdownHook(new Thread(this::close));
        Shop.await(() -> !process.isAlive() || Files.readString(log).contains("ready for connections"));
        if (!process.isAlive()) {
            throw new IOException("MariaDB has not started:\n" + Files.readString(log));
        }
    }

    static Optional<Path> program() {
        return Stream.concat(Stream.of(System.getenv("PATH").split(File.pathSeparator, 0)), Stream.of("/usr/sbin"))
                .map(folder -> Path.of(folder, "mariadbd"))
                .filter(Files::isExecutable)
                .findFirst();
    }

    String url() {
        return "jdbc:mariadb://127.0.0.1:" + port + "/shop?user=root";
    }

    @Override
    public void close() {
        // The shutdown hook calls this again. By then, the id of the process can belong to another one.
        if (process.isAlive()) {
            process.destroyForcibly().onExit().join();
        }
    }
}
