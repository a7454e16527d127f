package quickstart.service;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static quickstart.service.Monitoring.respond;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import java.io.IOException;
import java.security.MessageDigest;
import java.util.Properties;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;

/**
 * {@code POST /dead-letter/orders-0/1207} turns the record that blocks this partition into a dead letter. The route is
 * off if the token is empty. A request waits at most 25 seconds.
 */
final class DeadLetterRoute implements HttpHandler {
    static final String PATH = "/dead-letter";
    static final String TOKEN = "monitoring.token";

    private static final String BEARER = "Bearer ";
    private static final String NO_BLOCKER = " does not block its partition. See /health."
            + " If it shows OPEN_TRANSACTION, end that transaction instead; the log says how.";
    private static final Pattern RECORD = Pattern.compile(PATH + "/([\\w.-]{1,249})-(\\d{1,9})/(\\d{1,18})");

    private final ExactlyOnceProcessor processor;
    private final byte[] token;

    DeadLetterRoute(ExactlyOnceProcessor processor, String token) {
        this.processor = processor;
        this.token = token.getBytes(UTF_8);
    }

    /** {@return the token of the file} It resolves a variable such as ${env:TOKEN}, as Kafka's clients do. */
    static String token(Properties file) {
        String written = file.getProperty(TOKEN, "").strip();
        if (written.isEmpty()) {
            return "";
        }
        Object resolved =
                new AbstractConfig(new ConfigDef(), file, false).originals().get(TOKEN);
        String token = String.valueOf(resolved).strip();
        if (token.contains("${") || token.matches("[\"'\\s]*")) {
            // Anybody could guess it. The message omits the value, which may be part of a secret.
            throw new ConfigException(
                    TOKEN + " is an unresolved placeholder, or has only quotes. Check config.providers"
                            + " and the variable. To turn the route off, write nothing after the =");
        }
        return token;
    }

    @Override
    public void handle(HttpExchange exchange) throws IOException {
        Matcher record = RECORD.matcher(exchange.getRequestURI().getPath());
        if (token.length == 0) {
            respond(exchange, 404, "This route is off. Set " + TOKEN + ", and restart the service.");
        } else if (!exchange.getRequestMethod().equals("POST")) {
            exchange.getResponseHeaders().set("Allow", "POST");
            respond(exchange, 405, "Use POST.");
        } else if (!hasToken(exchange)) {
            exchange.getResponseHeaders().set("WWW-Authenticate", "Bearer");
            respond(exchange, 401, "Send the value of " + TOKEN + " in the header Authorization: Bearer TOKEN.");
        } else if (!record.matches()) {
            respond(exchange, 400, "Name the partition and the offset from /health, as in " + PATH + "/orders-0/1207.");
        } else {
            var partition = new TopicPartition(record.group(1), Integer.parseInt(record.group(2)));
            deadLetter(exchange, partition, Long.parseLong(record.group(3)));
        }
    }

    /**
     * The time of {@code isEqual} depends only on the length of its first argument, so it does not reveal the token.
     */
    private boolean hasToken(HttpExchange exchange) {
        String header = exchange.getRequestHeaders().getFirst("Authorization");
        return header != null
                && header.regionMatches(true, 0, BEARER, 0, BEARER.length())
                // The server reads each byte of a header as one character.
                && MessageDigest.isEqual(header.substring(BEARER.length()).getBytes(ISO_8859_1), token);
    }

    private void deadLetter(HttpExchange exchange, TopicPartition partition, long offset) throws IOException {
        String record = partition + " offset " + offset;
        try {
            switch (processor.deadLetter(partition, offset)) {
                case WRITTEN -> respond(exchange, 200, record + " is a dead letter.");
                case PENDING -> respond(exchange, 202, record + " has no outcome yet. Repeat the request.");
                case NOT_ASSIGNED -> respond(exchange, 409, "This instance does not own " + partition + ".");
                case NOT_BLOCKING -> respond(exchange, 409, record + NO_BLOCKER);
                case ALREADY_PROCESSED -> respond(exchange, 409, record + " already has a result.");
            }
        } catch (InterruptedException stopped) {
            exchange.close();
            Thread.currentThread().interrupt();
        }
    }
}
