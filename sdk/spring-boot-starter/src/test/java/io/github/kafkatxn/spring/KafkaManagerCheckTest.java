package io.github.kafkatxn.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.cluster.ReferenceCluster;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.NoUniqueBeanDefinitionException;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.kafka.autoconfigure.KafkaAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.kafka.transaction.KafkaTransactionManager;
import org.springframework.transaction.TransactionManager;

/** With a prefix for transactional ids, Spring Boot creates a transaction manager for Kafka. */
@ExtendWith(OutputCaptureExtension.class)
class KafkaManagerCheckTest {
    private static final String PROPERTY = "spring.kafka.producer.transaction-id-prefix";
    private static final String PREFIX = PROPERTY + "=tx-";
    private static final String OUTBOX = "kafka-txn.outbox.name=shop";

    @AutoClose
    private static final ReferenceCluster KAFKA = ReferenceCluster.start();

    private final ApplicationContextRunner withJdbc = connected(new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(
                    KafkaTxnAutoConfiguration.class,
                    DatabaseAutoConfiguration.class,
                    KafkaAutoConfiguration.class,
                    DataSourceAutoConfiguration.class,
                    DataSourceTransactionManagerAutoConfiguration.class,
                    TransactionAutoConfiguration.class)));

    @Test
    void theStartFailsIfTransactionalMethodsWouldUseTheManagerForKafka() {
        withJdbc.withPropertyValues(PREFIX, OUTBOX)
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasMessageContainingAll(PROPERTY, "@Primary JdbcTransactionManager"));
    }

    @Test
    @Tag("exhaustive")
    void theStartWarnsIfSpringCannotChooseBetweenJpaAndKafka(CapturedOutput log) {
        connected(DatabaseTest.withJpa())
                .withPropertyValues(PREFIX, OUTBOX)
                .run(context -> assertThatThrownBy(() -> context.getBean(TransactionManager.class))
                        .isInstanceOf(NoUniqueBeanDefinitionException.class));

        assertThat(log).containsOnlyOnce(PROPERTY).contains("@Primary JpaTransactionManager");
    }

    /** If the manager is not primary, each method names it. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void withAnOwnManagerTheApplicationStarts(boolean primary, CapturedOutput log) {
        DataSource source = DataSourcesTest.newDatabase();
        withJdbc.withPropertyValues(PREFIX, OUTBOX)
                .withBean(DataSource.class, () -> source)
                .withBean(
                        "transactionManager",
                        JdbcTransactionManager.class,
                        () -> new JdbcTransactionManager(source),
                        bean -> bean.setPrimary(primary))
                .run(context -> assertThat(context).hasSingleBean(KafkaTransactionManager.class));

        assertThat(log).doesNotContain(PROPERTY);
    }

    @ParameterizedTest
    @ValueSource(strings = {PREFIX, OUTBOX})
    void withThePrefixOrTheOutboxAloneTheApplicationStarts(String property, CapturedOutput log) {
        withJdbc.withPropertyValues(property)
                .run(context -> assertThat(context).hasSingleBean(TransactionManager.class));

        assertThat(log).doesNotContain(PROPERTY);
    }

    private static ApplicationContextRunner connected(ApplicationContextRunner application) {
        return application.withPropertyValues(
                "spring.application.name=shop",
                "spring.kafka.bootstrap-servers=" + KAFKA.bootstrapServers(),
                "kafka-txn.jdbc.create-tables=true",
                "kafka-txn.outbox.auto-startup=false");
    }
}
