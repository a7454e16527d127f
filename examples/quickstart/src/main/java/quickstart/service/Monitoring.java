package quickstart.service;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.github.kafkatxn.processor.PartitionStatus;
import io.github.kafkatxn.processor.WaitReason;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeClusterOptions;

/** Serves {@code /health} and {@code /metrics}. Each request has its own thread, so a slow one delays no other. */
final class Monitoring implements AutoCloseable {
    private static final Duration LONGEST_WAIT = Duration.ofMinutes(1);
    private static final int BROKER_TIMEOUT_MS = 5_000;

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final HttpServer server;
    private final Admin admin;

    Monitoring(Properties properties, Supplier<List<PartitionStatus>> status, Supplier<String> meters)
            throws IOException {
        String host = properties.getProperty("monitoring.host", "localhost");
        String port = properties.getProperty("monitoring.port", "8080");
        try {
            server = HttpServer.create(new InetSocketAddress(host, Integer.parseInt(port)), 0);
        } catch (IOException | IllegalArgumentException e) {
            throw new IOException("Cannot listen at monitoring.host=" + host + " and monitoring.port=" + port, e);
        }
        admin = Admin.create(properties);
        server.createContext("/metrics", exchange -> respond(exchange, 200, meters.get()));
        server.createContext("/health", exchange -> {
            List<String> problems = problems(status.get());
            respond(exchange, problems.isEmpty() ? 200 : 503, problems.isEmpty() ? "UP" : String.join("\n", problems));
        });
        server.setExecutor(threads);
        server.start();
    }

    void add(String path, HttpHandler route) {
        server.createContext(path, route);
    }

    /** Leaves out the text of a failure, because it can quote a record. */
    private List<String> problems(List<PartitionStatus> partitions) {
        Instant limit = Instant.now().minus(LONGEST_WAIT);
        List<String> problems = new ArrayList<>();
        if (!brokersAnswer()) {
            problems.add("the brokers do not answer");
        }
        for (PartitionStatus partition : partitions) {
            var wait = partition.waiting();
            if (wait == null || wait.reason() == WaitReason.PAUSED) {
                continue;
            }
            // Many orders in a row have failed, probably because the deployment is broken.
            boolean broken = wait.reason() == WaitReason.TOO_MANY_DEAD_LETTERS;
            if (broken || wait.since().isBefore(limit)) {
                problems.add(partition.partition() + " waits at offset " + wait.offset() + ": " + wait.reason());
            }
        }
        return problems;
    }

    /** Without brokers, no record arrives, so no partition has to wait. */
    private boolean brokersAnswer() {
        var cluster = admin.describeCluster(new DescribeClusterOptions().timeoutMs(BROKER_TIMEOUT_MS));
        return cluster.nodes()
                .toCompletionStage()
                .handle((nodes, failure) -> failure == null)
                .toCompletableFuture()
                .join();
    }

    static void respond(HttpExchange exchange, int status, String text) throws IOException {
        byte[] body = text.getBytes(StandardCharsets.UTF_8);
        try (exchange) {
            exchange.getResponseHeaders().set("Content-Type", "text/plain; version=0.0.4; charset=utf-8");
            exchange.sendResponseHeaders(status, body.length);
            exchange.getResponseBody().write(body);
        }
    }

    int port() {
        return server.getAddress().getPort();
    }

    @Override
    public void close() {
        admin.close(Duration.ZERO);
        server.stop(0);
        threads.shutdownNow();
    }
}
