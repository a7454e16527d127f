package io.github.kafkatxn.bank;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.github.kafkatxn.postgres.Postgres;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

class BankOnPostgresTest extends BankContract {
    private static Postgres postgres;

    @BeforeAll
    static void startServer() {
        postgres = Postgres.start();
    }

    @AfterAll
    static void stopServer() {
        postgres.close();
    }

    @Override
    HikariDataSource connect() {
        return Bank.connect(postgres.url());
    }

    @Override
    String runningInserts() {
        return "SELECT COUNT(*) FROM pg_stat_activity WHERE state = 'active' AND query LIKE 'INSERT INTO booked%'";
    }

    @Test
    void aLongMigrationCausesALockTimeout() throws Exception {
        assertThat(bookDuringMigration("ALTER TABLE accounts ADD owner TEXT").getSQLState())
                .isEqualTo("55P03");
    }
}
