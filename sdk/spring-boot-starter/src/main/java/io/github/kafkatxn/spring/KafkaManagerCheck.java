package io.github.kafkatxn.spring;

import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.kafka.transaction.KafkaTransactionManager;
import org.springframework.transaction.TransactionManager;

/**
 * Fails the start if a transaction manager for Kafka keeps {@code @Transactional} methods from opening the database
 * transaction that {@link OutboxTemplate} needs. An application that has a manager for its database starts, even if
 * that bean is not primary: its methods can name the manager, and Spring refuses the others before they run.
 */
final class KafkaManagerCheck implements SmartInitializingSingleton {
    private static final Logger LOG = LoggerFactory.getLogger(KafkaManagerCheck.class);

    private final ConfigurableListableBeanFactory beans;

    KafkaManagerCheck(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
    }

    @Override
    public void afterSingletonsInstantiated() {
        Map<String, TransactionManager> managers =
                BeanFactoryUtils.beansOfTypeIncludingAncestors(beans, TransactionManager.class);
        var others = managers.keySet().stream()
                .filter(name -> !(managers.get(name) instanceof KafkaTransactionManager))
                .toList();
        if (others.size() == managers.size()) {
            return;
        }
        if (others.isEmpty()) {
            throw new IllegalStateException(
                    "The application has a transaction manager only for Kafka, for example because"
                            + " spring.kafka.producer.transaction-id-prefix is set. So a @Transactional method opens no database"
                            + " transaction: its rows would commit without their records, because OutboxTemplate.send throws"
                            + " only afterwards. Declare a @Primary JdbcTransactionManager bean named transactionManager. With"
                            + " JPA, it must be a JpaTransactionManager");
        } else if (others.stream().allMatch(this::isFromSpringBoot)) {
            LOG.warn("Spring Boot has created transaction managers for the database and for Kafka, because"
                    + " spring.kafka.producer.transaction-id-prefix is set. Neither is primary, so Spring refuses each"
                    + " call of a @Transactional method that names no manager. Declare a @Primary JpaTransactionManager"
                    + " bean named transactionManager. Without JPA, declare a JdbcTransactionManager");
        }
    }

    private boolean isFromSpringBoot(String bean) {
        return beans.containsBeanDefinition(bean)
                && String.valueOf(beans.getBeanDefinition(bean).getFactoryBeanName())
                        .startsWith("org.springframework.boot.");
    }
}
