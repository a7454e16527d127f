package io.github.kafkatxn.bank;

import com.zaxxer.hikari.HikariDataSource;

class BankOnH2Test extends BankContract {
    @Override
    HikariDataSource connect() {
        var dataSource = new HikariDataSource();
        dataSource.setJdbcUrl("jdbc:h2:mem:bank;DB_CLOSE_DELAY=-1");
        return dataSource;
    }

    @Override
    String runningInserts() {
        return "SELECT COUNT(*) FROM INFORMATION_SCHEMA.SESSIONS WHERE EXECUTING_STATEMENT LIKE 'INSERT INTO booked%'";
    }
}
