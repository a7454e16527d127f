package io.github.kafkatxn.standalone;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.github.kafkatxn.cluster.ReferenceCluster;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.apache.kafka.common.KafkaException;
import tools.jackson.jr.ob.JSON;

/**
 * A web page that shows the topics, groups and transactions of a cluster. Its buttons cause faults. The page loads
 * nothing from other servers, and the server rejects cross-origin requests.
 */
final class ClusterPage implements AutoCloseable {
    private static final Map<String, StaticFile> FILES = Map.of(
            "/", new StaticFile("page.html", "text/html"),
            "/page.js", new StaticFile("page.js", "text/javascript"),
            "/dom.js", new StaticFile("dom.js", "text/javascript"),
            "/records.js", new StaticFile("records.js", "text/javascript"),
            "/timeline.js", new StaticFile("timeline.js", "text/javascript"),
            "/page.css", new StaticFile("page.css", "text/css"));
    /** Matches localhost and IP addresses, which an attacker cannot use for DNS rebinding. */
    private static final Pattern FIXED_HOST = Pattern.compile("localhost|[0-9.]+|\\[[0-9a-f:]+]");

    private static final int MAX_PORT = 65_535;

    private record StaticFile(String name, String type) {}

    private final ClusterSnapshot snapshot;
    private final RecordPages records;
    private final ClusterFaults faults;
    private final HttpServer server;
    private final String advertised;

    /**
     * Starts to serve the page.
     *
     * @param cluster the cluster that it shows
     * @param host the address to listen on
     * @param advertised the host name that browsers use
     * @param port the port, or 0 for any free port
     */
    ClusterPage(ReferenceCluster cluster, String host, String advertised, int port) {
        if (port < 0 || port > MAX_PORT) {
            throw new IllegalArgumentException(
                    "port of the web page is " + port + ": it must be from 0 to " + MAX_PORT);
        }
        this.advertised = advertised;
        this.snapshot = new ClusterSnapshot(cluster, new Standstills(System::nanoTime));
        this.records = new RecordPages(cluster);
        this.faults = new ClusterFaults(cluster);
        try {
            InetAddress address = InetAddress.getByName(host);
            this.server = HttpServer.create(new InetSocketAddress(address, port), 0);
        } catch (IOException e) {
            throw new UncheckedIOException("the web page cannot use port " + port + ": " + e.getMessage(), e);
        }
        server.createContext("/", this::handle);
        server.start();
    }

    int port() {
        return server.getAddress().getPort();
    }

    private void handle(HttpExchange exchange) throws IOException {
        try (exchange) {
            String path = exchange.getRequestURI().getPath();
            StaticFile file = FILES.get(path);
            boolean change = exchange.getRequestMethod().equals("POST");
            if (isFromOtherPage(exchange)) {
                respond(
                        exchange,
                        403,
                        "text/plain",
                        "cross-origin requests are not allowed; open the page with the host name of --advertised");
            } else if (change && path.startsWith("/faults/")) {
                cause(exchange, path.substring("/faults/".length()));
            } else if (!change && path.equals("/state")) {
                sendJson(exchange, snapshot::read, 503);
            } else if (!change && path.equals("/overview")) {
                sendJson(exchange, snapshot::overview, 503);
            } else if (!change && path.equals("/records")) {
                sendJson(exchange, () -> records.read(query(exchange)), 400);
            } else if (!change && file != null) {
                respond(exchange, 200, file.type(), resource(file.name()));
            } else {
                respond(exchange, 404, "text/plain", "not found");
            }
        }
    }

    private static Map<String, String> query(HttpExchange exchange) {
        Map<String, String> parameters = new HashMap<>();
        String query = Objects.requireNonNullElse(exchange.getRequestURI().getRawQuery(), "");
        for (String parameter : query.split("&", -1)) {
            String[] parts = parameter.split("=", 2);
            parameters.put(parts[0], parts.length < 2 ? "" : URLDecoder.decode(parts[1], StandardCharsets.UTF_8));
        }
        return parameters;
    }

    private static void sendJson(HttpExchange exchange, Supplier<Map<String, Object>> content, int statusOfBadArgument)
            throws IOException {
        try {
            respond(exchange, 200, "application/json", JSON.std.asString(content.get()));
        } catch (IllegalArgumentException e) {
            respond(exchange, statusOfBadArgument, "text/plain", String.valueOf(e.getMessage()));
        } catch (IllegalStateException | KafkaException e) {
            // A leader has moved or a client has deleted a topic meanwhile. The page asks again.
            respond(exchange, 503, "text/plain", String.valueOf(e.getMessage()));
        }
    }

    private void cause(HttpExchange exchange, String fault) throws IOException {
        try {
            respond(exchange, 200, "text/plain", faults.cause(fault));
        } catch (IllegalArgumentException | IllegalStateException e) {
            respond(exchange, 409, "text/plain", String.valueOf(e.getMessage()));
        }
    }

    /**
     * {@return whether a page of another server has sent the request} A browser sends the address of the page in the
     * header Origin. The header Host shows whether another server uses its own host name for this machine (DNS
     * rebinding).
     */
    private boolean isFromOtherPage(HttpExchange exchange) {
        String host = String.valueOf(exchange.getRequestHeaders().getFirst("Host"));
        String origin = exchange.getRequestHeaders().getFirst("Origin");
        String name = host.replaceFirst(":\\d+$", "");
        boolean otherName =
                !name.equalsIgnoreCase(advertised) && !FIXED_HOST.matcher(name).matches();
        return otherName || (origin != null && !origin.equals("http://" + host));
    }

    private static void respond(HttpExchange exchange, int status, String type, String text) throws IOException {
        byte[] body = text.getBytes(StandardCharsets.UTF_8);
        exchange.getResponseHeaders().set("Content-Type", type + "; charset=utf-8");
        exchange.getResponseHeaders().set("Cache-Control", "no-store");
        exchange.getResponseHeaders().set("X-Content-Type-Options", "nosniff");
        exchange.getResponseHeaders()
                .set(
                        "Content-Security-Policy",
                        "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self';"
                                + " frame-ancestors 'none'");
        exchange.sendResponseHeaders(status, body.length);
        exchange.getResponseBody().write(body);
    }

    private static String resource(String name) throws IOException {
        try (InputStream file = ClusterPage.class.getResourceAsStream(name)) {
            if (file == null) {
                throw new IOException("the resource " + name + " is missing");
            }
            return new String(file.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
