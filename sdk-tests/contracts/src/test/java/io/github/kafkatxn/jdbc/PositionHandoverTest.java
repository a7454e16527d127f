package io.github.kafkatxn.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The group "new" takes the position 5 of the group "old". */
class PositionHandoverTest {
    private static final TopicIdPartition ORDERS = new TopicIdPartition(Uuid.randomUuid(), 0, "orders");

    @AutoClose
    private final HikariDataSource pool = new HikariDataSource();

    private final Database database = Database.of(pool).withTablePrefix("shop_");

    @BeforeEach
    void createTables() throws SQLException {
        pool.setJdbcUrl("jdbc:h2:mem:" + UUID.randomUUID());
        database.createTables();
    }

    /** A row without a position is vacant, unless a transform has committed changes of its own in it. */
    @ParameterizedTest
    @CsvSource({"9, 0, 9 0", "-1, 7, -1 7", "-1, 0, 5 0", "-1, -3, 5 0"})
    void onlyAVacantRowOfTheNewGroupIsOverwritten(long offset, long lockId, String afterwards) throws SQLException {
        insert("old", 5, 0);
        insert("new", offset, lockId);

        assertThat(handOver("orders")).isTrue();

        assertThat(rowsOf("new")).containsExactly(afterwards);
    }

    @Test
    void aPositionBehindACommitOfTheTransformIsNotTaken() throws SQLException {
        insert("old", 5, 7);

        assertThatThrownBy(() -> handOver("orders")).hasMessageContaining("would apply again");

        assertThat(rowsOf("new")).isEmpty();
    }

    /** Any other topic is a retry topic, which the former group may still use for its other inputs. */
    @ParameterizedTest
    @CsvSource({"orders, -1 -3", "refunds, -1 0"})
    void onlyAnInputIsClosedToTheFormerGroup(String input, String afterwards) throws SQLException {
        insert("old", 5, 0);

        assertThat(handOver(input)).isTrue();

        assertThat(rowsOf("old")).containsExactly(afterwards);
        assertThat(rowsOf("new")).containsExactly("5 0");
    }

    private boolean handOver(String input) throws SQLException {
        Map<TopicIdPartition, Long> positions = Map.of(ORDERS, 5L);
        return database.inTransaction(
                sql -> PositionHandover.run(sql, Map.of("old", positions), Set.of(input), "new", positions));
    }

    private void insert(String group, long offset, long lockId) throws SQLException {
        String insert = "INSERT INTO #positions VALUES (?, ?, 0, 'orders', ?, ?)";
        database.inTransaction(sql -> sql.update(insert, group, ORDERS.topicId().toString(), offset, lockId));
    }

    private List<String> rowsOf(String group) throws SQLException {
        String select = "SELECT next_offset, lock_id FROM #positions WHERE group_id = ?";
        return database.inTransaction(sql -> sql.query(select, row -> row.getLong(1) + " " + row.getLong(2), group));
    }
}
