package io.github.kafkatxn.spring;

import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.Pointcut;
import org.springframework.aop.PointcutAdvisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.beans.factory.config.SmartInstantiationAwareBeanPostProcessor;
import org.springframework.core.Ordered;
import org.springframework.transaction.NoTransactionException;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.interceptor.TransactionAttributeSource;
import org.springframework.transaction.interceptor.TransactionInterceptor;

/**
 * Passes each {@code @Transactional} method that joins the transaction of a record to its {@link JoinedMethods}. Runs
 * directly inside of Spring's interceptor, which has then joined, suspended or begun a transaction. Thread-safe.
 */
final class IsolationInterceptor implements MethodInterceptor {
    private final TransactionInterceptor spring;

    private IsolationInterceptor(TransactionInterceptor spring) {
        this.spring = spring;
    }

    @Override
    public @Nullable Object invoke(MethodInvocation call) throws Throwable {
        JoinedMethods joined = JoinedMethods.ofOutermostMethod();
        TransactionAttributeSource source = spring.getTransactionAttributeSource();
        if (joined == null || source == null) {
            return call.proceed();
        }
        Object target = call.getThis();
        TransactionDefinition method = source.getTransactionAttribute(
                call.getMethod(), target == null ? null : AopUtils.getTargetClass(target));
        return method != null && hasJoined(method, joined) ? joined.run(call, method) : call.proceed();
    }

    /** Elsewhere, a method with SUPPORTS leaves the choice of the level to the methods that it calls. */
    private static boolean hasJoined(TransactionDefinition method, JoinedMethods joined) {
        try {
            var status = TransactionAspectSupport.currentTransactionStatus();
            return status.hasTransaction()
                    && !status.isNewTransaction()
                    && joined.includes(status)
                    && method.getPropagationBehavior() != TransactionDefinition.PROPAGATION_SUPPORTS;
        } catch (NoTransactionException _) {
            // The method has a reactive transaction manager.
            return false;
        }
    }

    /**
     * Adds the interceptor to each transactional proxy. An advisor bean would miss the proxies that a factory creates
     * itself, such as the repositories of Spring Data.
     */
    static final class Installer implements SmartInstantiationAwareBeanPostProcessor, Ordered {
        /** The proxy of a bean with a circular reference passes only this method. */
        @Override
        public Object getEarlyBeanReference(Object bean, String name) {
            return postProcessAfterInitialization(bean, name);
        }

        @Override
        public Object postProcessAfterInitialization(Object bean, String name) {
            if (AopUtils.isAopProxy(bean) && bean instanceof Advised proxy) {
                install(proxy);
                // An aspect wraps the proxy of a repository in a second one.
                Object target = AopProxyUtils.getSingletonTarget(bean);
                if (target != null) {
                    postProcessAfterInitialization(target, name);
                }
            }
            return bean;
        }

        private static void install(Advised proxy) {
            Advisor[] advisors = proxy.getAdvisors();
            if (proxy.isFrozen()
                    || Stream.of(advisors).anyMatch(each -> each.getAdvice() instanceof IsolationInterceptor)) {
                return;
            }
            for (int i = advisors.length - 1; i >= 0; i--) {
                if (advisors[i].getAdvice() instanceof TransactionInterceptor spring) {
                    Pointcut methods =
                            advisors[i] instanceof PointcutAdvisor advisor ? advisor.getPointcut() : Pointcut.TRUE;
                    proxy.addAdvisor(i + 1, new DefaultPointcutAdvisor(methods, new IsolationInterceptor(spring)));
                }
            }
        }

        /** Directly after the post-processor that creates the proxies. */
        @Override
        public int getOrder() {
            return HIGHEST_PRECEDENCE + 1;
        }
    }
}
