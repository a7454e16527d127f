package quickstart.service;

import com.sun.net.httpserver.HttpExchange;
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
import java.util.function.Supplier;

/** Serves {@code /health} and {@code /metrics} on a thread of its own. */
final class Monitoring implements AutoCloseable {
    private static final Duration LONGEST_WAIT = Duration.ofMinutes(1);

    private final HttpServer server;
    private volatile Instant lastSuccess = Instant.MIN;

    Monitoring(Properties properties, Supplier<List<PartitionStatus>> status, Supplier<String> meters)
            throws IOException {
        String host = properties.getProperty("monitoring.host", "localhost").trim();
        int port = Integer.parseInt(
                properties.getProperty("monitoring.port", "8080").trim());
        server = HttpServer.create(new InetSocketAddress(host, port), 0);
        server.createContext("/metrics", exchange -> respond(exchange, 200, meters.get()));
        server.createContext("/health", exchange -> {
            List<String> problems = problems(status.get());
            respond(exchange, problems.isEmpty() ? 200 : 503, problems.isEmpty() ? "UP" : String.join("\n", problems));
        });
        server.start();
    }

    void called(boolean success) {
        if (success) {
            lastSuccess = Instant.now();
        }
    }

    /** Leaves out the text of a failure, because it can quote a record. */
    private List<String> problems(List<PartitionStatus> partitions) {
        Instant limit = Instant.now().minus(LONGEST_WAIT);
        List<String> problems = new ArrayList<>();
        if (lastSuccess.isBefore(limit)) {
            problems.add("no call of the loop has succeeded in the last minute");
        }
        for (PartitionStatus partition : partitions) {
            var wait = partition.waiting();
            if (wait != null
                    && wait.reason() != WaitReason.PAUSED
                    && wait.since().isBefore(limit)) {
                problems.add(partition.partition() + " waits at offset " + wait.offset() + ": " + wait.reason());
            }
        }
        return problems;
    }

    private static void respond(HttpExchange exchange, int status, String text) throws IOException {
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
        server.stop(0);
    }
}
