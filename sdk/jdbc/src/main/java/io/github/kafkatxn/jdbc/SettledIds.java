package io.github.kafkatxn.jdbc;

import java.sql.SQLException;
import java.util.Collections;
import java.util.List;

/**
 * Finds an id below which no transaction can commit another row of the outbox. Only PostgreSQL shows enough for that.
 *
 * <p>An insert locks the table before it takes its id, and keeps the lock until its row is visible or rolled back. So
 * this class reads the last id, then the holders of the lock, and waits until those have ended. Transaction ids would
 * not prove this, because an insert can take its row id before its transaction has an id.
 */
final class SettledIds {
    static final long NONE = Long.MIN_VALUE;

    /** A transaction may get another name when it is prepared, so any prepared one may be an awaited one. */
    private static final String PREPARED = "prepared";

    /** Returns no row unless the sequence hands out its ids in order, and the user may read the locks. */
    private static final String LAST_ID = """
            SELECT CASE WHEN has_sequence_privilege(seqrelid, 'SELECT, USAGE')
                THEN COALESCE(pg_sequence_last_value(seqrelid), 0) ELSE ? END
            FROM pg_sequence
            WHERE seqrelid = pg_get_serial_sequence(?, 'id')::regclass AND seqcache = 1 AND seqincrement = 1
                AND has_table_privilege('pg_locks', 'SELECT') AND has_function_privilege('pg_lock_status()', 'EXECUTE')
            """;

    private static final String WRITERS = """
            SELECT CASE WHEN pid IS NULL THEN ? ELSE virtualtransaction END
            FROM pg_locks
            WHERE relation = ?::regclass AND mode = 'RowExclusiveLock'
                AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
            """;

    private long bound = NONE;

    /** The bound after the {@link #awaited} transactions have ended. */
    private long nextBound = NONE;

    private List<String> awaited = List.of();
    private long highestInBatch;

    /** {@return the id below which all later transactions see every row that will ever exist, or {@link #NONE}} */
    long bound() {
        return bound;
    }

    /** The ids of stored batches replace the last id of the sequence if the user may not read it. */
    void batchStored(long highestId) {
        highestInBatch = Math.max(highestInBatch, highestId);
    }

    /**
     * Raises the bound as far as possible. The caller must commit durably or discard this object, because a crash can
     * otherwise make the sequence repeat ids.
     */
    void advance(Sql sql) throws SQLException {
        if (!sql.isPostgres()) {
            return;
        }
        String table = sql.tablePrefix() + "outbox";
        List<Long> nextId = sql.query(LAST_ID, row -> row.getLong(1) + 1, highestInBatch, table);
        if (nextId.isEmpty() || nextId.getFirst() < nextBound) {
            reset();
            return;
        }
        List<String> writers = sql.query(WRITERS, row -> row.getString(1), PREPARED, table);
        if (!writers.contains(PREPARED) && Collections.disjoint(writers, awaited)) {
            bound = writers.isEmpty() ? nextId.getFirst() : nextBound;
            nextBound = nextId.getFirst();
            awaited = writers;
        }
    }

    /** Forgets all ids, because they no longer grow. */
    void reset() {
        bound = NONE;
        nextBound = NONE;
        awaited = List.of();
        highestInBatch = 0;
    }
}
