package io.github.kafkatxn.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.RecordFailedException;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.processor.TransformResult;
import io.github.kafkatxn.processor.TransformTester;
import io.github.kafkatxn.processor.TransformVerdict;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.apache.kafka.common.serialization.Serdes;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A {@link TransformTester} whose database fails. {@link DatabaseContract} has the usual verdicts. */
class TesterOnH2Test {
    private static final Topic<String, String> ORDERS = Topic.of("orders", Serdes::String, Serdes::String);

    private final JdbcDataSource h2 = new JdbcDataSource();
    private final Database database = Database.of(h2);

    @BeforeEach
    void createTables() throws SQLException {
        h2.setURL("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
        database.createTables();
    }

    @Test
    void aProcessorThatStartsDuringAnAttemptFindsNoOtherGroup() {
        var ofProcessor = JdbcTransform.<String, String>of(h2, (_, _, _) -> {});
        List<String> groups = new ArrayList<>();
        DataSource observed = ObservedDataSource.of(
                h2, _ -> groups.addAll(ofProcessor.positions().keySet()));

        try (var tester = tester(observed, (_, order, outputs) -> outputs.send(ORDERS, order.key(), "paid"))) {
            assertThat(tester.process(ORDERS, "a", "1").outputs(ORDERS)).hasSize(1);
        }

        assertThat(groups).isEmpty();
    }

    @Test
    void missingTablesStopTheProcessor() throws SQLException {
        database.inTransaction(sql -> sql.update("DROP TABLE #positions"));

        try (var tester = tester(h2, (_, _, _) -> {})) {
            StopReason reason = tester.process(ORDERS, "a", "1").stopReason().orElseThrow();

            assertThat(reason.kind()).isEqualTo(StopReason.Kind.CONFIGURATION);
            assertThat(reason.message()).contains("createTables");
        }
    }

    @Test
    void anUnavailableDatabaseIsAnOutage() {
        h2.setURL("jdbc:h2:mem:missing;IFEXISTS=TRUE");

        try (var tester = tester(h2, (_, _, _) -> {})) {
            assertThat(tester.process(ORDERS, "a", "1").verdict()).isEqualTo(TransformVerdict.OUTAGE);
        }
    }

    @Test
    void aRollbackThatTheTransformIgnoresIsNoSuccess() {
        try (var tester = tester(h2, (connection, _, _) -> {
            try (Statement statement = connection.createStatement()) {
                statement.execute("ROLLBACK");
            }
        })) {
            assertThat(tester.process(ORDERS, "a", "1").verdict()).isEqualTo(TransformVerdict.OUTAGE);
        }
    }

    /** HikariCP closes the connection after an {@link SQLTimeoutException}. */
    @Test
    void onABrokenConnectionOnlyARepeatedFailureThatBlamesTheRecordCounts() {
        try (var tester = tester(h2, (connection, order, _) -> {
            close(connection);
            throw order.value().equals("blamed")
                    ? new RecordFailedException("too slow", new SQLTimeoutException())
                    : new IllegalStateException();
        })) {
            assertThat(verdicts(tester, "blamed")).containsExactly("OUTAGE", "OUTAGE", "RETRY", "RETRY", "DEAD_LETTER");
            assertThat(verdicts(tester, "other")).hasSize(5).containsOnly("OUTAGE");
        }
    }

    @Test
    void aFailedAssertionReachesTheTestAndLeavesNoRow() throws SQLException {
        try (var tester = tester(h2, (_, _, _) -> {
            throw new AssertionError("of the test");
        })) {
            assertThatThrownBy(() -> tester.process(ORDERS, "a", "1")).hasMessage("of the test");
        }

        List<Boolean> rows = database.inTransaction(sql -> sql.query("SELECT 1 FROM #positions", _ -> true));
        assertThat(rows).isEmpty();
    }

    private static void close(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.getConnection().close();
        }
    }

    private static List<String> verdicts(TransformTester tester, String order) {
        return Stream.iterate(tester.process(ORDERS, "a", order), TransformResult::nextAttempt)
                .limit(5)
                .map(result -> result.verdict().name())
                .toList();
    }

    private static TransformTester tester(DataSource dataSource, JdbcTransform.Handler<String, String> handler) {
        return TransformTester.of(ExactlyOnceProcessor.builder("unused:9092", "shop")
                .on(ORDERS, JdbcTransform.of(dataSource, handler))
                .deadLetterTopic("dead"));
    }
}
