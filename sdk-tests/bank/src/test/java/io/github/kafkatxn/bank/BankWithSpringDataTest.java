package io.github.kafkatxn.bank;

import io.github.kafkatxn.jdbc.JdbcTransform;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.LockModeType;
import java.sql.SQLException;
import java.util.Optional;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.data.jpa.repository.Lock;
import org.springframework.data.jpa.repository.config.EnableJpaRepositories;
import org.springframework.data.repository.Repository;
import org.springframework.transaction.annotation.Transactional;

/** The id is stored on the given connection, and a repository of Spring Data JPA changes the accounts. */
class BankWithSpringDataTest extends BankOnH2Test {
    private final AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();

    @Override
    void createTables(String isolation) throws SQLException {
        super.createTables(isolation);
        context.registerBean(DataSource.class, () -> pool);
        context.register(Application.class, Bookings.class);
        TestPropertyValues.of(
                        "spring.jpa.hibernate.ddl-auto=none",
                        "spring.kafka.bootstrap-servers=" + kafka.bootstrapServers())
                .applyTo(context);
        context.refresh();
    }

    @Override
    @AfterEach
    void closeBank() {
        super.closeBank();
        context.close();
    }

    @Override
    JdbcTransform.Handler<String, Transfer> transform() {
        Bookings bookings = context.getBean(Bookings.class);
        return (connection, transfer, outputs) -> {
            if (BookedIds.add(connection, transfer.key(), transfer.value().text())) {
                bookings.book(transfer.value());
                outputs.send(Bank.RECEIPTS, transfer.key(), transfer.value());
            }
        };
    }

    @EnableAutoConfiguration
    @EnableJpaRepositories(considerNestedRepositories = true)
    static class Application {}

    static class Bookings {
        private final Accounts accounts;

        Bookings(Accounts accounts) {
            this.accounts = accounts;
        }

        @Transactional
        public void book(Transfer transfer) {
            accounts.findById(transfer.to()).orElseThrow().cents += transfer.cents();
            accounts.findById(transfer.from()).orElseThrow().cents -= transfer.cents();
        }
    }

    interface Accounts extends Repository<Account, Integer> {
        @Lock(LockModeType.PESSIMISTIC_WRITE)
        Optional<Account> findById(Integer id);
    }

    @Entity(name = "accounts")
    static class Account {
        @Id
        int id;

        long cents;
    }
}
