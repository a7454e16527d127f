package io.github.kafkatxn.bank;

import io.github.kafkatxn.mysql.MySqlServer;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.io.TempDir;

@Tag("nightly")
@EnabledIf(value = "io.github.kafkatxn.mysql.MySqlServer#hasMySql", disabledReason = MySqlServer.NO_MYSQL)
class BankOnMySqlTest extends BankOnMySqlContract {
    private static MySqlServer server;

    @BeforeAll
    static void startServer(@TempDir Path folder) throws Exception {
        server = MySqlServer.startMySql(folder);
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
