package io.github.kafkatxn.spring;

import java.lang.reflect.Method;
import java.sql.SQLException;
import java.util.Collections;
import java.util.HashSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.orm.jpa.EntityManagerFactoryInfo;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.util.ReflectionUtils;

/**
 * The tenant for which the transaction of a record has begun. Without a processor, a {@code @Transactional} method
 * would begin its own transaction, for the tenant that its caller has chosen. In a transform it joins, and would change
 * the rows of the default tenant. Only the thread of the transaction uses an instance.
 */
final class RecordTenant {
    private static final Logger LOG = LoggerFactory.getLogger(RecordTenant.class);
    private static final Method TARGET = Objects.requireNonNull(
            ReflectionUtils.findMethod(AbstractRoutingDataSource.class, "determineTargetDataSource"));

    /** A load balancer shows its targets within this many calls. */
    private static final int SAMPLES = 32;

    static {
        ReflectionUtils.makeAccessible(TARGET);
    }

    // Both ask the application what it has chosen for this thread. They return null if it has no choice.
    private final Supplier<@Nullable Object> currentTarget;
    private final Supplier<@Nullable Object> currentTenant;

    private final @Nullable Object target;
    private final @Nullable Object tenant;

    RecordTenant(DataSource dataSource, PlatformTransactionManager manager) {
        this.currentTarget = targetOf(dataSource);
        this.currentTenant = hibernateTenantOf(manager);
        this.target = currentTarget.get();
        this.tenant = currentTenant.get();
    }

    /** {@return why this method must not join the transaction} A read-only method may ask for a replica. */
    Optional<String> refusalOf(String method, boolean readOnly) {
        if (!readOnly && hasChosenAnotherTarget()) {
            return Optional.of("The transform has chosen another target of the routing DataSource, but " + method
                    + " would change the default target, on which the transaction of the record has begun. Give each"
                    + " target its own transaction manager and JdbcTransform. If the method only reads from a replica,"
                    + " declare readOnly = true");
        }
        if (!Objects.equals(currentTenant.get(), tenant)) {
            return Optional.of("The transform has chosen another tenant of Hibernate, but " + method
                    + " would use the default tenant, for which the session of the record has begun. Do not choose a"
                    + " tenant in the transform, and change the rows of other tenants with SQL");
        }
        return Optional.empty();
    }

    /**
     * A choice of the transform gives its thread targets that a new thread does not get. A switchover, a pool with new
     * credentials and a load balancer change the target of all threads. The record then finishes on the target of its
     * transaction.
     */
    private boolean hasChosenAnotherTarget() {
        if (Objects.equals(currentTarget.get(), target)) {
            return false;
        }
        Set<@Nullable Object> own = sampleTargets();
        Executor withoutInheritedValues =
                Thread.ofPlatform().name("kafka-txn-routing").inheritInheritableThreadLocals(false)::start;
        Set<@Nullable Object> ofNewThread = CompletableFuture.supplyAsync(this::sampleTargets, withoutInheritedValues)
                .exceptionally(_ -> new HashSet<>())
                .join();
        // The target of all threads may have changed once more meanwhile.
        own.addAll(sampleTargets());
        return Collections.disjoint(own, ofNewThread);
    }

    private Set<@Nullable Object> sampleTargets() {
        Set<@Nullable Object> targets = new HashSet<>();
        for (int i = 0; i < SAMPLES; i++) {
            targets.add(currentTarget.get());
        }
        return targets;
    }

    private static Supplier<@Nullable Object> targetOf(DataSource dataSource) {
        try {
            if (dataSource.isWrapperFor(AbstractRoutingDataSource.class)) {
                AbstractRoutingDataSource routing = dataSource.unwrap(AbstractRoutingDataSource.class);
                return () -> ReflectionUtils.invokeMethod(TARGET, routing);
            }
        } catch (SQLException | RuntimeException e) {
            LOG.debug("Cannot find out whether {} is a routing DataSource", dataSource.getClass(), e);
        }
        return () -> null;
    }

    /** JPA has no API for tenants, so this method asks Hibernate's session factory. Other providers are not checked. */
    private static Supplier<@Nullable Object> hibernateTenantOf(PlatformTransactionManager manager) {
        if (TransactionManagers.HAS_JPA && manager instanceof JpaTransactionManager jpa) {
            Object bean = jpa.getEntityManagerFactory();
            Object factory =
                    bean instanceof EntityManagerFactoryInfo info ? info.getNativeEntityManagerFactory() : bean;
            Object resolver = call(factory, "getCurrentTenantIdentifierResolver");
            return () -> call(resolver, "resolveCurrentTenantIdentifier");
        }
        return () -> null;
    }

    private static @Nullable Object call(@Nullable Object receiver, String name) {
        Method method = receiver == null ? null : ReflectionUtils.findMethod(receiver.getClass(), name);
        if (method == null) {
            return null;
        }
        ReflectionUtils.makeAccessible(method);
        return ReflectionUtils.invokeMethod(method, receiver);
    }
}
