package io.github.kafkatxn.jdbc;

import io.github.kafkatxn.contract.support.WithThreeNodes;
import io.github.kafkatxn.postgres.Postgres;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/** The contracts that depend on the driver and the query planner of PostgreSQL. */
@Tag("exhaustive")
class PostgresServerTest {
    @AutoClose
    private static Postgres server;

    @BeforeAll
    static void startServer() {
        server = Postgres.start();
    }

    @Nested
    @WithThreeNodes
    class Connections extends ConnectionsContract {
        Connections() {
            super(server.url());
        }
    }

    @Nested
    class Pools extends PoolsContract {
        Pools() {
            super(server.url());
        }
    }

    @Nested
    class OutboxCosts extends OutboxCostsContract {
        OutboxCosts() {
            super(server.url());
        }
    }
}
