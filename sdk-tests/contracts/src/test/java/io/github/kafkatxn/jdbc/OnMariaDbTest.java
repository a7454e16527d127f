package io.github.kafkatxn.jdbc;

import io.github.kafkatxn.mysql.MySqlServer;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.io.TempDir;

/** The contract on a new MariaDB, with its own driver. */
@Tag("exhaustive")
@EnabledIf(value = "io.github.kafkatxn.mysql.MySqlServer#hasMariaDb", disabledReason = MySqlServer.NO_MARIADB)
class OnMariaDbTest extends MySqlContract {
    private static MySqlServer server;

    @BeforeAll
    static void startServer(@TempDir Path folder) throws Exception {
        server = MySqlServer.startMariaDb(folder);
    }

    @AfterAll
    static void stopServer() {
        server.close();
    }

    @Override
    String url() {
        return server.url();
    }
}
