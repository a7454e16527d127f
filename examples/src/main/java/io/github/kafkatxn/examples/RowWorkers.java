package io.github.kafkatxn.examples;

import io.github.kafkatxn.processor.ShareProcessor;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.Topic;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.common.serialization.Serdes;

/**
 * An application to copy: does the same as {@link RowsToEvents} in a share group. Several consumers share a partition,
 * so there can be more instances than partitions, and a slow row delays only one of them.
 *
 * <p>The ledger makes the processor exactly-once on Apache Kafka 4.2 and later.
 */
public final class RowWorkers {
    private RowWorkers() {}

    /**
     * Runs one instance until the process is asked to stop.
     *
     * @param args bootstrap servers; the topics of the rows, the events and the dead letters; the names of the columns
     */
    public static void main(String[] args) {
        if (args.length < 5) {
            System.err.println("Arguments: BOOTSTRAP_SERVERS ROWS_TOPIC EVENTS_TOPIC DEAD_LETTER_TOPIC COLUMN...");
            System.exit(2);
        }
        List<String> columns = List.of(args).subList(4, args.length);
        Topic<String, String> rows = RowsToEvents.rows(args[1], columns);
        Topic<String, String> events = Topic.of(args[2], Serdes::String, Serdes::String);
        try (var processor = ShareProcessor.builder(args[0], "row-workers")
                .on(rows, new RowsToEvents(columns, events))
                .deadLetterTopic(args[3])
                .maxDeadLettersInARow(10)
                .ledgerTopicPrefix("row-workers-ledger-")
                .build()) {
            processor.createTopics(Duration.ofSeconds(30));
            processor.configureGroup(Duration.ofSeconds(30));
            StopReason reason = processor.run();
            if (!reason.isRequested()) {
                System.err.println(reason);
                System.exit(1);
            }
        }
    }
}
