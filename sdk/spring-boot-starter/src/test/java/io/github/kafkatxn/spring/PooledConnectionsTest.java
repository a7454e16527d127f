package io.github.kafkatxn.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.jdbc.JdbcTransform;
import io.github.kafkatxn.processor.OutageException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import javax.sql.DataSource;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.kafka.autoconfigure.KafkaAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** The network timeout and the abort of a connection that a transaction manager of Spring has taken. */
@Tag("exhaustive")
class PooledConnectionsTest {
    private static final TopicIdPartition PARTITION = new TopicIdPartition(Uuid.randomUuid(), 0, "orders");

    /** Calls of the connections, each with the network timeout in seconds. */
    private final List<String> calls = new ArrayList<>();

    private final DataSource source =
            new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1") {
                @Override
                public Connection getConnection() throws SQLException {
                    return (Connection) Proxy.newProxyInstance(
                            getClass().getClassLoader(),
                            new Class<?>[] {Connection.class},
                            new Driver(super.getConnection()));
                }
            };

    private SQLException failure;
    private long offset;

    @ParameterizedTest
    @CsvSource({"JDBC, 30", "JPA, 30", "DELAYED_ACQUISITION_AND_RELEASE_AFTER_TRANSACTION, 60"})
    void neitherTheApplicationNorThePoolGetsTheTimeoutOfTheLibrary(String mode, int atEnd) {
        application(mode).run(context -> {
            apply(true, false);
            assertThat(calls)
                    .containsExactly(
                            "nativeSQL 60",
                            "prepareStatement 30",
                            "prepareStatement 30",
                            "commit " + atEnd,
                            "close 60");

            apply(false, false);
            assertThat(calls).containsExactly("nativeSQL 60", "rollback " + atEnd, "close 60");

            apply(true, true);
            assertThat(calls).containsSequence("prepareStatement 30", "commit 60", "close 60");

            apply(false, true);
            assertThat(calls).endsWith("rollback 60", "close 60");
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"JDBC", "JPA"})
    void onlyAConnectionToAReadOnlyServerIsAborted(String mode) {
        application(mode).run(context -> {
            assertThat(callsAfter("25006", 0)).containsSubsequence("abort 30", "close 60");
            assertThat(callsAfter("HY000", 1290)).containsSubsequence("abort 30", "close 60");
            assertThat(callsAfter("HY000", 1836)).containsSubsequence("abort 30", "close 60");
            assertThat(callsAfter("HY000", 1205)).containsExactly("prepareStatement 30", "rollback 30", "close 60");
        });
    }

    private List<String> callsAfter(String state, int code) {
        failure = new SQLException("rejected", state, code);
        calls.clear();
        assertThatThrownBy(() -> apply(true, false)).isInstanceOf(OutageException.class);
        return calls;
    }

    private void apply(boolean commits, boolean withCallback) throws Exception {
        JdbcTransform<String, String> transform = JdbcTransform.of(source, (connection, order, outputs) -> {
            connection.nativeSQL("SELECT 1");
            if (withCallback) {
                TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {});
            }
        });
        try (var transaction = transform.begin("shop", PARTITION)) {
            calls.clear();
            transaction.transform(new ConsumerRecord<>("orders", 0, offset, "key", "value"), null);
            if (commits) {
                transaction.commit(++offset, new byte[0]);
            }
        }
    }

    private ApplicationContextRunner application(String mode) {
        ApplicationContextRunner runner = switch (mode) {
            case "JDBC" ->
                new ApplicationContextRunner()
                        .withConfiguration(AutoConfigurations.of(
                                KafkaTxnAutoConfiguration.class,
                                DatabaseAutoConfiguration.class,
                                KafkaAutoConfiguration.class));
            case "JPA" -> DatabaseTest.withJpa();
            default ->
                DatabaseTest.withJpa()
                        .withPropertyValues("spring.jpa.properties.hibernate.connection.handling_mode=" + mode);
        };
        return runner.withBean(DataSource.class, () -> source)
                .withPropertyValues("spring.application.name=shop", "kafka-txn.jdbc.create-tables=true");
    }

    private static Object metaDataOf(Object connection, DatabaseMetaData real) {
        return Proxy.newProxyInstance(
                PooledConnectionsTest.class.getClassLoader(),
                new Class<?>[] {DatabaseMetaData.class},
                (proxy, method, arguments) ->
                        method.getName().equals("getConnection") ? connection : method.invoke(real, arguments));
    }

    /** Adds a network timeout to H2, which has none. */
    private final class Driver implements InvocationHandler {
        private final Connection real;
        private int timeout = 60_000;

        Driver(Connection real) {
            this.real = real;
        }

        @Override
        public Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
            String name = method.getName();
            if (name.matches("nativeSQL|prepareStatement|commit|rollback|abort|close")) {
                calls.add(name + " " + timeout / 1_000);
            }
            if (name.equals("prepareStatement") && failure != null) {
                throw failure;
            }
            // Like each driver, it leads to its own connection, and not to that of H2.
            if (name.equals("unwrap")) {
                return proxy;
            }
            if (name.equals("getMetaData")) {
                return metaDataOf(proxy, real.getMetaData());
            }
            if (name.equals("setNetworkTimeout")) {
                timeout = (int) arguments[1];
            }
            try {
                return name.equals("getNetworkTimeout") ? timeout : method.invoke(real, arguments);
            } catch (InvocationTargetException e) {
                throw e.getTargetException();
            }
        }
    }
}
