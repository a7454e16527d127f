package quickstart.service;

import io.github.kafkatxn.metrics.TransactionMetrics;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.RecordTransform;
import io.github.kafkatxn.processor.StopReason;
import io.github.resilience4j.core.IntervalFunction;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import org.jspecify.annotations.Nullable;
import quickstart.service.Transfers.Order;

/** A service to copy: a processor with a properties file, dead letters, replays, meters and a health check. */
public final class TransferService implements AutoCloseable {
    /** The waits between the attempts of an order, in milliseconds. */
    private static final IntervalFunction BACKOFF = IntervalFunction.ofExponentialRandomBackoff(50, 2, 0.5, 2_000);

    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final TransactionMetrics metrics = TransactionMetrics.create(registry);
    final ExactlyOnceProcessor processor;
    final Monitoring monitoring;

    public static void main(String[] args) throws IOException {
        if (args.length < 1 || args.length > 2 || !Files.isRegularFile(Path.of(args[0]))) {
            System.err.println("Arguments: PROPERTIES_FILE [INSTANCE]. A name is optional, but must be unique.");
            System.exit(2);
        }
        String instance = args.length == 2 ? args[1] : null;
        StopReason reason;
        try (var service = new TransferService(PropertiesFile.read(Path.of(args[0])), instance, Transfers::apply)) {
            reason = service.processor.run(); // until Ctrl-C or SIGTERM
        }
        if (!reason.isRequested()) {
            System.err.println(reason); // A person must change what the reason names.
            System.exit(1);
        }
    }

    TransferService(Properties file, @Nullable String instance, RecordTransform<String, Order> transform)
            throws IOException {
        String token = DeadLetterRoute.token(file);
        var properties = new Properties();
        properties.putAll(file);
        properties.remove(DeadLetterRoute.TOKEN); // Kafka clients and their plug-ins must not see it.
        var builder = ExactlyOnceProcessor.builder(properties.getProperty("bootstrap.servers"), "transfers")
                .on(Transfers.ORDERS, transform)
                .backoff(BACKOFF)
                .deadLetterTopic("orders-dead")
                .maxDeadLettersInARow(10)
                .replayTopic("transfers-replays") // Other groups that read the orders do not see a replay.
                .listener(metrics);
        if (instance != null) {
            builder.instance(instance); // A restart then aborts the open transactions of a crash at once.
        }
        properties.forEach((name, value) -> builder.clientProperty(name.toString(), value));
        processor = builder.build();
        processor.createTopics(); // for dead letters and replays, if they are missing
        // Logs all missing topics, missing ACLs and unsafe settings. The processor stops if an error lasts.
        processor.preflight(Duration.ofSeconds(10), List.of(Transfers.DEBITS.name(), Transfers.CREDITS.name()));
        monitoring = new Monitoring(properties, processor::status, registry::scrape);
        monitoring.add(DeadLetterRoute.PATH, new DeadLetterRoute(processor, token));
    }

    @Override
    public void close() {
        processor.close();
        metrics.close();
        monitoring.close();
    }
}
