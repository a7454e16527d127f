package io.github.kafkatxn.jdbc;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.junit.WithKafka;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.io.TempDir;

/** The contract on a new MariaDB, or on the server of {@code -Dmysql.url}, where it leaves its tables. */
@Tag("exhaustive")
@WithKafka
@EnabledIf(value = "hasServer", disabledReason = "needs mariadbd (Debian: mariadb-server-core) or -Dmysql.url")
class OnMySqlTest extends DatabaseContract {
    private static String url = System.getProperty("mysql.url");
    private static MariaDb mariaDb;

    static boolean hasServer() {
        return url != null || MariaDb.program().isPresent();
    }

    @BeforeAll
    static void startServer(@TempDir Path folder) throws IOException {
        if (url == null) {
            mariaDb = new MariaDb(folder);
            url = mariaDb.url();
        }
    }

    @AfterAll
    static void stopServer() {
        if (mariaDb != null) {
            mariaDb.close();
        }
    }

    @BeforeEach
    void openShop(ReferenceCluster kafka) throws Exception {
        shop = new Shop(kafka.bootstrapServers(), url);
    }

    /** Only at SERIALIZABLE does a plain query lock its rows. */
    @Test
    void theNextUserOfAConnectionOfTheRelayKeepsTheLevelSerializable() throws Exception {
        shop.execute("INSERT INTO #applied VALUES ('a')");
        try (Connection connection = shop.pool.getConnection()) {
            connection.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
            connection.setAutoCommit(false);
            new Sql(connection, "").avoidSerializable();
            connection.rollback();

            shop.execute(connection, "SELECT id FROM #applied");

            assertThatThrownBy(() -> shop.query("SELECT id FROM #applied FOR UPDATE NOWAIT"))
                    .hasMessageFindingMatch("(?i)lock");
        }
    }

    /** The driver of MariaDB reports SIGNAL as a transient connection error. */
    @Test
    void aTriggerCanRejectARecord() throws Exception {
        shop.order("signal", "a");
        shop.start((connection, order, outputs) -> {
            shop.pay(connection, order, outputs);
            if (order.value().equals("signal")) {
                shop.execute(connection, "SIGNAL SQLSTATE '45000'");
            }
        });
        shop.assertPaid("a");
    }
}
