package io.github.kafkatxn.jdbc;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.Statement;
import javax.sql.DataSource;

/** Runs code of a test before and after each statement, commit and rollback of a real data source. */
final class ObservedDataSource {
    private ObservedDataSource() {}

    interface Observer {
        /** The step is a text such as "before executeUpdate" or "after commit". */
        void reached(String step) throws Exception;
    }

    static DataSource of(DataSource real, Observer observer) {
        return observe(DataSource.class, real, observer);
    }

    static Connection of(Connection real, Observer observer) {
        return observe(Connection.class, real, observer);
    }

    /** {@return whether a method with this name has caused the current step} */
    static boolean isCalledBy(String method) {
        return StackWalker.getInstance()
                .walk(frames -> frames.anyMatch(frame -> frame.getMethodName().equals(method)));
    }

    private static <T> T observe(Class<T> type, Object real, Observer observer) {
        return type.cast(Proxy.newProxyInstance(
                Observer.class.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    // The table check at the start must not trigger a fault that a test has prepared for a record.
                    boolean isStep = method.getName().matches("execute.*|commit|rollback")
                            && !Thread.currentThread().getName().startsWith("kafka-txn-table-check");
                    if (isStep) {
                        observer.reached("before " + method.getName());
                    }
                    Object result;
                    try {
                        result = method.invoke(real, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getTargetException();
                    }
                    if (isStep) {
                        observer.reached("after " + method.getName());
                    }
                    return result instanceof Connection || result instanceof Statement
                            ? observe(method.getReturnType(), result, observer)
                            : result;
                }));
    }
}
