package io.github.kafkatxn.jdbc;

import io.github.kafkatxn.internal.config.SdkVersion;
import io.github.kafkatxn.jdbc.internal.JdbcTransaction;
import io.github.kafkatxn.jdbc.internal.ManagedDataSources;
import io.github.kafkatxn.jdbc.internal.NetworkTimeout;
import io.github.kafkatxn.processor.OutageException;
import io.github.kafkatxn.tracing.RecordHook.Scope;
import io.github.kafkatxn.tracing.internal.Untraced;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import javax.sql.DataSource;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The database of the application, and the names of the tables that this library keeps in it. Supports PostgreSQL,
 * MySQL and MariaDB, and H2 for development and tests. Immutable; the application closes its {@link DataSource}.
 *
 * <h2>PostgreSQL</h2>
 *
 * <p>The library's own transactions are durable even with {@code synchronous_commit=off}. With {@code SERIALIZABLE},
 * transactions conflict in the tables of this library if partitions run in parallel.
 *
 * <p>PgBouncer rejects {@code options}, so set the limit with {@code ALTER ROLE ... SET} instead. In its transaction
 * mode, also set the driver's {@code prepareThreshold=0}, unless PgBouncer is configured for prepared statements.
 *
 * <p>Behind Pgpool-II, do not set {@code disable_load_balance_on_write=off}. A standby would then answer the queries of
 * a transform, and the relay would refuse to send rows.
 *
 * <h2>MySQL and MariaDB</h2>
 *
 * <p>At their default isolation level, each record needs a database transaction of its own. MyISAM cannot roll back, so
 * a retry would apply changes twice. All outputs of a record, plus 1 MiB for earlier records, must fit into
 * {@code max_allowed_packet}. With MySQL Connector/J, they must fit into half of it. Otherwise the server closes the
 * connection, and the record waits as in an outage.
 *
 * <p>With MySQL Connector/J, a session can refuse writes because of {@code transaction_read_only}, and not because of
 * {@code read_only}. The library cannot tell that from a call of {@code setReadOnly}, so it keeps the connection.
 * Records and outbox rows then wait until the connection pool replaces it.
 *
 * <h2>H2</h2>
 *
 * <p>The library supports the default mode and the modes {@code PostgreSQL}, {@code MySQL} and {@code MariaDB}. H2
 * 2.5.252 can lose commits if the JVM ends while a connection is open. Records can then be lost or duplicated. So close
 * the processor and the outbox first, then the connection pool. For a file, use a URL like
 * {@code jdbc:h2:async:./db/shop;WRITE_DELAY=0;DB_CLOSE_ON_EXIT=FALSE}. Without {@code WRITE_DELAY=0}, H2 delays
 * writing each commit to the file. Without {@code async}, an interrupt of a transform closes the file. This URL needs a
 * user with admin rights, and does not work with {@code AUTO_SERVER}. With an H2 file, Spring Boot runs your
 * {@code schema.sql} only if you set {@code spring.sql.init.mode=always}.
 *
 * <h2>Connection pools</h2>
 *
 * <p>The processor cannot continue while the pool returns broken connections. Let the pool validate them, for example
 * with {@code testOnBorrow} in Tomcat's pool. Agroal needs validation or an exception sorter. If the server of a
 * connection has become read-only, the library aborts that connection, so that the pool replaces it. It never aborts a
 * connection that you pass to {@link Outbox#send}.
 *
 * <p>For its own statements, commits and rollbacks, the library lowers the network timeout to 30 s. Only the socket
 * timeout of your driver limits your statements and {@code Outbox.send}. With Spring, the same holds for the beginning
 * of a transaction, and for an end that runs your callbacks. If the library's commit takes over 30 s, for example
 * because of a deferred trigger, the processor treats that as an outage.
 *
 * <p>If the limit for idle transactions is shorter than a wait of your code, the database closes the connection at each
 * attempt, and the record blocks its partition.
 */
public final class Database {
    private static final Logger LOG = LoggerFactory.getLogger(Database.class);
    private static final String DEFAULT_PREFIX = "kafka_txn_";

    final DataSource dataSource;
    final String tablePrefix;

    private Database(DataSource dataSource, String tablePrefix) {
        this.dataSource = dataSource;
        this.tablePrefix = tablePrefix;
    }

    /**
     * {@return the database of a data source} Does not connect. With the Spring Boot starter, the transaction manager
     * of this data source runs the transactions of a {@link JdbcTransform}.
     *
     * @param dataSource should be a connection pool, because each transaction takes a connection and closes it
     * @throws IllegalStateException if kafka-txn-jdbc and kafka-txn-sdk have different versions
     */
    public static Database of(DataSource dataSource) {
        SdkVersion.requireSame("kafka-txn-jdbc", Database.class);
        return new Database(Objects.requireNonNull(dataSource, "dataSource"), DEFAULT_PREFIX);
    }

    /**
     * {@return the same database with other table names}
     *
     * <p>Use the result for {@code createTables()}, {@code JdbcTransform.of} and {@code Outbox.builder}. The schema
     * must exist. If you use an SQL file, replace {@code kafka_txn_} in it too.
     *
     * <p>If several schemas have the tables, for example one for each tenant, put a schema before the prefix, as in
     * {@code public.kafka_txn_}. Otherwise each start of an outbox uses the schema of its first connection.
     *
     * @param prefix the beginning of all table names, with a schema if necessary; default {@code kafka_txn_}
     * @throws IllegalArgumentException if the table names would not be valid
     */
    public Database withTablePrefix(String prefix) {
        if (!prefix.matches("([A-Za-z_]\\w*\\.)?[A-Za-z_]\\w{0,49}")) {
            throw new IllegalArgumentException(
                    "the table prefix '" + prefix + "' must have 1 to 50 ASCII letters, digits and"
                            + " underscores, and must not begin with a digit. It may follow a schema, such as billing.kafka_");
        }
        return new Database(dataSource, prefix);
    }

    /**
     * Creates the tables that do not exist yet. Several instances may call this at the same time. It uses its own
     * connection and transactions, also in a {@code @Transactional} method. The jar contains the statements as
     * {@code .sql} files, for migration tools.
     *
     * @throws SQLException if the database is unavailable or not supported, or rejects a statement
     */
    public void createTables() throws SQLException {
        String schema = inTransaction(sql -> schema(sql.product()));
        for (String statement : schema.replace(DEFAULT_PREFIX, "#").split(";\\s*", 0)) {
            try {
                inTransaction(sql -> sql.update(statement));
            } catch (SQLException _) {
                // IF NOT EXISTS fails without the permission CREATE, or if another instance creates the table now.
                if (!exists(statement.replaceFirst("(?s).*IF NOT EXISTS (#\\w+).*", "$1"))) {
                    inTransaction(sql -> sql.update(statement));
                }
            }
        }
        warnIfH2WritesLate();
    }

    /**
     * Reads the outputs that a {@link JdbcTransform} had stored when its group moved to another cluster. No processor
     * sends them any more. <b>Kafka may have some of them already,</b> so send only those that it lacks, as the guide
     * move.md shows. Changes nothing.
     *
     * <p>The list also has the retry records and dead letters of inputs that have failed. Do not send those: such an
     * input has changed nothing, and the group reads it again in the new cluster.
     *
     * @param group the consumer group of the processor
     * @param oldTopicId the id that an input, retry or replay topic had in the old cluster. The processor names it when
     *     it notices the move
     * @return the serialised records, for each input partition in their order
     * @throws IllegalArgumentException unless an operator has accepted a move of the group away from this id
     * @throws ConfigException if a row is damaged
     * @throws SQLException if the database is unavailable, or rejects a statement
     */
    public List<ProducerRecord<byte[], byte[]>> outputsBeforeMove(String group, String oldTopicId) throws SQLException {
        var outputs = new LeftOutputs(
                Objects.requireNonNull(group, "group"), Objects.requireNonNull(oldTopicId, "oldTopicId"));
        return inTransaction(outputs::read);
    }

    private void warnIfH2WritesLate() {
        try {
            if (inTransaction(Sql::delaysWritesToH2File)) {
                LOG.warn(
                        "H2 writes its file only some time after a commit, so a crash can lose or duplicate records."
                                + " Use H2 only for development and tests, with a URL like jdbc:h2:async:./db/shop;WRITE_DELAY=0;DB_CLOSE_ON_EXIT=FALSE");
            }
        } catch (SQLException e) {
            LOG.debug("Could not read the setting WRITE_DELAY of H2", e);
        }
    }

    private boolean exists(String table) {
        try {
            inTransaction(sql -> sql.query("SELECT 1 FROM " + table + " WHERE 1 = 0", _ -> true));
            return true;
        } catch (SQLException _) {
            return false;
        }
    }

    private static String schema(String product) throws SQLException {
        String file = (product.equals("MariaDB") ? "mysql" : product.toLowerCase(Locale.ROOT)) + ".sql";
        try (InputStream schema = Database.class.getResourceAsStream(file)) {
            if (schema == null) {
                throw new SQLException("kafka-txn-jdbc supports PostgreSQL, MySQL, MariaDB and H2, but not " + product);
            }
            return new String(schema.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** {@return a new transaction, which the caller closes} */
    JdbcTransaction begin() throws SQLException {
        return begin(JdbcTransaction.DEFAULT_ISOLATION);
    }

    /** The same with an isolation level. Only the transactions of a framework ask for one. */
    JdbcTransaction begin(int isolation) throws SQLException {
        return ManagedDataSources.find(dataSource)
                .orElse(_ -> new ConnectionTransaction(dataSource))
                .begin(isolation);
    }

    <T> T inTransaction(Sql.SqlFunction<Sql, T> work) throws SQLException {
        return commit(begin(), work);
    }

    /**
     * Runs a transaction of the outbox's own threads, without a trace. Bypasses the transaction manager of a framework,
     * which may close before the relay.
     */
    <T> T inPlainTransaction(Sql.SqlFunction<Sql, T> work) throws SQLException {
        Scope untraced = Untraced.begin();
        try {
            return commit(new ConnectionTransaction(dataSource), work);
        } finally {
            untraced.close();
        }
    }

    private <T> T commit(JdbcTransaction transaction, Sql.SqlFunction<Sql, T> work) throws SQLException {
        try (transaction) {
            T result = run(transaction, work);
            transaction.commit();
            return result;
        }
    }

    /**
     * Runs the first statements of a transaction, before code of the application can make it read-only. Aborts a
     * connection to a read-only server: the pool finds it valid, but only a new connection reaches the new primary.
     */
    <T> T run(JdbcTransaction transaction, Sql.SqlFunction<Sql, T> work) throws SQLException {
        Connection connection = transaction.connection();
        try {
            return work.apply(new Sql(connection, tablePrefix));
        } catch (SQLException e) {
            try {
                if (SqlErrors.isReadOnly(e) && !connection.isReadOnly()) {
                    ofDriver(connection).abort(Runnable::run);
                }
            } catch (SQLException | RuntimeException | AbstractMethodError notAborted) {
                e.addSuppressed(notAborted);
            }
            throw e;
        }
    }

    /**
     * {@return the connection to abort} Agroal never takes back a wrapper that was aborted, so an application with that
     * pool would lose all its connections. HikariCP, DBCP and Tomcat's pool must still replace the connection. They
     * notice the abort when the transaction closes their wrapper, or when they validate it.
     */
    private static Connection ofDriver(Connection pooled) {
        try {
            // Spring's proxies of a connection unwrap to themselves, but their metadata comes from the pool.
            return pooled.getMetaData().getConnection().unwrap(Connection.class);
        } catch (SQLException | RuntimeException | AbstractMethodError e) {
            LOG.debug("Could not unwrap a read-only database connection; aborting its wrapper", e);
            return pooled;
        }
    }

    /** {@return the exception for a failed statement of this library, which is never the fault of a record} */
    RuntimeException failure(String action, Exception cause) {
        if (SqlErrors.isMissingTable(cause)) {
            return new ConfigException("Could not " + action + ". " + missingTableAdvice(cause));
        }
        return new OutageException("Could not " + action + timeoutAdvice(cause) + ": " + cause.getMessage(), cause);
    }

    private static String timeoutAdvice(Exception cause) {
        if (SqlErrors.isNetworkTimeout(cause)) {
            return " (the database has not responded within " + NetworkTimeout.SECONDS
                    + " s, or within the timeout of the driver)";
        }
        // PostgreSQL describes a timeout of the driver as a "user request".
        return cause instanceof SQLException sql && "57014".equals(sql.getSQLState())
                ? " (the library cancels its statements after " + Sql.TIMEOUT_SECONDS
                        + " s, and the database may have a shorter"
                        + " limit; check whether another session holds a lock)"
                : "";
    }

    String missingTableAdvice(Exception cause) {
        if (SqlErrors.isDenied(cause)) {
            return "Allow the database user SELECT, INSERT, UPDATE and DELETE on the tables " + tablePrefix
                    + "*. A user"
                    + " that only calls Outbox.send needs INSERT on " + tablePrefix + "outbox, and SELECT on "
                    + tablePrefix + "relay. The database says: " + cause.getMessage();
        }
        return "If this is the first start, create the tables " + tablePrefix + "* with"
                + " Database.createTables() (Spring Boot: kafka-txn.jdbc.create-tables=true), and allow SELECT, INSERT, UPDATE and"
                + " DELETE on them. If they exist in another schema, do not create them again: put the schema before the table"
                + " prefix, as in public.kafka_txn_."
                + " In Spring Boot, kafka-txn.jdbc.table-prefix applies to a JdbcTransform only if you pass it the Database bean."
                + " If you declare that bean yourself, the starter ignores kafka-txn.jdbc.*."
                + " The database says: " + cause.getMessage();
    }
}
