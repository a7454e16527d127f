package io.github.kafkatxn.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.WithThreeNodes;
import io.github.kafkatxn.mysql.MySqlServer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.io.TempDir;

/** The contracts that depend on the driver and the query planner of MariaDB. */
@Tag("exhaustive")
@EnabledIf(value = "hasServer", disabledReason = MySqlServer.NO_MARIADB)
class MariaDbServerTest {
    @AutoClose
    private static MySqlServer server;

    static boolean hasServer() {
        return MySqlServer.hasMariaDb();
    }

    @BeforeAll
    static void startServer(@TempDir Path folder) throws Exception {
        server = MySqlServer.startMariaDb(folder);
    }

    @Nested
    @WithThreeNodes
    class Connections extends ConnectionsContract {
        Connections() {
            super(server.url());
        }
    }

    @Nested
    class OutboxCosts extends OutboxCostsContract {
        OutboxCosts() {
            super(server.url());
        }

        /** Unlike PostgreSQL, MariaDB reads a whole row to find its size. */
        @Test
        void theSearchesForLargeRowsMeasureAFewTimesTheirBytes() throws Exception {
            int rows = 60;
            int size = 1 << 20;
            insert("large", rows, size);

            List<Long> sent = new ArrayList<>();
            for (int limit = 1; sent.size() < rows; limit = Math.min(1_000, 2 * limit)) {
                sent.addAll(take(limit, Map.of()));
            }

            assertThat(sent).hasSize(rows).isSorted();
            assertThat(rowsRead * size).as("bytes of the measured rows").isLessThan(3L * rows * size);
        }
    }
}
