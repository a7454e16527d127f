package io.github.kafkatxn.bank;

import com.zaxxer.hikari.HikariDataSource;
import io.github.kafkatxn.jdbc.Database;
import io.github.kafkatxn.jdbc.JdbcTransform;
import io.github.kafkatxn.jdbc.Outbox;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Outputs;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.Topic;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.serialization.Serdes;

/** Accepts transfers, books each of them exactly once, and sends a receipt. Any number of instances can run. */
public final class Bank {
    static final Topic<String, Transfer> TRANSFERS = Topic.of("transfers", Serdes::String, Transfer::serde);
    static final Topic<String, Transfer> RECEIPTS = Topic.of("receipts", Serdes::String, Transfer::serde);

    private Bank() {}

    /** Runs an instance until SIGTERM. The arguments are the bootstrap servers and the JDBC URL. */
    public static void main(String[] args) throws SQLException {
        if (args.length != 2) {
            System.err.println("Arguments: BOOTSTRAP_SERVERS JDBC_URL");
            System.exit(2);
        }
        StopReason reason;
        try (HikariDataSource dataSource = connect(args[1])) {
            reason = processor(args[0], dataSource)
                    // The group replaces a crashed instance after 6 s instead of 10 s.
                    .consumerProperty("session.timeout.ms", 6_000)
                    .consumerProperty("heartbeat.interval.ms", 500)
                    .build()
                    .run();
        }
        if (!reason.isRequested()) {
            System.err.println(reason);
            System.exit(1);
        }
    }

    static HikariDataSource connect(String url) {
        var dataSource = new HikariDataSource();
        dataSource.setJdbcUrl(url);
        dataSource.addDataSourceProperty("socketTimeout", "60");
        dataSource.addDataSourceProperty("options", "-c lock_timeout=5s -c idle_in_transaction_session_timeout=10s");
        return dataSource;
    }

    static ProcessorBuilder<ExactlyOnceProcessor> processor(String bootstrapServers, DataSource dataSource)
            throws SQLException {
        Database.of(dataSource).createTables();
        return ExactlyOnceProcessor.builder(bootstrapServers, "bank")
                .on(TRANSFERS, JdbcTransform.of(dataSource, Bank::bookOnce))
                .deadLetterTopic("transfers-dead")
                .maxDeadLettersInARow(10);
    }

    /** The key of a transfer is its id. */
    static void bookOnce(Connection connection, ConsumerRecord<String, Transfer> transfer, Outputs outputs)
            throws SQLException {
        if (BookedIds.add(connection, transfer.key(), transfer.value().text())) {
            book(connection, transfer.value());
            outputs.send(RECEIPTS, transfer.key(), transfer.value());
        }
    }

    /** Changes the account with the lower number first, so that two transfers cannot deadlock. */
    private static void book(Connection connection, Transfer transfer) throws SQLException {
        long cents = transfer.from() < transfer.to() ? -transfer.cents() : transfer.cents();
        add(connection, Math.min(transfer.from(), transfer.to()), cents);
        add(connection, Math.max(transfer.from(), transfer.to()), -cents);
    }

    private static void add(Connection connection, int account, long cents) throws SQLException {
        try (var update = connection.prepareStatement("UPDATE accounts SET cents = cents + ? WHERE id = ?")) {
            update.setLong(1, cents);
            update.setInt(2, account);
            if (update.executeUpdate() == 0) {
                throw new RejectedRecordException("the account " + account + " does not exist");
            }
        }
    }

    static Outbox outbox(String bootstrapServers, DataSource dataSource) {
        return Outbox.builder(Database.of(dataSource), bootstrapServers, "bank-outbox")
                .start();
    }

    /** Accepts a transfer, as a web request would. After an exception the client repeats the call with the same id. */
    static void accept(DataSource dataSource, Outbox outbox, String id, Transfer transfer) throws SQLException {
        try (var connection = dataSource.getConnection();
                var insert = connection.prepareStatement("INSERT INTO requests VALUES (?) ON CONFLICT DO NOTHING")) {
            connection.setAutoCommit(false);
            try {
                insert.setString(1, id);
                if (insert.executeUpdate() == 1) {
                    outbox.send(connection, TRANSFERS, id, transfer);
                }
                connection.commit();
            } catch (SQLException | RuntimeException e) {
                connection.rollback();
                throw e;
            }
        }
    }
}
