package io.github.kafkatxn.bank;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.github.kafkatxn.cluster.TopicRecord;
import org.junit.jupiter.api.Test;

/** The settings that the guide recommends for MySQL and MariaDB. */
abstract class BankOnMySqlContract extends BankContract {
    abstract String url();

    @Override
    HikariDataSource connect() {
        var dataSource = new HikariDataSource();
        dataSource.setJdbcUrl(url());
        dataSource.addDataSourceProperty("socketTimeout", "60000");
        dataSource.addDataSourceProperty("sessionVariables", "lock_wait_timeout=5,innodb_lock_wait_timeout=5");
        return dataSource;
    }

    @Override
    String tableOfIds() {
        return BookedIds.TABLE.replace("VARCHAR(200)", "VARBINARY(200)");
    }

    @Override
    String runningInserts() {
        return "SELECT COUNT(*) FROM INFORMATION_SCHEMA.PROCESSLIST WHERE INFO LIKE 'INSERT INTO booked%'";
    }

    @Test
    void aCollationThatIgnoresCaseDoesNotHideATransfer() throws Exception {
        createTables("READ_COMMITTED");
        jdbc.execute("ALTER TABLE booked_ids MODIFY id VARCHAR(200)");
        kafka.produce("transfers", "a", "1,2,100");
        kafka.produce("transfers", "A", "1,2,100");

        start("bank", transform());

        assertBooked(100, "a");
        assertThat(kafka.records("transfers-dead")).extracting(TopicRecord::key).containsExactly("A");
    }

    @Test
    void aLongMigrationCausesALockTimeout() throws Exception {
        assertThat(bookDuringMigration("LOCK TABLES accounts WRITE").getErrorCode())
                .isEqualTo(1205);
    }
}
