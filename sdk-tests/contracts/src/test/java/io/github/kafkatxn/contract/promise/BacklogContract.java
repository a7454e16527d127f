package io.github.kafkatxn.contract.promise;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.metrics.TransactionMetrics;
import io.github.kafkatxn.producer.TransactionListener.Outcome;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;

/** The input has more records than the application can process at once. */
abstract class BacklogContract extends PromiseFixture {

    @ParameterizedTest
    @ExceptPoll
    @Tag("exhaustive")
    void theMetersShowTheLagOfAStuckPartition(ApplicationKind kind) {
        Topics topics = topics(2);
        feedAll(topics, 100);
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        try (var metrics = TransactionMetrics.create(registry)) {
            Application application = start(withDefaults(kind, topics)
                    .listener(metrics)
                    .ifProcessor(builder -> builder.maxAttempts(Integer.MAX_VALUE))
                    .on(topics.input(), (record, outputs) -> {
                        if (record.offset() == 100) {
                            throw new IllegalArgumentException("a bad record");
                        }
                        topics.copy().transform(record, outputs);
                    }));
            awaitLagZero(topics);

            feed(topics, 0, 1_000);

            eventually("the meters").untilAsserted(() -> {
                assertThat(registry.get("kafka.txn.lag").gauge().value()).isEqualTo(1_000);
                assertThat(registry.get("kafka.txn.processed").counter().count())
                        .isEqualTo(200);
                assertThat(names(registry))
                        .anyMatch(name -> name.startsWith("kafka.consumer."))
                        .anyMatch(name -> name.startsWith("kafka.producer."));
            });
            application.close();
            eventually("the removal of the clients' meters")
                    .untilAsserted(() -> assertThat(names(registry)).allMatch(name -> name.startsWith("kafka.txn.")));
        }
    }

    /** The burst fits into one poll, but its work takes longer than a transaction may. */
    @ParameterizedTest
    @ExceptPoll
    @Tag("exhaustive")
    void afterAFewSlowRecordsABurstFailsNoTransaction(ApplicationKind kind) {
        Topics topics = topics(2);
        ProcessorEvents events = new ProcessorEvents();
        Application application = startWorking(
                topics,
                withDefaults(kind, topics)
                        .listener(events)
                        .producerProperty("transaction.timeout.ms", 10_000)
                        .on(topics.input(), (record, outputs) -> {
                            takeTime(Duration.ofMillis(30));
                            topics.copy().transform(record, outputs);
                        }));

        feed(topics, 0, 420);

        whileRunning(
                application,
                () -> events.processed() == 430 || events.ends().stream().anyMatch(end -> end != Outcome.COMMITTED));
        assertThat(events.ends()).containsOnly(Outcome.COMMITTED);
        assertCopied(topics);
    }

    private static Stream<String> names(SimpleMeterRegistry registry) {
        return registry.getMeters().stream().map(meter -> meter.getId().getName());
    }
}
