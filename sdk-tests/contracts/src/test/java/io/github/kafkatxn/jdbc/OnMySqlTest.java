package io.github.kafkatxn.jdbc;

import io.github.kafkatxn.mysql.MySqlServer;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.io.TempDir;

/**
 * The contract on a new MySQL with Connector/J, or on the server of {@code -Dmysql.url}, where it leaves its tables.
 */
@Tag("nightly")
@EnabledIf(value = "hasServer", disabledReason = MySqlServer.NO_MYSQL)
class OnMySqlTest extends MySqlContract {
    private static String url = System.getProperty("mysql.url");
    private static MySqlServer server;

    static boolean hasServer() {
        return url != null || MySqlServer.hasMySql();
    }

    @BeforeAll
    static void startServer(@TempDir Path folder) throws Exception {
        if (url == null) {
            server = MySqlServer.startMySql(folder);
            url = server.url();
        }
    }

    @AfterAll
    static void stopServer() {
        if (server != null) {
            server.close();
        }
    }

    @Override
    String url() {
        return url;
    }
}
