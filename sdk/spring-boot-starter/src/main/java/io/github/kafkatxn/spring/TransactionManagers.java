package io.github.kafkatxn.spring;

import io.github.kafkatxn.jdbc.JdbcTransaction;
import io.github.kafkatxn.jdbc.internal.ManagedDataSources;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.kafka.transaction.KafkaTransactionManager;
import org.springframework.orm.jpa.EntityManagerFactoryInfo;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationUtils;
import org.springframework.util.ClassUtils;

/** Finds the transaction manager of a data source among the beans of the application. Thread-safe. */
final class TransactionManagers implements ManagedDataSources.Framework, SmartInitializingSingleton {
    static final boolean HAS_JPA = ClassUtils.isPresent(
                    "org.springframework.orm.jpa.JpaTransactionManager", TransactionManagers.class.getClassLoader())
            && ClassUtils.isPresent("jakarta.persistence.EntityManager", TransactionManagers.class.getClassLoader());

    private static final Logger LOG = LoggerFactory.getLogger(TransactionManagers.class);

    private record Managed(DataSource dataSource, PlatformTransactionManager manager) {}

    private final List<Managed> all = new ArrayList<>();

    TransactionManagers(ListableBeanFactory beans) {
        // A search for a subtype would miss a bean that is declared with the interface and does not exist yet.
        Collection<TransactionManager> managers = ofType(beans, TransactionManager.class);
        // JPA comes first, because JdbcTemplate joins a transaction of JPA, but JPA does not join one of JDBC.
        for (TransactionManager manager : managers) {
            if (HAS_JPA && manager instanceof JpaTransactionManager jpa) {
                add(jpa.getDataSource(), jpa);
            }
        }
        for (TransactionManager manager : managers) {
            if (manager instanceof DataSourceTransactionManager jdbc) {
                add(jdbc.getDataSource(), jdbc);
            }
        }
        // Spring Boot creates no JdbcTransactionManager if Kafka has a manager, or if no data source is primary.
        if (managers.stream().allMatch(KafkaTransactionManager.class::isInstance)) {
            ofType(beans, DataSource.class).forEach(each -> add(each, new JdbcTransactionManager(each)));
        }
    }

    private static <T> Collection<T> ofType(ListableBeanFactory beans, Class<T> type) {
        return BeanFactoryUtils.beansOfTypeIncludingAncestors(beans, type).values();
    }

    /** The parameter has an interface type, so that the JVM can verify this class without JPA. */
    private void add(@Nullable DataSource dataSource, PlatformTransactionManager manager) {
        if (dataSource instanceof AbstractRoutingDataSource) {
            LOG.warn(
                    "JdbcTransform and the outbox use only the default target of the routing DataSource {}. If it chooses a tenant, give each tenant's database its own transaction manager, JdbcTransform and Outbox",
                    dataSource.getClass().getName());
        }
        if (dataSource != null) {
            all.add(new Managed(dataSource, manager));
            OpenTransaction.track((AbstractPlatformTransactionManager) manager, dataSource);
        }
    }

    /** Warns about Hibernate's multi-tenancy. Runs late, because JPA may start in the background. */
    @Override
    public void afterSingletonsInstantiated() {
        for (Managed each : all) {
            if (HAS_JPA
                    && each.manager instanceof JpaTransactionManager jpa
                    && hasTenants(Objects.requireNonNull(jpa.getEntityManagerFactory()))) {
                LOG.warn(
                        "In a JdbcTransform, Hibernate uses the default tenant, because the session begins before the transform"
                                + " can choose one. Change the rows of other tenants with SQL");
            }
        }
    }

    private static boolean hasTenants(Object factory) {
        Object target =
                factory instanceof EntityManagerFactoryInfo info ? info.getNativeEntityManagerFactory() : factory;
        try {
            return target.getClass()
                            .getMethod("getCurrentTenantIdentifierResolver")
                            .invoke(target)
                    != null;
        } catch (ReflectiveOperationException e) {
            return false;
        }
    }

    @Override
    public Optional<JdbcTransaction.Factory> find(DataSource dataSource) {
        return all.stream()
                .filter(each -> resourceKey(each.dataSource).equals(resourceKey(dataSource)))
                .findFirst()
                .map(found -> () -> new SpringTransaction(found.manager, dataSource));
    }

    /** {@return the key under which Spring binds the connection of a transaction to its thread} */
    static Object resourceKey(Object dataSource) {
        return dataSource instanceof TransactionAwareDataSourceProxy proxy
                ? resourceKey(Objects.requireNonNull(proxy.getTargetDataSource()))
                : TransactionSynchronizationUtils.unwrapResourceIfNecessary(dataSource);
    }
}
