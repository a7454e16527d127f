package io.github.kafkatxn.micronaut;

import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.result.PreflightProblem;
import io.micronaut.context.annotation.Property;
import io.micronaut.context.event.ShutdownEvent;
import io.micronaut.context.event.StartupEvent;
import io.micronaut.core.async.publisher.Publishers;
import io.micronaut.health.HealthStatus;
import io.micronaut.management.health.indicator.HealthIndicator;
import io.micronaut.management.health.indicator.HealthResult;
import io.micronaut.runtime.event.annotation.EventListener;
import jakarta.inject.Singleton;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.common.serialization.Serdes;
import org.reactivestreams.Publisher;

/** The code of the guide other-frameworks.md. */
@Singleton
class MicronautPayments implements HealthIndicator {
    static final Topic<String, String> ORDERS = Topic.of("orders", Serdes::String, Serdes::String);
    static final Topic<String, String> PAYMENTS = Topic.of("payments", Serdes::String, Serdes::String);

    private final ExactlyOnceProcessor processor;

    MicronautPayments(@Property(name = "kafka.bootstrap.servers") String servers) {
        processor = ExactlyOnceProcessor.builder(servers, "payment-service")
                .on(ORDERS, (order, outputs) -> outputs.send(PAYMENTS, order.key(), "paid " + order.value()))
                .deadLetterTopic("orders-dead")
                .maxDeadLettersInARow(10)
                .build();
    }

    @EventListener
    void start(StartupEvent event) {
        var problems = processor.preflight(Duration.ofSeconds(10), List.of(PAYMENTS.name()));
        if (problems.stream().anyMatch(problem -> problem.severity() == PreflightProblem.Severity.ERROR)) {
            throw new IllegalStateException("The processor cannot work: " + problems);
        }
        processor.start();
    }

    @EventListener
    void stop(ShutdownEvent event) {
        processor.close();
    }

    @Override
    public Publisher<HealthResult> getResult() {
        var health = HealthResult.builder("payments", HealthStatus.UP);
        processor
                .stopReason()
                .ifPresent(reason -> health.status(HealthStatus.DOWN).details(reason.toString()));
        return Publishers.just(health.build());
    }
}
