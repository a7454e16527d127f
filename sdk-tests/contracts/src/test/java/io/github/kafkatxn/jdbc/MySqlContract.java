package io.github.kafkatxn.jdbc;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.contract.support.WithThreeNodes;
import java.sql.Connection;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The contract, and the cases that only MySQL and MariaDB have. */
@WithThreeNodes
abstract class MySqlContract extends DatabaseContract {
    abstract String url();

    @BeforeEach
    void openShop(ReferenceCluster kafka) throws Exception {
        shop = new Shop(kafka.bootstrapServers(), url());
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
