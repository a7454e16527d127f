package io.github.kafkatxn.spring;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.apache.avro.Schema;

/**
 * Answers the requests of Apicurio's serde for one schema, with version 3 of the registry's REST API. Apicurio Registry
 * itself needs Docker.
 */
final class LoopbackRegistry implements AutoCloseable {
    static final int CONTENT_ID = 7;
    static final int GLOBAL_ID = 9;

    private static final String API = "/apis/registry/v3";

    /** How the registry treats a request. */
    enum Mode {
        WORKS,
        ANSWERS_403,
        ANSWERS_503,
        ANSWERS_WITH_A_WEB_PAGE,
        CLOSES_CONNECTION
    }

    volatile Mode mode = Mode.WORKS;
    private final HttpServer server;

    LoopbackRegistry(Schema schema) throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        String version = "{\"artifactId\":\"invoices-value\",\"version\":\"1\",\"contentId\":%d,\"globalId\":%d}"
                .formatted(CONTENT_ID, GLOBAL_ID);
        serve("/groups", "{\"version\":" + version + "}");
        for (String id : List.of("/ids/contentIds/" + CONTENT_ID, "/ids/globalIds/" + GLOBAL_ID)) {
            serve(id, schema.toString());
            serve(id + "/references", "[]");
        }
        server.start();
    }

    private void serve(String path, String json) {
        server.createContext(API + path, exchange -> {
            try (exchange) {
                exchange.getRequestBody().readAllBytes();
                Mode current = mode;
                if (current == Mode.ANSWERS_503) {
                    exchange.sendResponseHeaders(503, -1);
                } else if (current == Mode.ANSWERS_403) {
                    exchange.sendResponseHeaders(403, -1);
                } else if (current != Mode.CLOSES_CONNECTION) {
                    byte[] body = (current == Mode.WORKS ? json : "<html>Maintenance</html>")
                            .getBytes(StandardCharsets.UTF_8);
                    exchange.getResponseHeaders().add("Content-Type", "application/json");
                    exchange.sendResponseHeaders(200, body.length);
                    exchange.getResponseBody().write(body);
                }
            }
        });
    }

    String url() {
        return "http://127.0.0.1:" + server.getAddress().getPort() + API;
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
