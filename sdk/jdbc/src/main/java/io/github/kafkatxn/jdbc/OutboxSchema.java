package io.github.kafkatxn.jdbc;

import io.github.kafkatxn.internal.time.Deadline;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Makes the requests and the relay use the same tables, although connections may have different schemas, such as one
 * for each tenant. The first connection on which the relay finds its table decides. Thread-safe.
 */
final class OutboxSchema {
    final RelayedDatabases relayed = new RelayedDatabases();
    private final Database database;

    /** The table prefix with its schema, or null until the relay has found its table. */
    private volatile @Nullable String prefix;

    /** The current schema of the relay during its last search, or null before the first one. */
    private volatile @Nullable String searched;

    /** The prefixes of the tables in other schemas. */
    private volatile List<String> otherPrefixes = List.of();

    OutboxSchema(Database database) {
        this.database = database;
        this.prefix = database.tablePrefix.contains(".") ? database.tablePrefix : null;
    }

    /** {@return the name of a table, for messages} */
    String table(String suffix) {
        return database.tablePrefix + suffix;
    }

    /**
     * Chooses the tables, unless they are known. Only the relay and {@link SchemaSearch} call this, because a data
     * source may choose the schema by the calling thread.
     *
     * @return the prefixes of the tables in other schemas
     */
    List<String> locate() throws SQLException {
        if (prefix != null) {
            return otherPrefixes;
        }
        List<String> others = new ArrayList<>();
        String found = database.inPlainTransaction(sql -> {
            searched = currentSchema(sql);
            sql.query("SELECT 1 FROM #outbox WHERE 1 = 0", _ -> true);
            List<String> own = schemaOfTable(sql);
            schemasWithTable(sql).stream()
                    .filter(schema -> !own.isEmpty() && !own.contains(schema))
                    .forEach(schema -> others.add(prefixIn(List.of(schema))));
            return prefixIn(own);
        });
        synchronized (this) {
            if (prefix == null) {
                otherPrefixes = others;
                prefix = found;
            }
            notifyAll();
        }
        return otherPrefixes;
    }

    /** Notes the database that a relay would read. Only {@link SchemaSearch} calls this, while no relay runs. */
    void locateDatabase() throws SQLException {
        database.inPlainTransaction(sql -> {
            relayed.add(sql);
            return true;
        });
    }

    /** Runs a transaction on the primary that neither waits for the requests nor conflicts with them. */
    <T> T inTransaction(Sql.SqlFunction<Sql, T> work) throws SQLException {
        return database.inPlainTransaction(sql -> {
            sql.avoidSerializable();
            Sql located = on(sql.connection());
            located.usePrimary("#relay", "heartbeat");
            return work.apply(located);
        });
    }

    /**
     * {@return statements for the tables of the relay} Waits for {@link #locate} only if the table is in doubt, because
     * the caller may hold the connection that the relay needs.
     */
    Sql on(Connection connection) throws SQLException {
        String known = prefix;
        if (known == null) {
            Sql sql = new Sql(connection, database.tablePrefix);
            List<String> schemas = schemasWithTable(sql);
            known = schemas.isEmpty() || isOnlyOwnTable(sql, schemas) ? prefixIn(schemas) : awaitPrefix();
        }
        return new Sql(connection, known);
    }

    /** Even a single table may belong to another application, or to a tenant whose schema the relay does not use. */
    private boolean isOnlyOwnTable(Sql sql, List<String> schemas) throws SQLException {
        String ofRelay = searched;
        return schemas.equals(schemaOfTable(sql)) && (ofRelay == null || ofRelay.equals(currentSchema(sql)));
    }

    private static String currentSchema(Sql sql) throws SQLException {
        // MySQL Connector/J does not notice a USE statement, so only the server knows.
        return sql.isMySql()
                ? sql.query("SELECT COALESCE(SCHEMA(), '')", row -> row.getString(1))
                        .getFirst()
                : sql.connection().getCatalog() + "." + sql.connection().getSchema();
    }

    private synchronized String awaitPrefix() throws SQLException {
        Deadline.in(Duration.ofSeconds(Sql.TIMEOUT_SECONDS)).await(this, () -> prefix != null);
        String known = prefix;
        if (known == null) {
            throw new SQLTransientConnectionException("The relay has not found its table " + table("outbox")
                    + " yet, and would not read one in another schema. Check Outbox.failure(), that the default schema"
                    + " of the data source has the tables of Database.createTables(), and that the data source has"
                    + " a free connection. Or put the schema before the table prefix, as in public.kafka_txn_");
        }
        return known;
    }

    private String prefixIn(List<String> schema) {
        return schema.isEmpty() ? database.tablePrefix : schema.getFirst() + "." + database.tablePrefix;
    }

    /** {@return the quoted schema in which this connection finds the table, if the database names it} */
    private List<String> schemaOfTable(Sql sql) throws SQLException {
        return schemas(sql, sql.isPostgres() ? " AND pg_table_is_visible(oid)" : " AND TABLE_SCHEMA = SCHEMA()");
    }

    private List<String> schemasWithTable(Sql sql) throws SQLException {
        return schemas(sql, "");
    }

    private List<String> schemas(Sql sql, String condition) throws SQLException {
        String table = table("outbox").toLowerCase(Locale.ROOT);
        if (sql.isPostgres()) {
            // Unlike INFORMATION_SCHEMA, pg_class also lists the tables that the role of a tenant may not use.
            return sql.query(
                    "SELECT relnamespace::regnamespace::text FROM pg_class WHERE relname = ?" + condition,
                    row -> row.getString(1),
                    table);
        }
        String quote = sql.isMySql() ? "`" : "\"";
        return sql.query(
                "SELECT TABLE_SCHEMA FROM INFORMATION_SCHEMA.TABLES WHERE TABLE_NAME IN (?, ?, ?)" + condition,
                row -> quote + row.getString(1).replace(quote, quote + quote) + quote,
                table("outbox"),
                table,
                table.toUpperCase(Locale.ROOT));
    }
}
