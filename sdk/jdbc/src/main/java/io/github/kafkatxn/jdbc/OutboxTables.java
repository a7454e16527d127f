package io.github.kafkatxn.jdbc;

import io.github.kafkatxn.internal.stored.RecordCodec;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Supplier;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.ConfigException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The statements of one relay. Only the thread of that relay uses it. After an exception, it must take over again.
 *
 * <p>A connection pool can hide a crash of the database between two transactions. So each step is one transaction,
 * commits durably, and checks that the shared row is as the previous step has left it.
 */
final class OutboxTables {
    private static final Logger LOG = LoggerFactory.getLogger(Outbox.class);

    private final OutboxSchema schema;
    private final String name;
    private final OwnerId owner = OwnerId.create();
    private Supplier<Optional<String>> clusterId = Optional::empty;

    /** The heartbeat that the previous step has stored. */
    private long heartbeat;

    /** The last heartbeat that this relay knows to be committed. The commit of {@link #heartbeat} may have failed. */
    private long committedHeartbeat;

    private OutboxScan scan = new OutboxScan();

    /**
     * The row that all relays share.
     *
     * @param transactionalId the transactional id of all relays
     * @param free whether no other relay is active
     * @param cluster the digest of the cluster of that other relay, if it has named one
     * @param heartbeat grows with every change of the row
     * @param batch the batch that may have been committed in Kafka, but is not deleted yet
     */
    record RelayRow(
            String transactionalId,
            boolean free,
            Optional<String> cluster,
            long heartbeat,
            @Nullable OutboxBatch batch) {}

    /** A stored batch, and its records by their ids. */
    record Claim(OutboxBatch batch, SortedMap<Long, ProducerRecord<byte[], byte[]>> records) {}

    /** Another relay has taken over. */
    static final class ReplacedException extends RuntimeException {
        private static final long serialVersionUID = 1L;
    }

    /** The tables belong to an outbox with another name. */
    static final class OtherOwnerException extends ConfigException {
        private static final long serialVersionUID = 1L;

        final String owner;

        OtherOwnerException(String owner, String message) {
            super(message);
            this.owner = owner;
        }
    }

    /** A row of the outbox, and the heartbeat that the same query has seen. */
    @SuppressWarnings("ArrayRecordComponent") // Rows are never compared.
    private record Row(long id, byte[] content, long heartbeat) {}

    OutboxTables(OutboxSchema schema, String name) {
        this.schema = schema;
        this.name = name;
    }

    /** Each change of the shared row then names this cluster, for the {@link OtherClusterCheck} of other relays. */
    void nameCluster(Supplier<Optional<String>> id) {
        clusterId = id;
    }

    RelayRow relayRow() throws SQLException {
        List<RelayRow> rows = schema.inTransaction(this::relayRows);
        if (rows.isEmpty()) {
            createRelayRow();
            return relayRow();
        }
        String known = outboxOf(rows.getFirst().transactionalId());
        if (!known.equals(name)) {
            throw new OtherOwnerException(
                    known,
                    "The table " + table() + " belongs to the outbox " + known
                            + ", but this outbox has the name " + name
                            + ". If you have renamed the outbox, stop all instances"
                            + " and run `DELETE FROM " + schema.table("relay")
                            + " WHERE batch_id IS NULL`. If that deletes no"
                            + " row, start and stop the outbox as " + known
                            + ", and run the statement again. If you have not renamed it, use the name "
                            + known + ", or give this outbox another table prefix");
        }
        warnIfCommitsWereLost(rows.getFirst().heartbeat());
        return rows.getFirst();
    }

    private void warnIfCommitsWereLost(long storedHeartbeat) {
        if (storedHeartbeat < committedHeartbeat) {
            LOG.warn(
                    "{}: the database has lost changes that were committed: the heartbeat in {} has fallen from {} to {}."
                            + " This happens after a restore, or if a standby that lags replaces the primary. The relay"
                            + " continues, and may send rows again. Kafka may also have records of transactions that the"
                            + " database has lost. Compare the latest records with the database, and use synchronous replication",
                    name,
                    schema.table("relay"),
                    committedHeartbeat,
                    storedHeartbeat);
        }
        committedHeartbeat = storedHeartbeat;
    }

    /** {@return the name of the outbox whose relays have this transactional id} */
    static String outboxOf(String transactionalId) {
        return transactionalId.replaceFirst("/.*", "");
    }

    private void createRelayRow() throws SQLException {
        try {
            // The random part separates outboxes that have the same name but different databases.
            schema.inTransaction(sql -> sql.update(
                    "INSERT INTO #relay (id, transactional_id, heartbeat) VALUES (1, ?, 0)",
                    name + "/" + UUID.randomUUID()));
        } catch (SQLException e) {
            // Another relay may have inserted the row at the same time.
            if (schema.inTransaction(sql -> sql.query("SELECT 1 FROM #relay", _ -> true))
                    .isEmpty()) {
                throw e;
            }
        }
    }

    private List<RelayRow> relayRows(Sql sql) throws SQLException {
        List<RelayRow> rows = sql.query("SELECT * FROM #relay", this::relayRow);
        // Before the row exists, a request with a second URL of this database would be refused.
        if (!rows.isEmpty()) {
            schema.relayed.add(sql);
        }
        return rows;
    }

    private RelayRow relayRow(ResultSet row) throws SQLException {
        Optional<String> other = Optional.ofNullable(row.getString("owner_id")).filter(id -> !owner.wrote(id));
        String batch = row.getString("batch_id");
        return new RelayRow(
                row.getString("transactional_id"),
                other.isEmpty(),
                other.flatMap(OwnerId::clusterOf),
                row.getLong("heartbeat"),
                batch == null
                        ? null
                        : OutboxBatch.stored(
                                schema.table("relay"),
                                batch,
                                row.getString("batch_rows"),
                                row.getLong("batch_offset")));
    }

    /** Makes this relay the active one. Returns false if the row has changed meanwhile. */
    boolean takeOver(RelayRow seen) throws SQLException {
        heartbeat = seen.heartbeat() + 1;
        scan = new OutboxScan();
        // After a crash of the database, the heartbeat can reach the same value with other contents.
        String update = "UPDATE #relay SET owner_id = ?, heartbeat = heartbeat + 1"
                + " WHERE heartbeat = ? AND transactional_id = ? AND COALESCE(batch_id, 'none') = ?";
        String batch = seen.batch() == null ? "none" : seen.batch().id();
        boolean active = schema.inTransaction(sql -> {
            sql.requireDurableCommit();
            return sql.update(update, owner.value(clusterId.get()), seen.heartbeat(), seen.transactionalId(), batch)
                    == 1;
        });
        if (active) {
            committedHeartbeat = heartbeat;
        }
        return active;
    }

    /** Runs a step of the active relay. */
    private <T> T step(Sql.SqlFunction<Sql, T> work) throws SQLException {
        T result = schema.inTransaction(work);
        committedHeartbeat = heartbeat;
        return result;
    }

    void heartbeat() throws SQLException {
        step(sql -> {
            updateAsOwner(sql, "");
            scan.settled.advance(sql);
            return true;
        });
    }

    /** Keeps the stored batch, so it is safe in every state, also after a commit without a response. */
    void release() throws SQLException {
        schema.inTransaction(sql -> {
            sql.requireDurableCommit();
            // This update and the next relay raise the heartbeat, which would hide a loss.
            sql.query(
                            "SELECT heartbeat FROM #relay WHERE owner_id LIKE ? FOR UPDATE",
                            row -> row.getLong(1),
                            owner.pattern())
                    .forEach(this::warnIfCommitsWereLost);
            return sql.update(
                    "UPDATE #relay SET heartbeat = heartbeat + 1, owner_id = NULL WHERE owner_id LIKE ?",
                    owner.pattern());
        });
    }

    Optional<Long> oldestId() throws SQLException {
        return schema
                .inTransaction(sql -> sql.query("SELECT id FROM #outbox ORDER BY id LIMIT 1", row -> row.getLong(1)))
                .stream()
                .findFirst();
    }

    /**
     * Reads the oldest rows, and stores that the next Kafka transaction contains them. Between two transactions, a
     * crash could undo the rows and give their ids to other rows.
     *
     * @param held for some topics, the id from which their rows must wait
     * @return empty if there is no row to send
     */
    Optional<Claim> beginBatch(int limit, Map<String, Long> held, long offset) throws SQLException {
        return step(sql -> {
            List<Row> rows = rows(sql, scan.oldest(sql, limit, held, System.nanoTime()));
            if (rows.isEmpty()) {
                return Optional.empty();
            }
            // A result that contains the last heartbeat also lacks the rows that this relay has deleted.
            boolean current = rows.getFirst().heartbeat() == heartbeat;
            SortedMap<Long, ProducerRecord<byte[], byte[]>> records = new TreeMap<>();
            rows.forEach(row -> records.put(row.id(), RecordCodec.decode(row.content(), table(), row.id())));
            OutboxBatch batch = new OutboxBatch(UUID.randomUUID().toString(), Sql.list(records.keySet()), offset);
            updateAsOwner(sql, ", batch_id = ?, batch_rows = ?, batch_offset = ?", batch.id(), batch.rows(), offset);
            if (!current) {
                throw new ConfigException("A standby has answered a query for " + table() + ", although the transaction"
                        + " had written. The relay does not send these rows, because it may have sent them before. Connect the"
                        + " outbox to the primary, or let the proxy keep a transaction on the primary after its first write"
                        + " (Pgpool-II: disable_load_balance_on_write=transaction)");
            }
            scan.settled.batchStored(records.lastKey());
            return Optional.of(new Claim(batch, records));
        });
    }

    private static List<Row> rows(Sql sql, List<Long> ids) throws SQLException {
        if (ids.isEmpty()) {
            return List.of();
        }
        sql.requireCommittedReads();
        return sql.query(
                "SELECT id, content, (SELECT heartbeat FROM #relay) FROM #outbox WHERE id IN (" + Sql.list(ids) + ")",
                row -> new Row(row.getLong(1), row.getBytes(2), row.getLong(3)));
    }

    /** Deletes the rows of a batch if it is committed in Kafka. Otherwise they become part of the next batch. */
    void endBatch(OutboxBatch batch, boolean committed) throws SQLException {
        step(sql -> {
            updateAsOwner(sql, ", batch_id = NULL, batch_rows = NULL, batch_offset = NULL");
            if (committed) {
                deleteRows(sql, batch.rows());
            }
            return true;
        });
    }

    /** Fails if a row remains, so that the batch stays stored. Otherwise the relay would send that row again. */
    private void deleteRows(Sql sql, String ids) throws SQLException {
        int missing = ids.split(",", -1).length - sql.update(delete(sql, ids));
        if (missing <= 0) {
            return;
        }
        List<Long> kept = sql.query("SELECT id FROM #outbox WHERE id IN (" + ids + ")", row -> row.getLong(1));
        if (!kept.isEmpty()) {
            throw new ConfigException("The relay has sent the rows " + Sql.list(kept) + " of " + table()
                    + ", but its DELETE does not remove them. All later rows wait. Check the triggers, rules and row"
                    + " security policies of the table");
        }
        LOG.warn(
                "{}: the relay has sent the rows {} of {}, but another session has deleted {} of them meanwhile. If no"
                        + " person has done that, check that no other program sends the rows of this table",
                name,
                ids,
                table(),
                missing);
    }

    /** MySQL needs a join. With IN, it scans a small table and waits for uncommitted rows of other transactions. */
    private static String delete(Sql sql, String ids) throws SQLException {
        return sql.isMySql()
                ? "DELETE #outbox FROM (SELECT " + ids.replace(",", " id UNION ALL SELECT ")
                        + " id) sent STRAIGHT_JOIN #outbox FORCE INDEX (PRIMARY) ON #outbox.id = sent.id"
                : "DELETE FROM #outbox WHERE id IN (" + ids + ")";
    }

    String table() {
        return schema.table("outbox");
    }

    private void updateAsOwner(Sql sql, String changes, Object... values) throws SQLException {
        sql.requireDurableCommit();
        List<Object> parameters = new ArrayList<>(List.of(values));
        parameters.addAll(List.of(owner.value(clusterId.get()), owner.pattern(), heartbeat));
        String update = "UPDATE #relay SET heartbeat = heartbeat + 1" + changes
                + ", owner_id = ? WHERE owner_id LIKE ? AND heartbeat = ?";
        if (sql.update(update, parameters.toArray()) == 1) {
            heartbeat++;
        } else if (relayRows(sql).stream().anyMatch(row -> row.heartbeat() >= heartbeat)) {
            throw new ReplacedException();
        } else {
            throw new KafkaException(
                    "The table " + schema.table("relay") + " has lost changes of this relay, for example"
                            + " in a crash, a failover or a restore. The relay checks whether Kafka has the stored batch. If the"
                            + " database has also lost later batches, the relay sends their rows again");
        }
    }
}
