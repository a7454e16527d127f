package io.github.kafkatxn.spring;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.UncategorizedSQLException;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.Isolation;

/**
 * Decides whether code may run at the isolation level of a {@link SpringTransaction}. Only the thread of the
 * transaction uses an instance.
 *
 * <p>If a method declares a stricter level, the whole record is repeated with it. Deposits with {@code SERIALIZABLE}
 * need that, and so does a total from a read-only snapshot. But a record that locks and sums after a
 * {@code REPEATABLE_READ} lookup would then read a stale sum. No level suits each record with two, so the processor
 * refuses such a record, and the application must choose.
 */
final class RecordIsolation {
    private static final Logger LOG = LoggerFactory.getLogger(RecordIsolation.class);
    private static final int OF_POOL = TransactionDefinition.ISOLATION_DEFAULT;

    /** The methods that have caused a repeat in this JVM. */
    private static final Set<Use> REPEATED = ConcurrentHashMap.newKeySet();

    private record Use(String code, int level) {
        @Override
        public String toString() {
            // A driver can have levels of its own, which have only a number.
            String name = Stream.of(Isolation.values())
                    .filter(each -> each.value() == level)
                    .map(Isolation::name)
                    .findFirst()
                    .orElse(Integer.toString(level));
            return code + (level == OF_POOL ? " expects the level of the pool" : " declares " + name);
        }
    }

    private final int requested;
    private final Connection connection;

    /** The level of the connection, once a method has needed it. Reading it can cost a request. */
    private @Nullable Integer actual;

    private @Nullable Use first;
    private OptionalInt needed = OptionalInt.empty();
    private boolean committing;

    /** @param requested a level only in the repeat of a record, which has the transaction to itself */
    RecordIsolation(int requested, Connection connection) {
        this.requested = requested;
        this.connection = connection;
    }

    /**
     * {@return why code that expects this level can never run in this record} Afterwards, {@link #needed} says whether
     * it can run only in a repeat.
     */
    Optional<String> admit(String code, int level) {
        Use use = new Use(code, level);
        if (requested != OF_POOL && !committing) {
            if (first == null) {
                first = use;
            } else if (first.level != level) {
                return Optional.of(twoLevels(first, use));
            }
        }
        if (level == OF_POOL || level <= actual()) {
            return Optional.empty();
        }
        if (committing) {
            return Optional.of(tooWeak(use, "it is called during or after the commit"));
        }
        if (level <= requested) {
            return Optional.of(tooWeak(use, "the transaction manager or the driver does not set that level"));
        }
        // The processor cannot see a circuit breaker around the method, so only this line explains why it opens.
        if (REPEATED.add(use)) {
            LOG.info(
                    "In a JdbcTransform, {}, so its call throws an exception, and the processor repeats the record with"
                            + " that level. A circuit breaker around the method counts each repeat as a failure. Move"
                            + " it into the method",
                    use);
        }
        needed = OptionalInt.of(level);
        return Optional.empty();
    }

    private static String twoLevels(Use one, Use other) {
        return "A record of a JdbcTransform has two isolation levels: " + one + ", and " + other
                + ". Both share one transaction, in which reads after a lock can be stale at the stricter level. Put the"
                + " body of the transform, with any circuit breaker, into one @Transactional method with the level that"
                + " the record needs. That method must belong to another bean than its caller, and declare the"
                + " isolation, because the levels of inner methods are then ignored";
    }

    private static String tooWeak(Use use, String reason) {
        return "In a JdbcTransform, " + use + ", but would run with a weaker isolation level, because " + reason
                + ". Remove its isolation and lock its rows with SELECT ... FOR UPDATE, or set the level on the"
                + " connection pool";
    }

    private int actual() {
        try {
            if (actual == null) {
                actual = connection.getTransactionIsolation();
            }
            return actual;
        } catch (SQLException e) {
            throw new UncategorizedSQLException("Could not read the isolation level", null, e);
        }
    }

    /** The record can no longer be repeated. */
    void beginCommit() {
        committing = true;
    }

    OptionalInt needed() {
        return needed;
    }
}
