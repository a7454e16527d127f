package io.github.kafkatxn.spring;

import java.lang.reflect.Method;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.annotation.Isolation;

/**
 * Remembers the levels that a transaction manager does not set, so that no record is repeated in vain. Logs each
 * warning about a level once for each method. Thread-safe.
 */
final class IsolationLevels {
    private static final Logger LOG = LoggerFactory.getLogger(IsolationLevels.class);

    private final Set<Integer> unsupported = ConcurrentHashMap.newKeySet();
    private final Set<Method> repeated = ConcurrentHashMap.newKeySet();
    private final Set<Method> weakened = ConcurrentHashMap.newKeySet();

    boolean isSupported(int level) {
        return !unsupported.contains(level);
    }

    void unsupported(int level) {
        unsupported.add(level);
    }

    void warnOfFirstRepeat(Method method, int level) {
        if (repeated.add(method)) {
            LOG.warn(
                    "In a JdbcTransform, {}.{} declares the isolation level {}, so the processor repeats each record that"
                            + " calls it. The whole record gets this level, so reads after a lock can be stale in its other"
                            + " methods. Before the repeat, an exception passes through the caller, and a circuit breaker"
                            + " counts it as a failure. Put the body of the transform, with any circuit breaker, into one"
                            + " @Transactional method with the level that the record needs. That method must belong to"
                            + " another bean than its caller, and declare the isolation, because the levels of inner"
                            + " methods are then ignored. If this method already contains the whole transform, ignore"
                            + " this warning",
                    method.getDeclaringClass().getName(),
                    method.getName(),
                    name(level));
        }
    }

    /** A driver can have levels of its own, which have only a number. */
    private static String name(int level) {
        return Stream.of(Isolation.values())
                .filter(each -> each.value() == level)
                .map(Isolation::name)
                .findFirst()
                .orElse(Integer.toString(level));
    }

    void warnOfWeakerLevel(Method method, String reason) {
        if (weakened.add(method)) {
            LOG.warn(
                    "In a JdbcTransform, {}.{} runs with a weaker isolation level than it declares, because {}."
                            + " Lock its rows with SELECT ... FOR UPDATE, or set the level on the connection pool",
                    method.getDeclaringClass().getName(),
                    method.getName(),
                    reason);
        }
    }
}
