package io.github.kafkatxn.mysql;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * The installed MySQL or MariaDB on a free port of the loopback interface, with its data in a folder of the test. The
 * server ends with {@link #close()} or with this JVM. The test provides the driver.
 */
public final class MySqlServer implements AutoCloseable {
    /** The reason to skip a test if {@link #hasMariaDb} returns false. */
    public static final String NO_MARIADB = "needs mariadbd (Debian: mariadb-server-core)";

    /** The reason to skip a test if {@link #hasMySql} returns false. */
    public static final String NO_MYSQL = "needs the mysqld of MySQL, in $MYSQL_SERVER_HOME/bin or in the PATH";

    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    private final Process process;
    private final String url;

    private MySqlServer(String driver, Path program, Path folder, String option)
            throws IOException, InterruptedException {
        int port;
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            port = socket.getLocalPort();
        }
        url = "jdbc:" + driver + "://127.0.0.1:" + port + "/shop?user=root"
                + (driver.equals("mariadb") ? "&sslMode=disable" : ""); // This MariaDB has no certificate.
        process = run(program, folder, "--port=" + port, option);
        long start = System.nanoTime();
        while (!log(folder).contains("ready for connections")) {
            if (process.waitFor(20, TimeUnit.MILLISECONDS) || System.nanoTime() - start > TIMEOUT.toNanos()) {
                kill(process);
                throw new IOException(program + " has not started:\n" + log(folder));
            }
        }
    }

    /** Starts MariaDB, and waits until it accepts connections. */
    public static MySqlServer startMariaDb(Path folder) throws IOException, InterruptedException {
        Files.createDirectories(folder.resolve("data/shop"));
        return new MySqlServer("mariadb", mariaDb().orElseThrow(), folder, "--skip-grant-tables");
    }

    /** Starts MySQL, and waits until it accepts connections. */
    public static MySqlServer startMySql(Path folder) throws IOException, InterruptedException {
        Path program = mySql().orElseThrow();
        Path script = Files.writeString(folder.resolve("init.sql"), "CREATE DATABASE shop;\n");
        Process setup = run(program, folder, "--initialize-insecure", "--init-file=" + script);
        if (!setup.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS) || setup.exitValue() != 0) {
            kill(setup);
            throw new IOException(program + " has not created its data folder:\n" + log(folder));
        }
        return new MySqlServer("mysql", program, folder, "--loose-mysqlx=OFF");
    }

    /** {@return whether MariaDB is installed} */
    public static boolean hasMariaDb() {
        return mariaDb().isPresent();
    }

    /** {@return whether MySQL is installed} */
    public static boolean hasMySql() {
        return mySql().isPresent();
    }

    /** {@return the JDBC URL of an empty database, for the server's own driver} */
    public String url() {
        return url;
    }

    @Override
    public void close() {
        kill(process);
    }

    private static Optional<Path> mariaDb() {
        return installed("mariadbd").findFirst();
    }

    private static Optional<Path> mySql() {
        String home = System.getenv("MYSQL_SERVER_HOME");
        return home == null || home.isEmpty()
                ? installed("mysqld").filter(file -> !isLinkToMariaDb(file)).findFirst()
                : Optional.of(Path.of(home, "bin", "mysqld"));
    }

    private static boolean isLinkToMariaDb(Path program) {
        try {
            return program.toRealPath().endsWith("mariadbd");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Stream<Path> installed(String program) {
        String path = System.getenv().getOrDefault("PATH", "");
        return Stream.concat(Stream.of(path.split(File.pathSeparator, 0)), Stream.of("/usr/sbin"))
                .map(folder -> Path.of(folder, program))
                .filter(Files::isExecutable);
    }

    private static Process run(Path program, Path folder, String... options) throws IOException {
        Stream<String> command = Stream.of(
                program.toString(),
                "--no-defaults",
                "--user=" + System.getProperty("user.name"),
                "--datadir=" + folder.resolve("data"),
                "--secure-file-priv=" + folder,
                "--socket=socket",
                "--bind-address=127.0.0.1");
        Process process = new ProcessBuilder(
                        Stream.concat(command, Stream.of(options)).toList())
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("log").toFile())
                .start();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> kill(process)));
        return process;
    }

    private static String log(Path folder) throws IOException {
        return Files.readString(folder.resolve("log"));
    }

    private static void kill(Process process) {
        // The shutdown hook calls this again. By then, the id of the process can belong to another one.
        if (process.isAlive()) {
            process.destroyForcibly().onExit().join();
        }
    }
}
