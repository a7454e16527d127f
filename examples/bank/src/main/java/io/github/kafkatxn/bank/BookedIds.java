package io.github.kafkatxn.bank;

import java.sql.Connection;
import java.sql.SQLException;

/** Recognises a message that was sent twice, on PostgreSQL, MySQL, MariaDB and H2. */
final class BookedIds {
    /** On MySQL and MariaDB, give the id the type VARBINARY(200), because their default collations ignore case. */
    static final String TABLE = """
            CREATE TABLE booked_ids (
                id        VARCHAR(200) PRIMARY KEY,
                content   VARCHAR(1000) NOT NULL,
                booked_at TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP)
            """;

    private BookedIds() {}

    /**
     * Stores the id in the transaction of the record. Waits while another transaction stores the same id. Call it
     * before any other query, whose snapshot could hide the row of that transaction.
     *
     * @param content the business fields, in a format that never changes
     * @return true if the message is new; false if it was booked before
     * @throws IllegalStateException if a different message has the id
     */
    static boolean add(Connection connection, String id, String content) throws SQLException {
        // PostgreSQL cannot commit after a failed statement.
        boolean postgres = connection.getMetaData().getDatabaseProductName().equals("PostgreSQL");
        try (var insert = connection.prepareStatement(
                "INSERT INTO booked_ids (id, content) VALUES (?, ?)" + (postgres ? " ON CONFLICT DO NOTHING" : ""))) {
            insert.setString(1, id);
            insert.setString(2, content);
            if (insert.executeUpdate() == 1) {
                return true;
            }
        } catch (SQLException e) {
            // A duplicate key has the code 1062 on MySQL and MariaDB, and 23505 on H2.
            if (e.getErrorCode() != 1062 && e.getErrorCode() != 23505) {
                throw e;
            }
        }
        try (var select = connection.prepareStatement("SELECT id, content FROM booked_ids WHERE id = ?")) {
            select.setString(1, id);
            try (var row = select.executeQuery()) {
                if (row.next() && id.equals(row.getString(1)) && content.equals(row.getString(2))) {
                    return false;
                }
            }
        }
        throw new IllegalStateException("the id " + id + " belongs to a different message");
    }
}
