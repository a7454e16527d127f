package io.github.kafkatxn.jdbc;

import io.github.kafkatxn.contract.support.WithThreeNodes;
import io.github.kafkatxn.mysql.MySqlServer;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.io.TempDir;

/**
 * Failovers with MySQL Connector/J. This driver treats a read-only session as a call of {@code setReadOnly}. So the
 * whole server is read-only, as after a failover, and only a role lets a session write.
 */
@Tag("nightly")
@WithThreeNodes
@EnabledIf(value = "io.github.kafkatxn.mysql.MySqlServer#hasMySql", disabledReason = MySqlServer.NO_MYSQL)
class MySqlServerTest extends ConnectionsContract {
    @AutoClose
    private static MySqlServer server;

    MySqlServerTest() {
        super(server.url().replace("user=root", "user=shop"));
    }

    @BeforeAll
    static void startServer(@TempDir Path folder) throws Exception {
        server = MySqlServer.startMySql(folder);
        try (var connection = DriverManager.getConnection(server.url());
                var statement = connection.createStatement()) {
            statement.execute("CREATE ROLE writer");
            statement.execute("GRANT CONNECTION_ADMIN ON *.* TO writer");
            statement.execute("CREATE USER shop DEFAULT ROLE writer");
            statement.execute("GRANT ALL ON shop.* TO shop");
            statement.execute("SET GLOBAL read_only = ON");
        }
    }

    @Override
    void demote(Connection connection) throws SQLException {
        new Sql(connection, "").update("SET ROLE NONE");
    }
}
