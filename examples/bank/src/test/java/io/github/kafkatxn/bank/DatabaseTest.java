package io.github.kafkatxn.bank;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.github.kafkatxn.processor.TransformTester;
import io.github.kafkatxn.processor.TransformVerdict;
import java.sql.SQLException;
import java.sql.Statement;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Test;

/** The unit test of database.md. It needs neither a cluster nor a database server. */
class DatabaseTest {

    @Test
    void aTransferToAnUnknownAccountBooksNothing() throws SQLException {
        var dataSource = new JdbcDataSource();
        dataSource.setURL("jdbc:h2:mem:bank"); // The database ends with its last connection.
        try (var connection = dataSource.getConnection();
                var sql = connection.createStatement();
                var tester = TransformTester.of(Bank.processor("unused:9092", dataSource))) {
            sql.execute(BookedIds.TABLE);
            sql.execute("CREATE TABLE accounts (id INT, cents BIGINT) AS VALUES (1, 500), (2, 0)");

            var booked = tester.process(Bank.TRANSFERS, "t1", new Transfer(1, 2, 200));
            assertEquals(1, booked.outputs(Bank.RECEIPTS).size());

            var unknown = tester.process(Bank.TRANSFERS, "t2", new Transfer(1, 9, 50));
            assertEquals(TransformVerdict.DEAD_LETTER, unknown.verdict());
            assertEquals(300, balance(sql, 1)); // The debit of 50 cents was rolled back.
        }
    }

    private static long balance(Statement sql, int account) throws SQLException {
        try (var row = sql.executeQuery("SELECT cents FROM accounts WHERE id = " + account)) {
            row.next();
            return row.getLong(1);
        }
    }
}
