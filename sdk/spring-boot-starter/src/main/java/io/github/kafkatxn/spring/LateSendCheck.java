package io.github.kafkatxn.spring;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.asm.Type;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.EventListenerFactory;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.event.TransactionPhase;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.interceptor.TransactionAttributeSource;
import org.springframework.util.ClassUtils;

/**
 * Fails the start if a listener calls {@link OutboxTemplate#send} after the commit. Spring would only log the exception
 * of that call, so each request would succeed without its record.
 *
 * <p>A listener that begins a transaction of its own is right. Another bean, or the receiver of a lambda, may begin one
 * too. So the check follows only calls of private methods, which pass no proxy.
 */
final class LateSendCheck implements EventListenerFactory, Ordered {
    private static final Logger LOG = LoggerFactory.getLogger(LateSendCheck.class);

    private final TransactionAttributeSource transactions = new AnnotationTransactionAttributeSource(false);

    private record Call(String owner, String name, String descriptor) {}

    /** {@return whether to refuse the listener} Spring asks the next factory about each other one. */
    @Override
    public boolean supportsMethod(Method method) {
        var listener = AnnotatedElementUtils.findMergedAnnotation(method, TransactionalEventListener.class);
        if (listener == null || listener.phase() == TransactionPhase.BEFORE_COMMIT || isTransactional(method)) {
            return false;
        }
        Set<Call> calls = callsOf(method);
        String template = Type.getInternalName(OutboxTemplate.class);
        return calls.stream().anyMatch(call -> call.owner.equals(template) && call.name.equals("send"))
                && calls.stream().noneMatch(call -> call.name.equals("getTransaction"));
    }

    @Override
    public ApplicationListener<?> createApplicationListener(String bean, Class<?> type, Method method) {
        throw new IllegalStateException(type.getName() + "." + method.getName() + " calls OutboxTemplate.send after the"
                + " transaction has ended, so each of its records would be lost. Replace its @TransactionalEventListener"
                + " with @EventListener, which runs inside the transaction. If the listener reports a rollback, give it"
                + " @Transactional(propagation = REQUIRES_NEW) instead");
    }

    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    private boolean isTransactional(Method method) {
        TransactionDefinition declared = transactions.getTransactionAttribute(method, method.getDeclaringClass());
        return declared != null && declared.getPropagationBehavior() != TransactionDefinition.PROPAGATION_NOT_SUPPORTED;
    }

    /** {@return the calls of the method, and of the private methods that it reaches} */
    private static Set<Call> callsOf(Method method) {
        Class<?> owner = method.getDeclaringClass();
        Call listener = new Call(Type.getInternalName(owner), method.getName(), Type.getMethodDescriptor(method));
        Bodies bodies = new Bodies(listener);
        try (InputStream file = owner.getResourceAsStream(ClassUtils.getClassFileName(owner))) {
            new ClassReader(file).accept(bodies, ClassReader.SKIP_DEBUG);
        } catch (IOException | IllegalArgumentException e) {
            // A native image has no class files.
            LOG.debug("Cannot check whether {} sends after the commit", method, e);
        }
        Set<Call> reached = new HashSet<>();
        bodies.follow(listener, reached);
        return reached;
    }

    /** The calls in a listener, and in each private method of its class. */
    private static final class Bodies extends ClassVisitor {
        private final Call listener;
        private final Map<Call, Set<Call>> calls = new HashMap<>();

        Bodies(Call listener) {
            super(SpringAsmInfo.ASM_VERSION);
            this.listener = listener;
        }

        @Override
        public @Nullable MethodVisitor visitMethod(
                int access, String name, String descriptor, @Nullable String signature, String @Nullable [] thrown) {
            Call method = new Call(listener.owner, name, descriptor);
            if (!method.equals(listener) && !Modifier.isPrivate(access)) {
                return null;
            }
            Set<Call> body = calls.computeIfAbsent(method, _ -> new HashSet<>());
            return new MethodVisitor(SpringAsmInfo.ASM_VERSION) {
                @Override
                public void visitMethodInsn(int opcode, String owner, String called, String type, boolean ofInterface) {
                    body.add(new Call(owner, called, type));
                }
            };
        }

        void follow(Call method, Set<Call> reached) {
            for (Call call : calls.getOrDefault(method, Set.of())) {
                if (reached.add(call)) {
                    follow(call, reached);
                }
            }
        }
    }
}
