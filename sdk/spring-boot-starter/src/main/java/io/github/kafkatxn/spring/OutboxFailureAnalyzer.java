package io.github.kafkatxn.spring;

import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.NoSuchBeanDefinitionException;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.core.annotation.Order;

/** Says what an {@link OutboxTemplate} needs. Runs before Spring's analyzer, which advises to define the bean. */
@Order(0)
final class OutboxFailureAnalyzer extends AbstractFailureAnalyzer<NoSuchBeanDefinitionException> {
    @Override
    protected @Nullable FailureAnalysis analyze(Throwable failure, NoSuchBeanDefinitionException cause) {
        if (cause.getBeanType() != OutboxTemplate.class || cause.getNumberOfBeansFound() > 0) {
            return null;
        }
        return new FailureAnalysis(
                "A bean needs an OutboxTemplate, but the starter has not created one.",
                "Set kafka-txn.outbox.name to a name that all instances of this application share, such as shop-outbox."
                        + " Check that you have the dependencies kafka-txn-jdbc and spring-boot-starter-jdbc"
                        + " (or spring-boot-starter-data-jpa)."
                        + " In a test slice such as @DataJpaTest, replace the OutboxTemplate with @MockitoBean.",
                cause);
    }
}
