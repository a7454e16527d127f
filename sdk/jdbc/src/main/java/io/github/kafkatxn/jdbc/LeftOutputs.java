package io.github.kafkatxn.jdbc;

import io.github.kafkatxn.internal.stored.StoredOutputs;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/** Reads the stored outputs of a topic id from which a group has moved. */
record LeftOutputs(String group, String topicId) {
    private static final String WHERE = " WHERE group_id = ? AND topic_id = ?";

    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    private record Row(int partition, long position, byte[] content) {}

    List<ProducerRecord<byte[], byte[]>> read(Sql sql) throws SQLException {
        sql.usePrimary("#positions", "lock_id");
        String topic = leftTopic(sql);
        String query = "SELECT partition_id, next_offset, content FROM #outputs" + WHERE
                + " ORDER BY partition_id, next_offset";
        List<ProducerRecord<byte[], byte[]>> outputs = new ArrayList<>();
        for (Row row :
                sql.query(query, each -> new Row(each.getInt(1), each.getLong(2), each.getBytes(3)), group, topicId)) {
            var partition = new TopicPartition(topic, row.partition);
            StoredOutputs.decode(row.content, group, partition, 0, row.position)
                    .forEach(input -> outputs.addAll(input.records()));
        }
        return outputs;
    }

    /** Without the mark, a processor could send the same outputs. */
    private String leftTopic(Sql sql) throws SQLException {
        String query = "SELECT topic_name FROM #positions" + WHERE + " AND lock_id = ? LIMIT 1";
        return sql.query(query, row -> row.getString(1), group, topicId, TopicRows.LEFT).stream()
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("The table " + sql.tablePrefix()
                        + "positions does not show that the group " + group + " has moved away from the topic id '"
                        + topicId + "'. Pass the id that the input topic had in the old cluster, and accept the move"
                        + " first; see move.md"));
    }
}
