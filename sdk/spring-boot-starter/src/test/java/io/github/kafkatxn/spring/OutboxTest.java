package io.github.kafkatxn.spring;

import static io.github.kafkatxn.spring.TestApplications.eventually;
import static io.github.kafkatxn.spring.TestApplications.health;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.internal.config.ContextClassLoader;
import io.github.kafkatxn.jdbc.Database;
import io.github.kafkatxn.jdbc.Outbox;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.producer.TransactionPool;
import io.github.kafkatxn.result.BatchResult;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import javax.sql.DataSource;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RoundRobinPartitioner;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceInitializationAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.kafka.support.serializer.JacksonJsonSerde;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** The settings and the health of the outbox, and the transactions in which the template may send. */
class OutboxTest {
    @AutoClose
    private static final ReferenceCluster KAFKA = ReferenceCluster.start(ClusterSettings.builder()
            .nodeProperty("auto.create.topics.enable", "false")
            .build());

    @AutoClose
    private final ShopFixture shop = new ShopFixture(Map.of("bootstrap.servers", KAFKA.bootstrapServers()));

    private final ApplicationContextRunner withoutName = shop.application(shop.pay)
            .withConfiguration(AutoConfigurations.of(
                    DatabaseAutoConfiguration.class,
                    DataSourceAutoConfiguration.class,
                    DataSourceTransactionManagerAutoConfiguration.class))
            .withPropertyValues(
                    "spring.datasource.hikari.auto-commit=false",
                    "kafka-txn.jdbc.create-tables=true",
                    "kafka-txn.processors.payments.auto-startup=false");
    private final ApplicationContextRunner application =
            withoutName.withPropertyValues("kafka-txn.outbox.name=" + shop.name);

    @Test
    void theTemplateRejectsARecordIfTheRelayReadsAnotherDatabase() {
        application
                .withBean("reporting", Database.class, () -> Database.of(DataSourcesTest.newDatabase()))
                .run(context -> {
                    Database.of(context.getBean(DataSource.class)).createTables();

                    assertThatThrownBy(() -> send(context, shop.orders, "order"))
                            .hasMessageContaining("Declare a @Primary Database bean");
                });
    }

    @Test
    void theOutboxWaitsForTheSqlScriptsIfTheApplicationHasItsOwnDatabaseBean() {
        application
                .withConfiguration(AutoConfigurations.of(DataSourceInitializationAutoConfiguration.class))
                .withUserConfiguration(SendsAtStart.class)
                .withPropertyValues(
                        "spring.datasource.hikari.auto-commit=true",
                        "spring.sql.init.schema-locations=classpath:io/github/kafkatxn/jdbc/h2.sql")
                .withBean("orders", Topic.class, () -> shop.orders)
                .run(context -> assertThat(context).hasNotFailed());
    }

    static class SendsAtStart {
        @Bean
        Database database(DataSource dataSource) {
            return Database.of(dataSource);
        }

        @Bean
        InitializingBean firstOrder(
                OutboxTemplate outbox, PlatformTransactionManager manager, Topic<String, String> orders) {
            return () -> new TransactionTemplate(manager)
                    .executeWithoutResult(status -> outbox.send(orders, "key", "order"));
        }
    }

    /** In a Spring Boot jar, the threads of the common pool have such a class loader. */
    @ParameterizedTest
    @ValueSource(strings = {"outbox", "pool", "health", "preflight"})
    void theFirstCallMayComeFromAThreadThatFindsNoClassOfTheApplication(String call) {
        Topic<String, String> topic = Topic.of(shop.orders.name(), Serdes::String, () -> {
            assertThat(Thread.currentThread().getContextClassLoader())
                    .isNotSameAs(ClassLoader.getPlatformClassLoader());
            return Serdes.String();
        });
        application.run(context -> ContextClassLoader.with(ClassLoader.getPlatformClassLoader(), () -> {
            switch (call) {
                case "outbox" -> send(context, topic, "order");
                case "pool" -> {
                    @SuppressWarnings("unchecked")
                    TransactionPool<String, String> pool = context.getBean(TransactionPool.class);
                    assertThat(pool.run(
                                    Duration.ofSeconds(30),
                                    batch -> batch.send(new ProducerRecord<>(topic.name(), "order"))))
                            .isInstanceOf(BatchResult.Committed.class);
                }
                case "health" ->
                    assertThat(context.getBean(BrokerHealth.class).health().toString())
                            .doesNotContain("ClassNotFoundException");
                default ->
                    assertThat(context.getBean(Processors.class).get("payments").preflight())
                            .asString()
                            .doesNotContain("Cannot check");
            }
            return call;
        }));
    }

    @Test
    void aBeanMaySendWhileItStops() {
        application
                .withBean("topic", String.class, shop.orders::name)
                .withBean(Farewell.class)
                .run(context -> {
                    send(context, shop.orders, "order");
                    shop.awaitValues(shop.orders, "order");
                });

        assertThat(shop.values(shop.orders)).containsExactly("order", "last");
    }

    @Test
    void aBeanMaySendWhileItStartsIfTheApplicationDeclaresTheDatabase() {
        application
                .withBean("topic", String.class, shop.orders::name)
                .withUserConfiguration(Greeting.class, OwnDatabase.class)
                .run(context -> shop.awaitValues(shop.orders, "first"));
    }

    record Greeting(OutboxTemplate outbox, PlatformTransactionManager manager, String topic)
            implements InitializingBean {
        @Override
        public void afterPropertiesSet() {
            new TransactionTemplate(manager)
                    .executeWithoutResult(
                            status -> outbox.send(Topic.of(topic, Serdes::String, Serdes::String), "k", "first"));
        }
    }

    static class OwnDatabase {
        @Bean
        Database database(DataSource dataSource) throws SQLException {
            Database database = Database.of(dataSource);
            database.createTables();
            return database;
        }
    }

    record Farewell(OutboxTemplate outbox, PlatformTransactionManager manager, String topic) implements DisposableBean {
        @Override
        public void destroy() {
            new TransactionTemplate(manager)
                    .executeWithoutResult(
                            status -> outbox.send(Topic.of(topic, Serdes::String, Serdes::String), "k", "last"));
        }
    }

    @Test
    void theApplicationMayHaveASecondOutbox() {
        Database billing = Database.of(DataSourcesTest.newDatabase());
        application
                .withBean(
                        "billingOutbox",
                        Outbox.class,
                        () -> Outbox.builder(billing, KAFKA.bootstrapServers(), shop.name + "-billing")
                                .start())
                .run(context -> {
                    send(context, shop.orders, "order");
                    shop.awaitValues(shop.orders, "order");
                });
    }

    @Test
    void theJsonSettingsOfListenersDoNotApply() {
        Topic<String, String> json = Topic.of(
                shop.orders.name(),
                Serdes::String,
                () -> new JacksonJsonSerde<>(String.class).noTypeInfo().ignoreTypeHeaders());

        application
                .withPropertyValues("spring.kafka.properties.spring.json.trusted.packages=*")
                .run(context -> {
                    send(context, json, "order");
                    shop.awaitValues(shop.orders, "\"order\"");
                });
    }

    @Test
    void afterTheCommitASendNeedsANewTransaction() {
        application.run(context -> {
            OutboxTemplate outbox = context.getBean(OutboxTemplate.class);
            TransactionSynchronization synchronization = new TransactionSynchronization() {
                @Override
                public void beforeCommit(boolean readOnly) {
                    outbox.send(shop.orders, "a", "before");
                }

                @Override
                public void afterCommit() {
                    send(context, shop.orders, "new");
                    outbox.send(shop.orders, "a", "lost");
                }

                @Override
                public int getOrder() {
                    return HIGHEST_PRECEDENCE;
                }
            };

            assertThatThrownBy(() -> inNewTransaction(
                            context, () -> TransactionSynchronizationManager.registerSynchronization(synchronization)))
                    .hasMessageContaining("needs an open transaction");
            shop.awaitValues(shop.orders, "before", "new");
        });
    }

    /** The query binds a connection of the primary data source to the thread, but no manager commits it. */
    @Test
    void aQueryInTheTransactionOfAnotherDataSourceDoesNotAllowASend() {
        application.run(context -> {
            DataSource primary = context.getBean(DataSource.class);
            var other = new TransactionTemplate(new JdbcTransactionManager(new DelegatingDataSource(primary)));

            other.executeWithoutResult(status -> {
                new JdbcTemplate(primary).execute("SELECT 1");
                assertThatThrownBy(() -> context.getBean(OutboxTemplate.class).send(shop.orders, "a", "lost"))
                        .hasMessageContaining("needs an open transaction");
            });
        });
    }

    @Test
    void aBlockedOutboxIsDownAndHasAnAlert() {
        Topic<String, String> late = shop.topic("late");
        application
                .withPropertyValues("kafka-txn.outbox.producer-properties.max.block.ms=500")
                .run(context -> {
                    var meters = new SimpleMeterRegistry();
                    context.getBean(MeterBinder.class).bindTo(meters);
                    Gauge failing = meters.get("kafka.txn.outbox.failing").gauge();

                    send(context, late, "1");

                    eventually().untilAsserted(() -> {
                        Health health = health(context, "kafkaTxnOutbox");
                        assertThat(health.getStatus()).isEqualTo(Status.DOWN);
                        assertThat(health.getDetails().get("error")).asString().contains(late.name());
                        assertThat(failing.value()).isOne();
                    });
                    assertThat(Path.of("../../examples/spring-boot/deploy/alerts.yaml"))
                            .content()
                            .contains(failing.getId().getName().replace('.', '_'));
                    shop.create(late);
                    eventually().until(() -> health(context, "kafkaTxnOutbox").getStatus(), Status.UP::equals);
                    eventually().until(() -> failing.value() == 0);
                });
    }

    @Test
    void withIndependentTopicsTheBacklogContainsOnlyTheRowsOfTheMissingTopic() {
        application
                .withPropertyValues("kafka-txn.outbox.independent-topics=true")
                .run(context -> {
                    var meters = new SimpleMeterRegistry();
                    context.getBean(MeterBinder.class).bindTo(meters);
                    Gauge rows = meters.get("kafka.txn.outbox.backlog.rows").gauge();
                    Gauge age = meters.get("kafka.txn.outbox.backlog.age").gauge();

                    send(context, shop.topic("missing"), "1");
                    send(context, shop.orders, "2");

                    eventually().until(() -> rows.value() == 1 && age.value() > 0);
                    assertThat(Path.of("../../examples/spring-boot/deploy/alerts.yaml"))
                            .content()
                            .contains(age.getId().getName().replace('.', '_') + "_seconds");
                });
    }

    @Test
    void theTimeoutsOfTemplatesDoNotFailTheStart() {
        application
                .withPropertyValues(
                        "spring.kafka.producer.properties.delivery.timeout.ms=120000",
                        "spring.kafka.producer.properties.max.block.ms=60000",
                        "spring.kafka.properties.request.timeout.ms=30000",
                        "kafka-txn.processors.payments.auto-startup=true")
                .run(context -> {
                    assertThat(context.getBean(TransactionPool.class)).isNotNull();
                    send(context, shop.orders, "1");
                    shop.awaitValues(shop.payments, "paid 1");
                });
    }

    @Test
    void thePartitionerOfTemplatesCanBeSwitchedOff() {
        String off = "kafka-txn.outbox.producer-properties.partitioner.class";
        var partitioned = application.withPropertyValues(
                "spring.kafka.producer.properties.partitioner.class=" + RoundRobinPartitioner.class.getName());

        partitioned
                .withPropertyValues(
                        off + "=",
                        "kafka-txn.pool.producer-properties.partitioner.class=",
                        "kafka-txn.pool.producer-properties.max.block.ms=60000")
                .run(context -> {
                    assertThat(context.getBean(TransactionPool.class)).isNotNull();
                    send(context, shop.orders, "1");
                    shop.awaitValues(shop.orders, "1");
                });
        partitioned.run(context -> assertThat(context).getFailure().hasMessageContaining("Set " + off));
    }

    @Test
    void withoutAnOutboxThereIsNoTemplateAndTheAnalysisNamesTheProperty() {
        withoutName.run(context -> {
            assertThat(context.getBeanProvider(OutboxTemplate.class).getIfAvailable())
                    .isNull();
            Throwable failure = catchThrowable(() -> context.getBean(OutboxTemplate.class));
            assertThat(new OutboxFailureAnalyzer().analyze(failure))
                    .extracting(FailureAnalysis::getAction)
                    .asString()
                    .contains("Set kafka-txn.outbox.name");
        });
    }

    @Test
    void aSendWithoutTheTableSaysHowToCreateIt() {
        application
                .withPropertyValues("kafka-txn.jdbc.create-tables=false")
                .run(context -> assertThatThrownBy(() -> send(context, shop.orders, "1"))
                        .hasMessageContainingAll("kafka_txn_outbox", "createTables()", "kafka-txn.jdbc.create-tables"));
    }

    private static void send(ApplicationContext context, Topic<String, String> topic, String value) {
        inNewTransaction(context, () -> context.getBean(OutboxTemplate.class).send(topic, "a", value));
    }

    private static void inNewTransaction(ApplicationContext context, Runnable work) {
        var transaction = new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
        transaction.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
        transaction.executeWithoutResult(status -> work.run());
    }
}
