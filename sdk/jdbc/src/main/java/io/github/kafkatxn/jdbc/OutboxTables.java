package io.github.kafkatxn.jdbc;

import io.github.kafkatxn.internal.stored.RecordCodec;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigException;
import org.jspecify.annotations.Nullable;

/** The statements of one relay. Only the thread of that relay uses it. */
final class OutboxTables {
    private static final int MAX_BATCH_BYTES = 4 << 20;

    private final Database database;
    private final String name;
    private final String owner = UUID.randomUUID().toString();

    /**
     * The row that all relays share.
     *
     * @param transactionalId the transactional id of all relays
     * @param free whether no other relay is active
     * @param heartbeat grows with every change of the row
     * @param batch the batch that may have been committed in Kafka, but is not deleted yet
     */
    record RelayRow(
            String transactionalId,
            boolean free,
            long heartbeat,
            @Nullable OutboxBatch batch) {}

    /** Another relay has taken over. */
    static final class ReplacedException extends RuntimeException {
        private static final long serialVersionUID = 1L;
    }

    OutboxTables(Database database, String name) {
        this.database = database;
        this.name = name;
    }

    RelayRow relayRow() throws SQLException {
        List<RelayRow> rows = database.inPlainTransaction(sql -> sql.query("SELECT * FROM #relay", this::relayRow));
        if (rows.isEmpty()) {
            createRelayRow();
            return relayRow();
        }
        String known = rows.get(0).transactionalId().replaceFirst("/.*", "");
        if (!known.equals(name)) {
            throw new ConfigException("The table " + table() + " belongs to the outbox " + known
                    + ", but this outbox has the name " + name + ". If you have renamed the outbox, stop all instances"
                    + " and run `DELETE FROM " + database.tablePrefix
                    + "relay WHERE batch_id IS NULL`. If that deletes no"
                    + " row, start and stop the outbox as " + known
                    + ", and run the statement again. If you have not renamed it, use the name "
                    + known + ", or give this outbox another table prefix");
        }
        return rows.get(0);
    }

    private void createRelayRow() throws SQLException {
        try {
            // The random part separates outboxes that have the same name but different databases.
            database.inPlainTransaction(sql -> sql.update(
                    "INSERT INTO #relay (id, transactional_id, heartbeat) VALUES (1, ?, 0)",
                    name + "/" + UUID.randomUUID()));
        } catch (SQLException e) {
            // Another relay may have inserted the row at the same time.
            if (database.inPlainTransaction(sql -> sql.query("SELECT 1 FROM #relay", row -> true))
                    .isEmpty()) {
                throw e;
            }
        }
    }

    private RelayRow relayRow(ResultSet row) throws SQLException {
        String active = row.getString("owner_id");
        String batch = row.getString("batch_id");
        return new RelayRow(
                row.getString("transactional_id"),
                active == null || active.equals(owner),
                row.getLong("heartbeat"),
                batch == null
                        ? null
                        : new OutboxBatch(batch, row.getString("batch_rows"), row.getLong("batch_offset")));
    }

    /** Makes this relay the active one. Returns false if the row has changed meanwhile. */
    boolean takeOver(RelayRow seen) throws SQLException {
        String update = "UPDATE #relay SET owner_id = ?, heartbeat = heartbeat + 1 WHERE heartbeat = ?";
        return database.inPlainTransaction(sql -> sql.update(update, owner, seen.heartbeat())) == 1;
    }

    void heartbeat() throws SQLException {
        database.inPlainTransaction(sql -> updateAsOwner(sql, "", owner));
    }

    void release() throws SQLException {
        database.inPlainTransaction(sql -> updateAsOwner(sql, ", owner_id = NULL", owner));
    }

    /**
     * {@return the oldest records by their ids} Reads the sizes first, because drivers load a whole result into memory.
     */
    SortedMap<Long, ProducerRecord<byte[], byte[]>> oldest(int limit) throws SQLException {
        return database.inPlainTransaction(sql -> {
            List<Long> ids = new ArrayList<>();
            long bytes = 0;
            String sizes = "SELECT id, OCTET_LENGTH(content) FROM #outbox ORDER BY id LIMIT ?";
            for (var size : sql.query(sizes, row -> Map.entry(row.getLong(1), row.getLong(2)), limit)) {
                if (bytes < MAX_BATCH_BYTES) {
                    ids.add(size.getKey());
                }
                bytes += size.getValue();
            }
            SortedMap<Long, ProducerRecord<byte[], byte[]>> records = new TreeMap<>();
            if (!ids.isEmpty()) {
                sql.requireCommittedReads();
                sql.query(
                                "SELECT id, content FROM #outbox WHERE id IN (" + list(ids) + ")",
                                row -> Map.entry(row.getLong(1), row.getBytes(2)))
                        .forEach(row ->
                                records.put(row.getKey(), RecordCodec.decode(row.getValue(), table(), row.getKey())));
            }
            return records;
        });
    }

    Optional<Long> oldestId() throws SQLException {
        return database
                .inPlainTransaction(
                        sql -> sql.query("SELECT id FROM #outbox ORDER BY id LIMIT 1", row -> row.getLong(1)))
                .stream()
                .findFirst();
    }

    /** Stores which rows the next Kafka transaction contains. */
    OutboxBatch beginBatch(Collection<Long> ids, long offset) throws SQLException {
        OutboxBatch batch = new OutboxBatch(UUID.randomUUID().toString(), list(ids), offset);
        database.inPlainTransaction(sql -> {
            sql.requireDurableCommit();
            return updateAsOwner(
                    sql, ", batch_id = ?, batch_rows = ?, batch_offset = ?", batch.id(), batch.rows(), offset, owner);
        });
        return batch;
    }

    /** Deletes the rows of a batch if it is committed in Kafka. Otherwise they become part of the next batch. */
    void endBatch(OutboxBatch batch, boolean committed) throws SQLException {
        database.inPlainTransaction(sql -> {
            updateAsOwner(sql, ", batch_id = NULL, batch_rows = NULL, batch_offset = NULL", owner);
            return committed ? sql.update(delete(sql, batch.rows())) : 0;
        });
    }

    /** MySQL needs a join. With IN, it scans a small table and waits for uncommitted rows of other transactions. */
    private static String delete(Sql sql, String ids) throws SQLException {
        return sql.isMySql()
                ? "DELETE #outbox FROM (SELECT " + ids.replace(",", " id UNION ALL SELECT ")
                        + " id) sent STRAIGHT_JOIN #outbox FORCE INDEX (PRIMARY) ON #outbox.id = sent.id"
                : "DELETE FROM #outbox WHERE id IN (" + ids + ")";
    }

    String table() {
        return database.tablePrefix + "outbox";
    }

    private static int updateAsOwner(Sql sql, String changes, Object... parameters) throws SQLException {
        int changed =
                sql.update("UPDATE #relay SET heartbeat = heartbeat + 1" + changes + " WHERE owner_id = ?", parameters);
        if (changed == 0) {
            throw new ReplacedException();
        }
        return changed;
    }

    private static String list(Collection<Long> ids) {
        return ids.stream().map(String::valueOf).collect(Collectors.joining(","));
    }
}
