package io.github.kafkatxn.spring;

import static io.github.kafkatxn.spring.DataSourcesTest.book;
import static io.github.kafkatxn.spring.DataSourcesTest.bookings;
import static io.github.kafkatxn.spring.TestApplications.awaitState;
import static io.github.kafkatxn.spring.TestApplications.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.jdbc.JdbcTransform;
import io.github.kafkatxn.spring.ProcessorStatus.State;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Spring calls a {@code @TransactionalEventListener} with the same callbacks as these tests. */
class CallbacksTest {
    @AutoClose
    private final ReferenceCluster kafka = ReferenceCluster.start();

    @AutoClose
    private final ShopFixture shop = new ShopFixture(Map.of("bootstrap.servers", kafka.bootstrapServers()));

    private final DataSource database = DataSourcesTest.newDatabase();

    @Test
    void aRecordSeesWhatTheCallbackOfThePreviousRecordHasBooked() throws Exception {
        assertEachOrderSeesTheEarlierBookings(() -> book(database));
    }

    /** A database also rolls back if a statement fails. The callback may catch that exception. */
    @Test
    void aRollbackInACallbackRepeatsTheRecord() throws Exception {
        AtomicBoolean first = new AtomicBoolean(true);

        assertEachOrderSeesTheEarlierBookings(() -> {
            book(database);
            if (first.getAndSet(false)) {
                new JdbcTemplate(database).execute("ROLLBACK");
            }
        });
    }

    /** Spring calls beforeCompletion after the processor has stored the position. */
    @Test
    void aRollbackAfterTheLastStatementOfTheProcessorRepeatsTheRecord() throws Exception {
        shop.produce(shop.orders, "order");
        AtomicBoolean first = new AtomicBoolean(true);
        JdbcTransform<String, String> transform = JdbcTransform.of(database, (connection, order, outputs) -> {
            book(database);
            outputs.send(shop.payments, order.key(), "paid");
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void beforeCompletion() {
                    if (first.getAndSet(false)) {
                        new JdbcTemplate(database).execute("ROLLBACK");
                    }
                }
            });
        });

        application(transform).run(context -> shop.awaitValues(shop.payments, "paid"));

        assertThat(bookings(database)).isOne();
    }

    @Test
    void aCallbackMayLeaveTheInterruptFlagSet() throws Exception {
        assertEachOrderSeesTheEarlierBookings(() -> {
            book(database);
            Thread.currentThread().interrupt();
        });
    }

    @Test
    void aSecondDataSourceInACallbackStopsTheProcessor() throws Exception {
        DataSource second = DataSourcesTest.newDatabase();
        application(() -> book(second)).run(context -> awaitState(context, State.FAILED));
        assertThat(bookings(second)).isEqualTo(1);
        assertThat(shop.values(shop.payments)).isEmpty();
    }

    /**
     * Every second order calls a NOT_SUPPORTED method. That order first runs in the transaction of the previous order.
     */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aMethodOutsideOfTheTransactionSeesWhatEarlierRecordsHaveBooked(boolean catches) throws Exception {
        for (int i = 0; i < 20; i++) {
            shop.produce(shop.orders, "order");
        }
        TransactionTemplate outside = new TransactionTemplate(new JdbcTransactionManager(database));
        outside.setPropagationBehavior(TransactionDefinition.PROPAGATION_NOT_SUPPORTED);
        JdbcTransform<String, String> transform = JdbcTransform.of(database, (connection, order, outputs) -> {
            try {
                long seen = order.offset() % 2 == 0
                        ? order.offset()
                        : outside.<Integer>execute(status -> bookings(database));
                outputs.send(shop.payments, order.key(), Long.toString(seen));
            } catch (IllegalStateException e) {
                if (!catches) {
                    throw e;
                }
            }
            book(database);
        });

        application(transform)
                .withPropertyValues("kafka-txn.processors.payments.max-attempts=1")
                .run(context -> shop.awaitValues(
                        shop.payments,
                        IntStream.range(0, 20).mapToObj(Integer::toString).toArray(String[]::new)));

        assertThat(bookings(database)).isEqualTo(20);
    }

    @Test
    void aCallbackOutsideOfTheTransactionSeesWhatEarlierRecordsHaveBooked() throws Exception {
        for (int i = 0; i < 10; i++) {
            shop.produce(shop.orders, "order");
        }
        TransactionTemplate outside = new TransactionTemplate(new JdbcTransactionManager(database));
        outside.setPropagationBehavior(TransactionDefinition.PROPAGATION_NOT_SUPPORTED);
        AtomicInteger seen = new AtomicInteger(-1);
        JdbcTransform<String, String> transform = JdbcTransform.of(database, (connection, order, outputs) -> {
            book(database);
            if (order.offset() == 9) {
                outputs.send(shop.payments, order.key(), "last");
                TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                    @Override
                    public void beforeCommit(boolean readOnly) {
                        outside.executeWithoutResult(status -> seen.set(bookings(database)));
                    }
                });
            }
        });

        application(transform).run(context -> shop.awaitValues(shop.payments, "last"));

        assertThat(seen).hasValue(9);
        assertThat(bookings(database)).isEqualTo(10);
    }

    private void assertEachOrderSeesTheEarlierBookings(Runnable beforeCommit) throws Exception {
        application(beforeCommit).run(context -> {
            eventually().until(() -> shop.values(shop.payments).size() >= 5);
            awaitState(context, State.RUNNING);
        });

        assertThat(shop.values(shop.payments)).containsExactly("0", "1", "2", "3", "4");
        assertThat(bookings(database)).isEqualTo(5);
    }

    private ApplicationContextRunner application(Runnable beforeCommit) throws Exception {
        for (int i = 0; i < 5; i++) {
            shop.produce(shop.orders, "order");
        }
        JdbcTransform<String, String> transform = JdbcTransform.of(database, (connection, order, outputs) -> {
            outputs.send(shop.payments, order.key(), Integer.toString(bookings(database)));
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void beforeCommit(boolean readOnly) {
                    beforeCommit.run();
                }
            });
        });
        return application(transform);
    }

    private ApplicationContextRunner application(JdbcTransform<String, String> transform) {
        return shop.application(processor -> processor.on(shop.orders, transform))
                .withConfiguration(AutoConfigurations.of(DatabaseAutoConfiguration.class))
                .withBean(DataSource.class, () -> database);
    }
}
