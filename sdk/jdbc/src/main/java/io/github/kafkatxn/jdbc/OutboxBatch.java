package io.github.kafkatxn.jdbc;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.github.kafkatxn.internal.stored.DamagedDataException;
import java.util.regex.Pattern;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/**
 * The rows of the outbox that one Kafka transaction contains. A highest id would not identify them, because database
 * transactions do not commit in the order of their ids.
 *
 * @param id random; the Kafka transaction writes it to the position topic
 * @param rows the ids of the rows, separated by commas
 * @param offset the position topic contains the id at this offset or later, if at all
 */
record OutboxBatch(String id, String rows, long offset) {
    private static final Pattern ID = Pattern.compile("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}");
    private static final Pattern ROWS = Pattern.compile("-?\\d{1,19}+(?:,-?\\d{1,19}+)*+");

    /**
     * {@return the batch in the columns of the relay table} With a damaged id, the relay would send the batch again.
     * With damaged rows, it could delete records that it has not sent.
     */
    static OutboxBatch stored(String table, String id, @Nullable String rows, long offset) {
        String subject = "the row of " + table;
        if (rows == null || !ROWS.matcher(rows).matches()) {
            throw damaged(subject, "the column batch_rows is not a list of ids", "with the lowest ids");
        }
        if (!ID.matcher(id).matches()) {
            throw damaged(subject, "the column batch_id is not a UUID", rows);
        }
        if (offset < 0) {
            throw damaged(subject, "the column batch_offset is negative", rows);
        }
        return new OutboxBatch(id, rows, offset);
    }

    /** Checks that a position record contains the id of a batch. Otherwise it may be the record of this batch. */
    void requireReadable(ConsumerRecord<byte[], byte[]> position) {
        if (position.value() == null
                || !ID.matcher(new String(position.value(), UTF_8)).matches()) {
            throw damaged(
                    "the position record at offset " + position.offset() + " of " + position.topic() + "-"
                            + position.partition(),
                    "its value is not a UUID",
                    rows);
        }
    }

    private static DamagedDataException damaged(String subject, String defect, String rows) {
        return new DamagedDataException(
                subject,
                defect,
                "The relay cannot tell whether it has sent the outbox rows " + rows + ", so all rows wait. Delete the"
                        + " rows whose records are committed in Kafka, then set batch_id in the relay table to NULL");
    }
}
