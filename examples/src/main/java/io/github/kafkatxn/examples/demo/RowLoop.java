package io.github.kafkatxn.examples.demo;

import io.github.kafkatxn.examples.RowsToEvents;
import io.github.kafkatxn.loop.RecordLoop;
import io.github.kafkatxn.metrics.TransactionMetrics;
import io.github.kafkatxn.producer.ProducerSettings;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/** Turns rows into events with a loop. A malformed row becomes a dead letter. */
final class RowLoop {
    private static final Duration POLL = Duration.ofMillis(200);

    private final Resources resources;
    private final RowsToEvents transform;
    private final TransactionMetrics metrics;

    RowLoop(Resources resources, RowsToEvents transform, TransactionMetrics metrics) {
        this.resources = resources;
        this.transform = transform;
        this.metrics = metrics;
    }

    /** Runs the loop, and calls {@code report} after each transaction or empty poll. */
    void run(String servers, String instance, Version version, BooleanSupplier running, Runnable report) {
        ProducerSettings settings = ProducerSettings.builder()
                .bootstrapServers(servers)
                .transactionalId(resources.group() + "-" + instance)
                .listener(metrics)
                .build();
        try (var loop = RecordLoop.builder(settings)
                .on(version.inputOfLoop(resources.rows()), transform)
                .deadLetterTopic(resources.deadLetters().name())
                .maxDeadLettersInARow(Instance.MAX_DEAD_LETTERS_IN_A_ROW)
                .consume(resources.group())) {
            while (running.getAsBoolean()) {
                loop.transact(POLL).error().ifPresent(System.err::println);
                report.run();
            }
        }
    }
}
