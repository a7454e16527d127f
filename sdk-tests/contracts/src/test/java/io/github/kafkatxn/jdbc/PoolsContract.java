package io.github.kafkatxn.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.agroal.api.AgroalDataSource;
import io.agroal.api.configuration.supplier.AgroalPropertiesReader;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import javax.sql.DataSource;
import org.apache.commons.dbcp2.BasicDataSource;
import org.junit.jupiter.api.Test;

/** Each pool replaces a connection whose server has become read-only. It has only one, so a leak shows at once. */
abstract class PoolsContract {
    private static final Duration WAIT = Duration.ofSeconds(10);
    private static final Map<String, String> VALIDATION =
            Map.of("connectionValidator", "default", "validateOnBorrow", "true");

    private final String url;

    PoolsContract(String url) {
        this.url = url;
    }

    @Test
    void agroalWithValidationRecovers() throws SQLException {
        try (AgroalDataSource pool = agroal(VALIDATION)) {
            assertRecovers(pool);
        }
    }

    @Test
    void agroalWithAnExceptionSorterRecovers() throws SQLException {
        try (AgroalDataSource pool = agroal(Map.of("exceptionSorter", "PostgreSQL"))) {
            assertRecovers(pool);
        }
    }

    /** Spring's LazyConnectionDataSourceProxy has such connections. */
    @Test
    void agroalRecoversBehindAProxyThatUnwrapsToItself() throws SQLException {
        try (AgroalDataSource pool = agroal(VALIDATION)) {
            assertRecovers(behindProxy(pool, proxy -> proxy));
        }
    }

    @Test
    void hikariRecovers() throws SQLException {
        try (HikariDataSource pool = hikari()) {
            assertRecovers(pool);
        }
    }

    @Test
    void hikariRecoversBehindAProxyThatCannotUnwrap() throws SQLException {
        try (HikariDataSource pool = hikari()) {
            assertRecovers(behindProxy(pool, proxy -> {
                throw new SQLFeatureNotSupportedException("unwrap");
            }));
        }
    }

    @Test
    void dbcpRecovers() throws SQLException {
        try (BasicDataSource pool = new BasicDataSource()) {
            pool.setUrl(url);
            pool.setMaxTotal(1);
            pool.setMaxWait(WAIT);
            assertRecovers(pool);
        }
    }

    @Test
    void tomcatsPoolWithValidationRecovers() throws SQLException {
        var pool = new org.apache.tomcat.jdbc.pool.DataSource();
        pool.setUrl(url);
        pool.setDriverClassName(DriverManager.getDriver(url).getClass().getName());
        pool.setInitialSize(1);
        pool.setMinIdle(1);
        pool.setMaxIdle(1);
        pool.setMaxActive(1);
        pool.setMaxWait((int) WAIT.toMillis());
        pool.setTestOnBorrow(true);
        pool.setValidationInterval(0);
        try {
            assertRecovers(pool);
        } finally {
            pool.close();
        }
    }

    private static void assertRecovers(DataSource pool) throws SQLException {
        String prefix = "pool" + Long.toHexString(ThreadLocalRandom.current().nextLong()) + "_";
        Database database = Database.of(pool).withTablePrefix(prefix);
        database.inTransaction(sql -> sql.update("CREATE TABLE #booked (id INT)"));
        try (Connection connection = pool.getConnection();
                Statement statement = connection.createStatement()) {
            statement.execute("SET default_transaction_read_only = on");
        }
        Sql.SqlFunction<Sql, Integer> book = sql -> sql.update("INSERT INTO #booked VALUES (1)");

        assertThatThrownBy(() -> database.inTransaction(book)).matches(SqlErrors::isReadOnly);

        assertThat(database.inTransaction(book)).isOne();
    }

    private AgroalDataSource agroal(Map<String, String> checks) throws SQLException {
        Map<String, String> settings = new HashMap<>(checks);
        settings.putAll(Map.of("jdbcUrl", url, "maxSize", "1", "acquisitionTimeout", WAIT.toString()));
        return new io.agroal.pool.DataSource(
                new AgroalPropertiesReader().readProperties(settings).get());
    }

    private HikariDataSource hikari() {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(url);
        pool.setMaximumPoolSize(1);
        pool.setConnectionTimeout(WAIT.toMillis());
        return pool;
    }

    /** {@return a data source whose connections pass each call to the pool, except for unwrap} */
    private static DataSource behindProxy(DataSource pool, Sql.SqlFunction<Object, Object> unwrap) {
        ClassLoader loader = PoolsContract.class.getClassLoader();
        return (DataSource) Proxy.newProxyInstance(loader, new Class<?>[] {DataSource.class}, (source, get, none) -> {
            Connection pooled = pool.getConnection();
            return Proxy.newProxyInstance(loader, new Class<?>[] {Connection.class}, (proxy, method, arguments) -> {
                try {
                    return method.getName().equals("unwrap") ? unwrap.apply(proxy) : method.invoke(pooled, arguments);
                } catch (InvocationTargetException e) {
                    throw e.getTargetException();
                }
            });
        });
    }
}
