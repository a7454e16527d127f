package io.github.kafkatxn.spring;

import io.github.kafkatxn.internal.engine.IsolationNeededException;
import io.github.kafkatxn.internal.engine.TransformConfigException;
import java.lang.reflect.Method;
import java.util.Optional;
import java.util.function.Predicate;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Keeps a method from running in a {@link SpringTransaction} that has another tenant or isolation level than the method
 * expects. Only the outermost methods count, because they would begin a transaction without a processor. Only the
 * thread of the transaction uses an instance.
 */
final class JoinedMethods {
    private static final ThreadLocal<@Nullable JoinedMethods> CURRENT = new ThreadLocal<>();

    private final @Nullable JoinedMethods outer = CURRENT.get();
    private final RecordIsolation isolation;
    private final RecordTenant tenant;
    private final Predicate<TransactionStatus> hasConnection;
    private @Nullable TransformConfigException refusal;
    private boolean inMethod;
    private boolean hasRunMethod;

    /** The number of callbacks that were registered inside of methods. */
    private int callbacksOfMethods;

    /** Only listeners and callbacks of the methods follow. Without a processor, they would have their level. */
    private boolean completesMethods;

    /** @param hasConnection whether the transaction of a method has the connection of the record */
    JoinedMethods(RecordIsolation isolation, RecordTenant tenant, Predicate<TransactionStatus> hasConnection) {
        this.isolation = isolation;
        this.tenant = tenant;
        this.hasConnection = hasConnection;
    }

    void bind() {
        CURRENT.set(this);
    }

    void unbind() {
        CURRENT.set(outer);
    }

    /** {@return null if this thread has no transaction of the library, or a method that has joined it runs} */
    static @Nullable JoinedMethods ofOutermostMethod() {
        JoinedMethods current = CURRENT.get();
        return current != null && !current.inMethod ? current : null;
    }

    /** {@return whether a method with this status runs in the transaction of the record} */
    boolean includes(TransactionStatus method) {
        return hasConnection.test(method);
    }

    /** Runs a method, unless the record must be repeated for it, or the processor must stop. */
    @Nullable
    Object run(MethodInvocation call, TransactionDefinition declared) throws Throwable {
        requireAllHaveRun();
        Method method = call.getMethod();
        String name = method.getDeclaringClass().getName() + "." + method.getName();
        refuse(tenant.refusalOf(name, declared.isReadOnly()));
        admit(name, declared.getIsolationLevel());
        requireAllHaveRun();
        int earlierCallbacks = callbacks();
        inMethod = true;
        hasRunMethod = true;
        try {
            return call.proceed();
        } finally {
            inMethod = false;
            callbacksOfMethods += callbacks() - earlierCallbacks;
        }
    }

    /** The transform has returned. The flush of JPA and the callbacks follow. */
    void endTransform() {
        completesMethods = hasRunMethod && callbacks() == callbacksOfMethods;
    }

    /** {@return the number of callbacks of the application, such as a {@code @TransactionalEventListener}} */
    static int callbacks() {
        if (!TransactionSynchronizationManager.isSynchronizationActive()) {
            return 0;
        }
        return (int) TransactionSynchronizationManager.getSynchronizations().stream()
                .filter(Predicate.not(DatabaseTransactionMark.class::isInstance))
                .count();
    }

    /** The application is about to run SQL on the connection of the record. */
    void beforeStatement() {
        if (!inMethod) {
            admit("SQL outside of a @Transactional method", TransactionDefinition.ISOLATION_DEFAULT);
        }
    }

    private void admit(String code, int level) {
        boolean inheritsLevel = completesMethods && level == TransactionDefinition.ISOLATION_DEFAULT;
        refuse(inheritsLevel ? Optional.empty() : isolation.admit(code, level));
    }

    private void refuse(Optional<String> reason) {
        if (refusal == null && reason.isPresent()) {
            refusal = new TransformConfigException(reason.get());
        }
        requireNoRefusal();
    }

    /** Throws the exception that stops the processor again, because the application may have caught it. */
    void requireNoRefusal() {
        if (refusal != null) {
            throw refusal;
        }
    }

    /** The same, also for the exception of a method that needs a repeat. */
    void requireAllHaveRun() {
        requireNoRefusal();
        if (isolation.needed().isPresent()) {
            throw new IsolationNeededException();
        }
    }
}
