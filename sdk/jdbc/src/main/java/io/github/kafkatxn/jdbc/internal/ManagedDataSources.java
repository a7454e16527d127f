package io.github.kafkatxn.jdbc.internal;

import io.github.kafkatxn.internal.engine.TransformConfigException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.apache.kafka.common.config.ConfigException;

/**
 * The data sources whose transactions a framework manages. An application may pass such a data source to this library
 * directly. In a plain JDBC transaction, the application's repositories would commit separately and apply records
 * twice. Thread-safe.
 */
public final class ManagedDataSources {
    private static final List<Framework> FRAMEWORKS = new CopyOnWriteArrayList<>();

    /** The transaction managers of one application. */
    public interface Framework {
        /** {@return the factory for the transactions of this data source, if the framework manages it} */
        Optional<JdbcTransaction.Factory> find(DataSource dataSource);
    }

    private ManagedDataSources() {}

    /** Makes the library begin its transactions with this framework, until the result is closed. */
    public static AutoCloseable register(Framework framework) {
        FRAMEWORKS.add(framework);
        return () -> FRAMEWORKS.remove(framework);
    }

    /** {@return the factory of the framework that manages this data source} */
    public static Optional<JdbcTransaction.Factory> find(DataSource dataSource) {
        return FRAMEWORKS.stream()
                .flatMap(framework -> framework.find(dataSource).stream())
                .findFirst();
    }

    /**
     * Throws a {@link ConfigException} if a framework is registered, but does not manage this data source. The library
     * cannot tell whether such a data source wraps the one that the repositories use.
     */
    public static void rejectUnmanaged(DataSource dataSource) {
        if (!FRAMEWORKS.isEmpty() && find(dataSource).isEmpty()) {
            throw new TransformConfigException(
                    "No transaction manager of Spring manages the DataSource of the JdbcTransform ("
                            + dataSource.getClass().getName()
                            + "), so repositories could apply a record twice. Pass the bean"
                            + " Database to JdbcTransform.of instead of a wrapper. For a second database, declare a"
                            + " JdbcTransactionManager or JpaTransactionManager bean for its DataSource. If you declare any"
                            + " transaction manager, even one for JMS, Spring Boot creates none for the primary DataSource. If that"
                            + " DataSource then has no manager, declare one as a @Primary bean named transactionManager: a"
                            + " JpaTransactionManager if you use JPA, otherwise a JdbcTransactionManager."
                            + " If you have a HibernateTransactionManager,"
                            + " replace it with a JpaTransactionManager. If this is a test without Spring,"
                            + " annotate the earlier Spring tests with @DirtiesContext");
        }
    }
}
