package io.github.kafkatxn.spring;

import static io.github.kafkatxn.spring.TestApplications.ORDERS;
import static io.github.kafkatxn.spring.TestApplications.PAYMENTS;
import static io.github.kafkatxn.spring.TestApplications.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.jdbc.Database;
import io.github.kafkatxn.jdbc.JdbcTransform;
import io.github.kafkatxn.jdbc.Outbox;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.Id;
import jakarta.persistence.OptimisticLockException;
import jakarta.persistence.PersistenceContext;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.JdbcTemplateAutoConfiguration;
import org.springframework.boot.kafka.autoconfigure.KafkaAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** JPA, JdbcTemplate and the outbox take part in the same transactions. */
class DatabaseTest {

    @ParameterizedTest
    @WithKafka
    @ValueSource(classes = {WithDatabase.class, WithDataSource.class})
    void onlyCommittedRequestsAreSentAndOnlyGoodOrdersAreBooked(Class<?> application, ReferenceCluster kafka) {
        kafka.createTopics("orders", "payments", "orders-dead");
        withJpa()
                .withUserConfiguration(application, Accounts.class)
                .withPropertyValues("kafka-txn.processors.payments.group-id=shop.payments")
                .withPropertyValues(
                        "spring.kafka.bootstrap-servers=" + kafka.bootstrapServers(),
                        "spring.datasource.hikari.auto-commit=false",
                        "kafka-txn.jdbc.create-tables=true",
                        "kafka-txn.outbox.name=shop-outbox",
                        "kafka-txn.processors.payments.dead-letter-topic=orders-dead")
                .run(context -> {
                    JdbcTemplate jdbc = context.getBean(JdbcTemplate.class);
                    context.getBean(TransactionTemplate.class)
                            .executeWithoutResult(
                                    status -> jdbc.update("INSERT INTO account (id, cents) VALUES (1, 0)"));
                    Accounts accounts = context.getBean(Accounts.class);
                    assertThatThrownBy(
                                    () -> context.getBean(OutboxTemplate.class).send(ORDERS, "alone", "7"))
                            .hasMessageContaining("@Transactional");
                    assertNeedsOpenTransactionOfItsDatabase(context);
                    assertThatThrownBy(() -> accounts.order("refused", "closed", 7))
                            .hasMessageContaining("closed");
                    for (int i = 0; i < 50; i++) {
                        accounts.order("order-" + i, "alice", i == 20 ? -1 : 100);
                    }

                    eventually()
                            .until(() -> kafka.records("payments").size() >= 49
                                    && !kafka.records("orders-dead").isEmpty());
                    assertThat(kafka.records("orders")).hasSize(50);
                    var meters = new SimpleMeterRegistry();
                    context.getBean(MeterBinder.class).bindTo(meters);
                    // A failure of the relay would hide that of the first refused send.
                    eventually()
                            .untilAsserted(() -> assertThat(context.getBean(Outbox.class)
                                            .failure()
                                            .orElseThrow())
                                    .hasMessageContaining("topic orders is missing"));
                    assertThat(meters.get("kafka.txn.outbox.failing").gauge().value())
                            .isOne();
                    assertThat(jdbc.queryForObject("SELECT cents FROM account", Long.class))
                            .isEqualTo(49 * -101);
                });
    }

    @Test
    void theTransactionManagerOfKafkaDoesNotReplaceThatOfJpa() {
        withJpa()
                .withPropertyValues(
                        "spring.kafka.producer.transaction-id-prefix=tx-", "kafka-txn.jdbc.create-tables=true")
                .run(context -> assertThat(context).hasSingleBean(JpaTransactionManager.class));
    }

    static ApplicationContextRunner withJpa() {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        KafkaTxnAutoConfiguration.class,
                        DatabaseAutoConfiguration.class,
                        KafkaAutoConfiguration.class,
                        DataSourceAutoConfiguration.class,
                        JdbcTemplateAutoConfiguration.class,
                        HibernateJpaAutoConfiguration.class,
                        TransactionAutoConfiguration.class))
                .withPropertyValues("spring.application.name=shop", "spring.kafka.consumer.fetch-max-wait=20ms");
    }

    /** Without auto-commit, the connection pool would silently roll these records back. */
    private static void assertNeedsOpenTransactionOfItsDatabase(ApplicationContext context) {
        List<Throwable> failures = new ArrayList<>();
        Runnable send = () -> failures.add(
                catchThrowable(() -> context.getBean(OutboxTemplate.class).send(ORDERS, "lost", "7")));
        // Spring calls a @TransactionalEventListener in this way.
        TransactionSynchronization listener = new TransactionSynchronization() {
            @Override
            public void afterCompletion(int status) {
                send.run();
            }
        };
        DataSource other = new DelegatingDataSource(context.getBean(DataSource.class));

        context.getBean(TransactionTemplate.class)
                .executeWithoutResult(status -> TransactionSynchronizationManager.registerSynchronization(listener));
        new TransactionTemplate(new JdbcTransactionManager(other)).executeWithoutResult(status -> send.run());

        assertThat(failures)
                .hasSize(2)
                .allSatisfy(failure -> assertThat(failure).hasMessageContaining("open transaction"));
    }

    @AutoConfigurationPackage
    static class WithDatabase {
        @Bean
        ProcessorDefinition payments(Database database, Accounts accounts) {
            return processor -> processor.on(ORDERS, JdbcTransform.of(database, (connection, order, outputs) -> {
                accounts.debit(Long.parseLong(order.value()));
                outputs.send(PAYMENTS, order.key(), order.value());
            }));
        }
    }

    @AutoConfigurationPackage
    static class WithDataSource {
        @Bean
        ProcessorDefinition payments(DataSource dataSource, Accounts accounts) {
            return processor -> processor.on(ORDERS, JdbcTransform.of(dataSource, (connection, order, outputs) -> {
                accounts.debit(Long.parseLong(order.value()));
                outputs.send(PAYMENTS, order.key(), order.value());
            }));
        }
    }

    static class Accounts {
        @PersistenceContext
        EntityManager entities;

        @Autowired
        JdbcTemplate jdbc;

        @Autowired
        OutboxTemplate outbox;

        private int versionConflicts;

        @Transactional
        public void order(String orderId, String customer, long cents) {
            outbox.send(ORDERS, orderId, Long.toString(cents));
            if (customer.equals("closed")) {
                throw new IllegalArgumentException("the account is closed");
            }
        }

        /** Takes a fee of one cent with SQL, which a cached entity would overwrite. */
        @Transactional
        public void debit(long cents) {
            jdbc.update("UPDATE account SET cents = cents - 1");
            entities.find(Account.class, 1).cents -= cents;
            if (versionConflicts++ < 4) {
                throw new OptimisticLockException("another transaction has changed the entity");
            }
            if (cents < 0) {
                throw new RejectedRecordException("a negative amount");
            }
        }
    }

    @Entity(name = "account")
    static class Account {
        @Id
        int id;

        long cents;
    }
}
