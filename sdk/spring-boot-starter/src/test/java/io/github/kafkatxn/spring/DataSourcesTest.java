package io.github.kafkatxn.spring;

import static io.github.kafkatxn.spring.TestApplications.awaitState;
import static io.github.kafkatxn.spring.TestApplications.eventually;
import static io.github.kafkatxn.spring.TestApplications.payments;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.jdbc.JdbcTransform;
import io.github.kafkatxn.spring.ProcessorStatus.State;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.jdbc.support.JdbcUtils;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** With any wrapper and any number of data sources, a repeated record is booked once, or the processor stops. */
@Tag("exhaustive")
class DataSourcesTest {
    @AutoClose
    private static final ReferenceCluster KAFKA = ReferenceCluster.start();

    @AutoClose
    private final ShopFixture shop = new ShopFixture(Map.of("bootstrap.servers", KAFKA.bootstrapServers()));

    private final DataSource first = newDatabase();
    private final DataSource second = newDatabase();

    @Test
    void aTransactionAwareProxyJoins() {
        DataSource proxy = new TransactionAwareDataSourceProxy(first);
        assertBookedOnce(booksWith(first, proxy, proxy), first);
    }

    @ParameterizedTest
    @ValueSource(strings = {"lazy", "tracing", "transaction-aware"})
    void aWrapperThatIsThePrimaryBeanJoins(String kind) {
        DataSource wrapper = wrap(kind);
        assertBookedOnce(booksWith(wrapper, wrapper, wrapper), first);
    }

    @Test
    void aRoutingDataSourceInAWrapperJoins() {
        AbstractRoutingDataSource tenants = new AbstractRoutingDataSource() {
            @Override
            protected Object determineCurrentLookupKey() {
                return "first";
            }
        };
        tenants.setTargetDataSources(Map.of("first", first, "second", second));
        tenants.afterPropertiesSet();
        DataSource wrapper = new LazyConnectionDataSourceProxy(tenants);

        assertBookedOnce(booksWith(wrapper, wrapper, wrapper), first);
    }

    @Test
    void aSecondDataSourceWithATransactionManagerJoins() {
        assertBookedOnce(
                booksWith(first, second, second)
                        .withBean(
                                "firstManager",
                                JdbcTransactionManager.class,
                                () -> new JdbcTransactionManager(first),
                                bean -> bean.setPrimary(true))
                        .withBean(
                                "secondManager",
                                JdbcTransactionManager.class,
                                () -> new JdbcTransactionManager(second)),
                second);
    }

    @Test
    void aDataSourceJoinsIfNoneIsPrimary() {
        assertBookedOnce(booksWith(first, second, second).withBean("second", DataSource.class, () -> second), second);
    }

    @Test
    void aDataSourceJoinsIfKafkaHasTheOnlyTransactionManager() {
        assertBookedOnce(
                booksWith(first, first, first).withPropertyValues("spring.kafka.producer.transaction-id-prefix=tx-"),
                first);
    }

    @ParameterizedTest
    @ValueSource(strings = {"lazy", "tracing"})
    void aTransformWithAnUnmanagedWrapperStopsBeforeItBooks(String kind) {
        assertStops(booksWith(first, wrap(kind), first), "No transaction manager of Spring manages");
        assertThat(bookings(first)).isZero();
    }

    /** Spring looks for the manager of a {@code @Transactional} method in this way. */
    @Test
    void twoTransactionManagersWithoutAPrimaryOneStopTheProcessor() {
        var beans = new DefaultListableBeanFactory();
        beans.registerSingleton("database", new JdbcTransactionManager(first));
        beans.registerSingleton("other", new JdbcTransactionManager(second));

        assertStops(failsOnceAfter(first, first, connection -> beans.getBean(TransactionManager.class)), "as @Primary");
    }

    @Test
    void aTemplateWithAnotherDataSourceStopsBeforeTheRetry() {
        assertStops(booksWith(first, first, wrap("lazy")), "has used a second DataSource");
        assertThat(bookings(first)).isOne();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aTemplateForTheConnectionOfTheTransformJoins(boolean suppressClose) {
        assertBookedOnce(
                failsOnceAfter(
                        first, first, connection -> book(new SingleConnectionDataSource(connection, suppressClose))),
                first);
    }

    @Test
    void aTemplateForTheConnectionJoinsDespiteACallOutsideTheTransaction() {
        assertBookedOnce(
                failsOnceAfter(first, first, connection -> {
                    book(new SingleConnectionDataSource(connection, true));
                    readSecondOutsideTheTransaction();
                }),
                first);
    }

    @Test
    void aTransformMayReadAnotherDatabaseOutsideItsTransaction() {
        assertBookedOnce(
                failsOnceAfter(first, first, connection -> {
                    readSecondOutsideTheTransaction();
                    book(first);
                }),
                first);
    }

    @ParameterizedTest
    @ValueSource(strings = {"kafka_txn_positions", "kafka_txn_outputs"})
    void aMissingTableStopsTheProcessorWithoutARecord(String table) {
        new JdbcTemplate(first).execute("DROP TABLE " + table);

        booksWith(first, first, first).run(context -> {
            awaitState(context, State.FAILED);
            assertThat(payments(context).status().stopReason()).contains(table, "kafka-txn.jdbc.create-tables");
        });
    }

    @Test
    void anUnavailableDatabaseDoesNotPreventTheStart() {
        DataSource absent = new DriverManagerDataSource("jdbc:h2:mem:absent;IFEXISTS=TRUE");

        booksWith(absent, absent, absent).run(context -> awaitState(context, State.RUNNING));
    }

    @Test
    void aDatabaseThatAnswersAfterTheStartStillReportsItsMissingTable() {
        new JdbcTemplate(first).execute("DROP TABLE kafka_txn_positions");
        CompletableFuture<Boolean> answer = new CompletableFuture<>();
        DataSource slow = new DelegatingDataSource(first) {
            @Override
            public Connection getConnection() throws SQLException {
                answer.join();
                return super.getConnection();
            }
        };

        booksWith(slow, slow, slow).run(context -> {
            awaitState(context, State.RUNNING);
            answer.complete(true);
            awaitState(context, State.FAILED);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLostLazyConnectionIsNoFailedAttemptEvenIfTheCodeHidesTheCause(boolean inCallback) {
        DataSource lazy = wrap("lazy");
        AtomicBoolean lost = new AtomicBoolean();
        TransactionSynchronization loseOnce = new TransactionSynchronization() {
            @Override
            public void beforeCommit(boolean readOnly) {
                if (!lost.getAndSet(true)) {
                    JdbcUtils.closeConnection(DataSourceUtils.getTargetConnection(DataSourceUtils.getConnection(lazy)));
                    throw new IllegalStateException("the audit has failed");
                }
            }
        };
        JdbcTransform<String, String> transform = JdbcTransform.of(lazy, (connection, order, outputs) -> {
            book(lazy);
            outputs.send(shop.payments, order.key(), "paid");
            if (inCallback) {
                TransactionSynchronizationManager.registerSynchronization(loseOnce);
            } else {
                loseOnce.beforeCommit(false);
            }
        });

        assertBookedOnce(
                application(lazy, transform).withPropertyValues("kafka-txn.processors.payments.max-attempts=1"), first);
    }

    private void readSecondOutsideTheTransaction() {
        TransactionTemplate outside = new TransactionTemplate(new JdbcTransactionManager(first));
        outside.setPropagationBehavior(TransactionDefinition.PROPAGATION_NOT_SUPPORTED);
        outside.executeWithoutResult(status -> assertThat(bookings(second)).isZero());
    }

    private DataSource wrap(String kind) {
        return switch (kind) {
            case "lazy" -> new LazyConnectionDataSourceProxy(first);
            case "tracing" -> (DataSource) new ProxyFactory(first).getProxy();
            default -> new TransactionAwareDataSourceProxy(first);
        };
    }

    private ApplicationContextRunner booksWith(DataSource bean, DataSource ofTransform, DataSource ofTemplate) {
        return failsOnceAfter(bean, ofTransform, connection -> book(ofTemplate));
    }

    private ApplicationContextRunner failsOnceAfter(
            DataSource bean, DataSource ofTransform, Consumer<Connection> work) {
        AtomicBoolean failed = new AtomicBoolean();
        JdbcTransform<String, String> transform = JdbcTransform.of(ofTransform, (connection, order, outputs) -> {
            work.accept(connection);
            if (!failed.getAndSet(true)) {
                throw new IllegalStateException("the first attempt fails");
            }
            outputs.send(shop.payments, order.key(), "paid");
        });
        return application(bean, transform);
    }

    private ApplicationContextRunner application(DataSource bean, JdbcTransform<String, String> transform) {
        return shop.application(processor -> processor.on(shop.orders, transform))
                .withConfiguration(AutoConfigurations.of(
                        DatabaseAutoConfiguration.class, DataSourceTransactionManagerAutoConfiguration.class))
                .withBean("first", DataSource.class, () -> bean);
    }

    private void assertBookedOnce(ApplicationContextRunner application, DataSource database) {
        application.run(context -> assertThat(process(context).stopReason()).isNull());
        assertThat(bookings(database)).isOne();
    }

    private void assertStops(ApplicationContextRunner application, String reason) {
        application.run(context -> assertThat(process(context).stopReason())
                .startsWith("CONFIGURATION")
                .contains(reason));
    }

    private ProcessorStatus process(ApplicationContext context) throws Exception {
        shop.produce(shop.orders, "1");
        return eventually()
                .until(
                        payments(context)::status,
                        status -> status.state() == State.FAILED
                                || !shop.values(shop.payments).isEmpty());
    }

    static void book(DataSource database) {
        new JdbcTemplate(database).update("INSERT INTO booking VALUES (1)");
    }

    static int bookings(DataSource database) {
        return new JdbcTemplate(database).queryForList("SELECT * FROM booking").size();
    }

    static DataSource newDatabase() {
        DataSource database = new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
        new JdbcTemplate(database)
                .batchUpdate(
                        "RUNSCRIPT FROM 'classpath:io/github/kafkatxn/jdbc/h2.sql'",
                        "CREATE TABLE booking (cents INT)");
        return database;
    }
}
