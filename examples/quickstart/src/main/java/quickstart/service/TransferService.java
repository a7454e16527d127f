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
import java.util.Properties;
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
        if (args.length != 2 || !Files.isRegularFile(Path.of(args[0]))) {
            System.err.println("Arguments: PROPERTIES_FILE INSTANCE. Give each running instance its own name.");
            System.exit(2);
        }
        StopReason reason;
        try (var service = new TransferService(PropertiesFile.read(Path.of(args[0])), args[1], Transfers::book)) {
            reason = service.processor.run(); // until Ctrl-C or SIGTERM
        }
        if (!reason.isRequested()) {
            System.err.println(reason); // A person must change what the reason names.
            System.exit(1);
        }
    }

    TransferService(Properties properties, String instance, RecordTransform<String, Order> transform)
            throws IOException {
        var builder = ExactlyOnceProcessor.builder(properties.getProperty("bootstrap.servers"), "transfers")
                .instance(instance)
                .on(Transfers.ORDERS, transform)
                .backoff(BACKOFF)
                .deadLetterTopic("orders-dead")
                .maxDeadLettersInARow(10)
                .replayTopic("transfers-replays") // Other groups that read the orders do not see a replay.
                .listener(metrics);
        properties.forEach((name, value) -> builder.clientProperty(name.toString(), value));
        processor = builder.build();
        processor.createTopics(); // for dead letters and replays, if they are missing
        monitoring = new Monitoring(properties, processor::status, registry::scrape);
    }

    @Override
    public void close() {
        processor.close();
        metrics.close();
        monitoring.close();
    }
}
