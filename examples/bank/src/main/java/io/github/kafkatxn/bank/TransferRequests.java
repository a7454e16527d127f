package io.github.kafkatxn.bank;

import io.github.kafkatxn.jdbc.Outbox;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import javax.sql.DataSource;

/**
 * Sends one transfer for each request id, however often a client repeats the request, and at whichever instance.
 *
 * <p>It answers a repetition as it has answered the first request, and a different request with a known id with the
 * status 409. The client can repeat the request after any failure, also if the response to the database's commit was
 * lost. Two requests that arrive together wait for each other at the key.
 */
record TransferRequests(DataSource dataSource, Outbox outbox) {
    /** On MySQL and MariaDB, give the id the type VARBINARY(200), because their default collations ignore case. */
    static final String TABLE = """
            CREATE TABLE transfer_requests (id VARCHAR(200) PRIMARY KEY, content VARCHAR(1000) NOT NULL)
            """;

    /** Returns the HTTP status. After an exception, answer 503; the client then repeats the request. */
    int transfer(String requestId, Transfer transfer) throws SQLException {
        try (var connection = dataSource.getConnection()) {
            connection.setAutoCommit(false);
            try (var insert = connection.prepareStatement("INSERT INTO transfer_requests VALUES (?, ?)")) {
                insert.setString(1, requestId);
                insert.setString(2, transfer.text());
                insert.executeUpdate(); // fails for a repeated request
                outbox.send(connection, Bank.TRANSFERS, requestId, transfer);
                connection.commit();
                return 202;
            } catch (SQLException | RuntimeException e) {
                connection.rollback();
                String accepted = content(connection, requestId).orElseThrow(() -> new SQLException(e));
                return accepted.equals(transfer.text()) ? 202 : 409; // 409: a different request has this id
            }
        }
    }

    private static Optional<String> content(Connection connection, String requestId) throws SQLException {
        try (var select = connection.prepareStatement("SELECT content FROM transfer_requests WHERE id = ?")) {
            select.setString(1, requestId);
            try (var row = select.executeQuery()) {
                return row.next() ? Optional.of(row.getString(1)) : Optional.empty();
            }
        }
    }
}
