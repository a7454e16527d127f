package io.github.kafkatxn.postgres;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * The installed Pgpool-II on the loopback interface, in front of a primary and its standby. It sends each query to the
 * standby if its rules allow that. Thread-safe.
 */
public final class Pgpool implements AutoCloseable {
    private final int port = Postgres.freePort();
    private final Process process;

    /**
     * Starts the proxy, and waits until it accepts connections. It ends with {@link #close()} or with this JVM.
     *
     * @param settings further lines for {@code pgpool.conf}
     */
    public Pgpool(Postgres primary, Postgres standby, String... settings) throws IOException, InterruptedException {
        Path folder = primary.newFolder("pgpool");
        Path users = Files.writeString(folder.resolve("pcp.conf"), "");
        Path config = Files.writeString(folder.resolve("pgpool.conf"), """
                backend_clustering_mode = 'streaming_replication'
                listen_addresses = '127.0.0.1'
                port = %d
                socket_dir = '.'
                unix_socket_directories = '.'
                pcp_listen_addresses = ''
                pcp_socket_dir = '.'
                wd_ipc_socket_dir = '.'
                logdir = '.'
                pid_file_name = 'pgpool.pid'
                pool_passwd = ''
                num_init_children = 12
                sr_check_user = 'postgres'
                backend_hostname0 = '127.0.0.1'
                backend_port0 = %d
                backend_weight0 = 0
                backend_hostname1 = '127.0.0.1'
                backend_port1 = %d
                backend_weight1 = 1
                %s
                """.formatted(
                        port, primary.port, standby.port, String.join("\n", settings)));
        Path log = folder.resolve("log");
        process = Postgres.command(
                        folder,
                        program().orElseThrow().toString(),
                        "-n",
                        "-f",
                        config.toString(),
                        "-F",
                        users.toString())
                .start();
        Runtime.getRuntime().addShutdownHook(new Thread(this::close));
        long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(2);
        while (!Files.readString(log).contains("successfully started")) {
            if (process.waitFor(20, TimeUnit.MILLISECONDS) || System.nanoTime() - deadline > 0) {
                close();
                throw new IOException("Pgpool-II has not started:\n" + Files.readString(log));
            }
        }
    }

    /** {@return the program, if it is installed} */
    public static Optional<Path> program() {
        return Stream.concat(Stream.of(System.getenv("PATH").split(File.pathSeparator, 0)), Stream.of("/usr/sbin"))
                .map(folder -> Path.of(folder, "pgpool"))
                .filter(Files::isExecutable)
                .findFirst();
    }

    /** {@return the JDBC URL, including the user} */
    public String url() {
        return "jdbc:postgresql://127.0.0.1:" + port + "/postgres?user=postgres&sslmode=disable";
    }

    /** Ends the proxy. After SIGTERM it would wait for its clients, so this method kills its processes. */
    @Override
    public void close() {
        // The shutdown hook calls this again. By then, the id of the process can belong to another one.
        if (!process.isAlive()) {
            return;
        }
        var children = process.descendants().toList();
        process.destroyForcibly().onExit().join();
        children.forEach(ProcessHandle::destroyForcibly);
    }
}
