package io.github.kafkatxn.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.contract.support.Databases;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A relay warns if a standby that has missed commits becomes the primary. */
@Tag("exhaustive")
class LostCommitsTest {
    @AutoClose
    private final CapturedLog log = new CapturedLog();

    private Database database;
    private OutboxTables relay;
    private String failingStep = "";

    @BeforeEach
    void takeOver() throws SQLException {
        database = Databases.create();
        relay = new OutboxTables(
                new OutboxSchema(Database.of(ObservedDataSource.of(database.dataSource, step -> {
                    if (step.equals(failingStep)) {
                        failingStep = "";
                        throw new SQLException("a lost connection", "08006");
                    }
                }))),
                "shop");
        relay.takeOver(relay.relayRow());
        relay.heartbeat();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theActiveRelayWarnsOnceAboutASingleLostCommit(boolean releases) throws SQLException {
        loseLastCommit();
        if (releases) {
            relay.release();
        }
        relay.relayRow();

        assertThat(relay.takeOver(relay.relayRow())).isTrue();
        assertThat(warnings()).singleElement().asString().contains("WARN", "from 2 to 1", "may send rows again");
    }

    @Test
    void aWaitingRelayWarnsToo() throws SQLException {
        OutboxTables waiting = new OutboxTables(new OutboxSchema(database), "shop");
        waiting.relayRow();
        loseLastCommit();
        waiting.relayRow();

        assertThat(warnings()).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"before commit", "after commit"})
    void aCommitInDoubtIsNoLoss(String step) throws SQLException {
        failingStep = step;
        assertThatThrownBy(relay::heartbeat).isInstanceOf(SQLException.class);
        OutboxTables.RelayRow row = relay.relayRow();
        failingStep = step;
        assertThatThrownBy(() -> relay.takeOver(row)).isInstanceOf(SQLException.class);

        assertThat(relay.takeOver(relay.relayRow())).isTrue();
        assertThat(warnings()).isEmpty();
    }

    private void loseLastCommit() throws SQLException {
        database.inTransaction(sql -> sql.update("UPDATE #relay SET heartbeat = heartbeat - 1"));
    }

    private List<String> warnings() {
        return log.lines("the database has lost changes");
    }
}
