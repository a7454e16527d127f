package quickstart.service;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.loop.RecordLoop;
import io.github.kafkatxn.metrics.TransactionMetrics;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.result.TxnException;
import io.github.resilience4j.retry.RetryConfig;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.errors.InterruptException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The transform of the service also runs in a loop. */
@WithKafka
class TransferLoopTest {
    private static final Logger LOG = LoggerFactory.getLogger(TransferLoopTest.class);
    private static final RetryConfig RETRY =
            RetryConfig.custom().maxAttempts(20).build();

    private interface Health {
        void called(boolean success);
    }

    @AutoClose
    private final TransactionMetrics metrics = TransactionMetrics.create(new SimpleMeterRegistry());

    private RecordLoop loop;
    private volatile boolean running = true;

    @Test
    void eachOrderIsBookedOnceOrIsADeadLetter(ReferenceCluster kafka) {
        List<String> outputs = List.of("debits", "credits", "orders-dead");
        outputs.forEach(kafka::createTopics);
        kafka.createTopics("orders");
        kafka.produce("orders", "order-1", "{\"from\": \"A-1\", \"to\": \"B-1\", \"cents\": 100}");
        kafka.produce("orders", "order-2", "no JSON");
        kafka.produce("orders", "order-3", "{\"from\": \"A-3\", \"cents\": 300}");
        kafka.produce("orders", "order-4", Services.ORDER);
        var properties = new Properties();
        properties.setProperty("bootstrap.servers", kafka.bootstrapServers());
        List<Boolean> successes = new ArrayList<>();

        open(properties, "0");
        var ended = CompletableFuture.runAsync(
                () -> run(successes::add), Thread.ofPlatform().daemon()::start);
        try {
            kafka.awaitLagZero("transfers", "orders");
        } finally {
            stop(ended);
        }

        assertTrue(successes.contains(true));
        outputs.forEach(topic -> assertEquals(2, kafka.records(topic).size(), topic));
    }

    @Test
    void aRenamedFieldIsUnhealthyAndCostsFewLetters(ReferenceCluster kafka) throws Exception {
        RenamedField.createBacklog(kafka);
        var properties = Services.properties(kafka);

        open(properties, "0");
        var ended = CompletableFuture.runAsync(
                () -> run(success -> {}), Thread.ofPlatform().daemon()::start);
        try (var monitoring = new Monitoring(properties, loop::status, () -> "")) {
            RenamedField.assertUnhealthyWithFewLetters(kafka, monitoring);
        } finally {
            stop(ended);
        }
    }

    private void stop(CompletableFuture<Void> ended) {
        running = false;
        loop.wakeup();
        ended.whenComplete((result, failure) -> loop.close()).join();
    }

    private void open(Properties properties, String instance) {
        var settings = ProducerSettings.builder()
                .properties(properties)
                .transactionalId("transfers-" + instance)
                .retry(RETRY)
                .listener(metrics)
                .build();
        loop = RecordLoop.builder(settings)
                .consumerProperties(properties)
                .on(Transfers.ORDERS, Transfers::apply)
                .deadLetterTopic("orders-dead")
                .maxDeadLettersInARow(10)
                .consume("transfers");
    }

    private void run(Health monitoring) {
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
}
