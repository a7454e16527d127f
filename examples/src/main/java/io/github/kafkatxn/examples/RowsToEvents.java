package io.github.kafkatxn.examples;

import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Outputs;
import io.github.kafkatxn.processor.RecordTransform;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.Topic;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * An application to copy: reads rows of comma-separated values and writes each one as a JSON object, exactly once. The
 * key of an event is the first field of its row. Malformed rows go to a dead-letter topic.
 *
 * <p>Start as many instances as you like, all with the same arguments.
 */
public final class RowsToEvents implements RecordTransform<String, String> {
    /** The header of an event that contains the key of its row. */
    public static final String ROW_HEADER = "row";

    private final List<String> columns;
    private final Topic<String, String> events;

    /**
     * Creates the transform. Several threads may use it.
     *
     * @param columns the names of the fields of a row
     * @param events the output topic
     */
    public RowsToEvents(List<String> columns, Topic<String, String> events) {
        this.columns = List.copyOf(columns);
        this.events = events;
    }

    /**
     * The deserializer requires a field for each column, because its failures count towards the limit for dead letters.
     * A rejection has no limit: with a wrong list of columns, it would turn every row into a dead letter.
     */
    static Topic<String, String> rows(String name, List<String> columns) {
        Deserializer<String> checked = (topic, bytes) -> {
            String row = new String(bytes, StandardCharsets.UTF_8);
            Json.requireFieldForEachColumn(columns, fields(row, columns));
            return row;
        };
        return Topic.of(name, Serdes::String, () -> Serdes.serdeFrom(new StringSerializer(), checked));
    }

    private static List<String> fields(String row, List<String> columns) {
        return columns.size() == 1 ? List.of(row) : Csv.fields(row);
    }

    @Override
    public void transform(ConsumerRecord<String, String> row, Outputs outputs) {
        outputs.send(events, event(row));
    }

    /**
     * Converts a row.
     *
     * @param row the input record
     * @return its event
     * @throws RejectedRecordException if the row is malformed
     */
    public ProducerRecord<String, String> event(ConsumerRecord<String, String> row) {
        try {
            List<String> fields = fields(row.value(), columns);
            var event = new ProducerRecord<>(events.name(), fields.getFirst(), Json.object(columns, fields));
            event.headers().add(ROW_HEADER, String.valueOf(row.key()).getBytes(StandardCharsets.UTF_8));
            return event;
        } catch (IllegalArgumentException e) {
            // Another attempt would fail too.
            throw new RejectedRecordException("malformed row: " + e.getMessage(), e);
        }
    }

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
        Topic<String, String> rows = rows(args[1], columns);
        Topic<String, String> events = Topic.of(args[2], Serdes::String, Serdes::String);
        try (var processor = ExactlyOnceProcessor.builder(args[0], "rows-to-events")
                .on(rows, new RowsToEvents(columns, events))
                .deadLetterTopic(args[3])
                .maxDeadLettersInARow(10)
                .build()) {
            StopReason reason = processor.run();
            if (!reason.isRequested()) {
                System.err.println(reason);
                System.exit(1);
            }
        }
    }
}
