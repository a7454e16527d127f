package quickstart.service;

import io.github.kafkatxn.loop.RecordLoop;
import io.github.kafkatxn.loop.TransactionalLoop;
import io.github.kafkatxn.metrics.TransactionMetrics;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.result.TxnException;
import io.github.resilience4j.core.IntervalFunction;
import io.github.resilience4j.retry.RetryConfig;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.errors.InterruptException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A service to copy: a loop with a properties file, dead letters, meters, a health check and a clean stop. */
public final class TransferService implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(TransferService.class);

    /** How the producer repeats an init, a commit or an abort within its call timeout. */
    private static final RetryConfig RETRY = RetryConfig.custom()
            .maxAttempts(20)
            .intervalFunction(IntervalFunction.ofExponentialRandomBackoff(50, 2, 0.5, 2_000))
            .build();

    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final TransactionMetrics metrics = TransactionMetrics.create(registry);
    private final RecordLoop loop;
    final Monitoring monitoring;
    private volatile boolean running = true;

    public static void main(String[] args) throws IOException {
        if (args.length != 2 || !Files.isRegularFile(Path.of(args[0]))) {
            System.err.println("Arguments: PROPERTIES_FILE INSTANCE. Give each running instance its own name.");
            System.exit(2);
        }
        var closed = new CompletableFuture<Void>();
        try (var service = new TransferService(read(Path.of(args[0])), args[1])) {
            Runtime.getRuntime().addShutdownHook(new Thread(() -> {
                service.stop();
                closed.join(); // Without a clean close, the group would wait for this member's session to expire.
            }));
            service.run();
        } finally {
            closed.complete(null);
        }
    }

    static Properties read(Path file) throws IOException {
        var properties = new Properties();
        try (var reader = Files.newBufferedReader(file)) {
            properties.load(reader);
        }
        return properties;
    }

    TransferService(Properties properties, String instance) throws IOException {
        var settings = ProducerSettings.builder()
                .properties(properties)
                .transactionalId("transfers-" + instance)
                .retry(RETRY)
                .listener(metrics)
                .build();
        loop = TransactionalLoop.builder(settings)
                .consumerProperties(properties)
                .on(Transfers.ORDERS, Transfers::book)
                .deadLetterTopic("orders-dead")
                .consume("transfers");
        monitoring = new Monitoring(properties, loop::status, registry::scrape);
    }

    /** Returns after {@link #stop}. Throws a {@link TxnException} if a person must change something. */
    void run() {
        while (running) {
            try {
                var result = loop.transact(Duration.ofSeconds(1));
                result.error().ifPresent(error -> LOG.warn(error.message()));
                monitoring.called(result.isSuccess());
            } catch (TxnException | InterruptException end) {
                throw end; // The last result was STOP, or the thread is interrupted.
            } catch (RuntimeException bug) {
                LOG.error("The transform has failed. Its partition waits, and the others continue", bug);
            }
        }
    }

    /** Any thread may call this. The loop finishes one record, and commits. */
    void stop() {
        running = false;
        loop.wakeup();
    }

    @Override
    public void close() {
        loop.close();
        metrics.close();
        monitoring.close();
    }
}
