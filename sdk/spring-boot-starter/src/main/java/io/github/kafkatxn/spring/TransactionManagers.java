package io.github.kafkatxn.spring;

import io.github.kafkatxn.jdbc.internal.JdbcTransaction;
import io.github.kafkatxn.jdbc.internal.ManagedDataSources;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.kafka.transaction.KafkaTransactionManager;
import org.springframework.orm.jpa.AbstractEntityManagerFactoryBean;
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

    private record Managed(DataSource dataSource, PlatformTransactionManager manager) {}

    private final ConfigurableListableBeanFactory beans;
    private final JpaTracker tracker;
    private volatile List<Managed> all;

    TransactionManagers(ConfigurableListableBeanFactory beans, JpaTracker tracker) {
        this.tracker = tracker;
        this.beans = beans;
        this.all = search();
    }

    private List<Managed> search() {
        List<Managed> found = new ArrayList<>();
        // A search for a subtype would miss a bean that is declared with the interface and does not exist yet.
        List<TransactionManager> managers = ofType(TransactionManager.class);
        // JPA comes first, because JdbcTemplate joins a transaction of JPA, but JPA does not join one of JDBC.
        for (TransactionManager manager : managers) {
            if (HAS_JPA && manager instanceof JpaTransactionManager jpa) {
                add(found, jpa.getDataSource(), jpa);
            }
        }
        for (TransactionManager manager : managers) {
            if (manager instanceof DataSourceTransactionManager jdbc) {
                add(found, jdbc.getDataSource(), jdbc);
            }
        }
        // Spring Boot creates no JdbcTransactionManager if Kafka has a manager, or if no data source is primary.
        if (managers.stream().allMatch(KafkaTransactionManager.class::isInstance)) {
            ofType(DataSource.class).forEach(each -> add(found, each, new JdbcTransactionManager(each)));
        }
        return found;
    }

    /** {@return the beans of a type, the primary one first} */
    private <T> List<T> ofType(Class<T> type) {
        List<T> found = new ArrayList<>();
        BeanFactoryUtils.beansOfTypeIncludingAncestors(beans, type).forEach((name, bean) -> {
            boolean primary = beans.containsBeanDefinition(name)
                    && beans.getBeanDefinition(name).isPrimary();
            found.add(primary ? 0 : found.size(), bean);
        });
        return found;
    }

    /** The parameter has an interface type, so that the JVM can verify this class without JPA. */
    private static void add(List<Managed> found, @Nullable DataSource dataSource, PlatformTransactionManager manager) {
        if (dataSource != null) {
            found.add(new Managed(dataSource, manager));
            DatabaseTransactionMark.track((AbstractPlatformTransactionManager) manager, dataSource);
        }
    }

    /**
     * Registers each JpaTransactionManager when Spring creates it, because a bean may use the outbox before
     * {@link #afterSingletonsInstantiated()}. Otherwise the library would use a JdbcTransactionManager, which would
     * commit the open JPA transaction.
     */
    static final class JpaTracker implements BeanPostProcessor {
        private final List<Managed> created = new CopyOnWriteArrayList<>();

        @Override
        public Object postProcessAfterInitialization(Object bean, String name) {
            if (HAS_JPA && bean instanceof JpaTransactionManager jpa) {
                add(created, jpa.getDataSource(), jpa);
            }
            return bean;
        }
    }

    /**
     * Searches again. The first search misses the manager of JPA if an entity listener injects the bean Database or
     * Outbox, because Spring is then still creating that manager.
     */
    @Override
    public void afterSingletonsInstantiated() {
        all = search();
        tracker.created.clear();
    }

    /**
     * {@return whether an entity manager factory, and thus its entity listeners, are not complete yet} Spring creates
     * servlet filters before JPA. With a background bootstrap, JPA creates the listeners on another thread.
     */
    static boolean awaitsJpa(ConfigurableListableBeanFactory beans) {
        return HAS_JPA
                && (DatabaseTransactionMark.isCalledByJpaProvider()
                        || Stream.of(beans.getBeanNamesForType(AbstractEntityManagerFactoryBean.class, true, false))
                                .map(BeanFactoryUtils::transformedBeanName)
                                .anyMatch(name -> !beans.containsSingleton(name)));
    }

    @Override
    public Optional<JdbcTransaction.Factory> find(DataSource dataSource) {
        return Stream.concat(tracker.created.stream(), all.stream())
                .filter(each -> resourceKey(each.dataSource).equals(resourceKey(dataSource)))
                .findFirst()
                .map(found -> level -> new SpringTransaction(found.manager, dataSource, level));
    }

    /** {@return the key under which Spring binds the connection of a transaction to its thread} */
    static Object resourceKey(Object dataSource) {
        return dataSource instanceof TransactionAwareDataSourceProxy proxy
                ? resourceKey(Objects.requireNonNull(proxy.getTargetDataSource()))
                : TransactionSynchronizationUtils.unwrapResourceIfNecessary(dataSource);
    }
}
