package io.github.kafkatxn.spring;

import java.lang.reflect.Method;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Remembers the levels that a transaction manager does not set, so that no record is repeated in vain. Thread-safe. */
final class IsolationLevels {
    private static final Logger LOG = LoggerFactory.getLogger(IsolationLevels.class);

    private final Set<Integer> unsupported = ConcurrentHashMap.newKeySet();
    private final Set<Method> reported = ConcurrentHashMap.newKeySet();

    boolean isSupported(int level) {
        return !unsupported.contains(level);
    }

    void unsupported(int level) {
        unsupported.add(level);
    }

    void warnOnce(Method method, String reason) {
        if (reported.add(method)) {
            LOG.warn(
                    "In a JdbcTransform, {}.{} runs with a weaker isolation level than it declares, because {}."
                            + " Lock its rows with SELECT ... FOR UPDATE, or set the level on the connection pool",
                    method.getDeclaringClass().getName(),
                    method.getName(),
                    reason);
        }
    }
}
