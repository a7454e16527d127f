package io.github.kafkatxn.quarkus;

import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.result.PreflightProblem;
import io.quarkus.runtime.ShutdownEvent;
import io.quarkus.runtime.StartupEvent;
import jakarta.enterprise.event.Observes;
import jakarta.inject.Singleton;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.common.serialization.Serdes;
import org.eclipse.microprofile.config.inject.ConfigProperty;
import org.eclipse.microprofile.health.HealthCheck;
import org.eclipse.microprofile.health.HealthCheckResponse;
import org.eclipse.microprofile.health.Readiness;

/** The code of the guide other-frameworks.md. */
@Singleton
@Readiness
class QuarkusPayments implements HealthCheck {
    static final Topic<String, String> ORDERS = Topic.of("orders", Serdes::String, Serdes::String);
    static final Topic<String, String> PAYMENTS = Topic.of("payments", Serdes::String, Serdes::String);

    private final ExactlyOnceProcessor processor;

    QuarkusPayments(@ConfigProperty(name = "kafka.bootstrap.servers") String servers) {
        processor = ExactlyOnceProcessor.builder(servers, "payment-service")
                .on(ORDERS, (order, outputs) -> outputs.send(PAYMENTS, order.key(), "paid " + order.value()))
                .deadLetterTopic("orders-dead")
                .maxDeadLettersInARow(10)
                .build();
    }

    void start(@Observes StartupEvent event) {
        var problems = processor.preflight(Duration.ofSeconds(10), List.of(PAYMENTS.name()));
        if (problems.stream().anyMatch(problem -> problem.severity() == PreflightProblem.Severity.ERROR)) {
            throw new IllegalStateException("The processor cannot work: " + problems);
        }
        processor.start();
    }

    void stop(@Observes ShutdownEvent event) {
        processor.close();
    }

    @Override
    public HealthCheckResponse call() {
        var health = HealthCheckResponse.named("payments").up();
        processor.stopReason().ifPresent(reason -> health.down().withData("stopReason", reason.toString()));
        return health.build();
    }
}
