package io.github.kafkatxn.jdbc;

import io.github.kafkatxn.internal.engine.TransformConfigException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.Statement;
import org.apache.kafka.common.config.ConfigException;
import org.jspecify.annotations.Nullable;

/** Gives a transform a connection that cannot end the transaction or switch its schema. Only one thread uses it. */
final class ConnectionGuard {
    final Connection guarded = (Connection) Proxy.newProxyInstance(
            ConnectionGuard.class.getClassLoader(), new Class<?>[] {Connection.class}, this::invoke);

    private final Connection connection;
    private final String topic;
    private final Runnable beforeStatement;
    private @Nullable ConfigException forbiddenCall;

    ConnectionGuard(Connection connection, String topic, Runnable beforeStatement) {
        this.connection = connection;
        this.topic = topic;
        this.beforeStatement = beforeStatement;
    }

    @SuppressWarnings("ReferenceEquality") // It must be the same object.
    private @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] arguments) throws Throwable {
        String name = method.getName();
        // The transaction is writable already, and PostgreSQL rejects the call in an open transaction.
        if (name.equals("close") || (name.equals("setReadOnly") && arguments != null && !(boolean) arguments[0])) {
            return null;
        }
        if (name.equals("equals") && arguments != null) {
            return proxy == arguments[0];
        }
        boolean ends = arguments == null
                ? name.equals("commit") || name.equals("rollback")
                : name.equals("setAutoCommit") && (boolean) arguments[0];
        // H2 commits the open transaction when the isolation level is set.
        if (ends || name.equals("setTransactionIsolation")) {
            throw forbid(
                    name,
                    "Remove the call: the processor begins the transaction with the isolation level of the pool,"
                            + " commits it, and rolls it back after an exception");
        }
        if (name.equals("setReadOnly")) {
            throw forbid(name, "Remove the call: the processor must write its position in this transaction");
        }
        if (name.equals("setSchema") || name.equals("setCatalog")) {
            throw forbid(
                    name,
                    "Other records use the same connection, so name the schema in the SQL instead,"
                            + " as in tenant.accounts");
        }
        if (Statement.class.isAssignableFrom(method.getReturnType())) {
            beforeStatement.run();
        }
        try {
            return method.invoke(connection, arguments);
        } catch (InvocationTargetException e) {
            throw e.getTargetException();
        }
    }

    /** Throws the exception of a forbidden call again, because the transform may have caught it. */
    void requireNoForbiddenCall() {
        if (forbiddenCall != null) {
            throw forbiddenCall;
        }
    }

    private ConfigException forbid(String method, String advice) {
        forbiddenCall = new TransformConfigException(
                "The transform for " + topic + " calls Connection." + method + ". " + advice);
        return forbiddenCall;
    }
}
