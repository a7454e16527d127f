package io.github.kafkatxn.spring;

import static io.github.kafkatxn.spring.TestApplications.ORDERS;
import static io.github.kafkatxn.spring.TestApplications.eventually;
import static io.github.kafkatxn.spring.TestApplications.health;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.internal.config.ContextClassLoader;
import io.github.kafkatxn.jdbc.Outbox;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.kafka.autoconfigure.KafkaAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** The relay starts and stops with its application context, and {@code send} works without it. */
@Tag("exhaustive")
class OutboxLifecycleTest {
    private static final String NO_AUTO_STARTUP = "kafka-txn.outbox.auto-startup=false";
    private static final ThreadLocal<String> TENANT = new InheritableThreadLocal<>();

    @AutoClose
    private final ReferenceCluster kafka = ReferenceCluster.start();

    private final String name = "outbox-" + UUID.randomUUID();
    private final DataSource database = new DelegatingDataSource(DataSourcesTest.newDatabase()) {
        @Override
        public Connection getConnection() throws SQLException {
            Connection connection = super.getConnection();
            connection.setSchema(Objects.requireNonNullElse(TENANT.get(), "PUBLIC"));
            return connection;
        }
    };
    private final JdbcTemplate jdbc = new JdbcTemplate(database);
    private final ApplicationContextRunner application = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(
                    KafkaTxnAutoConfiguration.class,
                    DatabaseAutoConfiguration.class,
                    KafkaAutoConfiguration.class,
                    DataSourceTransactionManagerAutoConfiguration.class))
            .withBean(DataSource.class, () -> database)
            .withPropertyValues(
                    "spring.kafka.bootstrap-servers=" + kafka.bootstrapServers(),
                    "kafka-txn.outbox.name=" + name,
                    "kafka-txn.outbox.takeover-after=1h");

    @BeforeEach
    void createTopic() {
        kafka.createTopics("orders:1");
    }

    @Test
    void withoutAutoStartupTheRowsWaitForAnotherInstance() {
        application.withPropertyValues(NO_AUTO_STARTUP).run(context -> {
            send(context, "1");
            context.restart();

            assertStopped(context);
            eventually().until(() -> gauge(context, "backlog.rows") == 1);
        });

        // A relay inserts this row before it connects to Kafka.
        assertThat(jdbc.queryForList("SELECT * FROM kafka_txn_relay")).isEmpty();
        application.run(context -> awaitValues("1"));
    }

    @Test
    void aPausedContextLeavesTheTableToItsPeer() {
        application.run(cached -> {
            send(cached, "1");
            awaitValues("1");
            send(cached, "2");

            cached.pause();

            assertStopped(cached);
            awaitValues("1", "2");
            application.run(peer -> {
                send(cached, "3");
                awaitValues("1", "2", "3");
                cached.restart();
            });
            send(cached, "4");
            awaitValues("1", "2", "3", "4");
            assertThat(health(cached, "kafkaTxnOutbox").getStatus()).isEqualTo(Status.UP);
        });
    }

    /** The rows could belong to a later test, which has other brokers. */
    @Test
    void aPausedContextSendsNothingWhenItCloses() {
        application
                .withPropertyValues(NO_AUTO_STARTUP)
                .run(later -> application.run(cached -> {
                    cached.pause();
                    send(later, "1");
                }));

        assertThat(jdbc.queryForList("SELECT id FROM kafka_txn_outbox")).hasSize(1);
    }

    @Test
    void theContextKeepsWhatTheApplicationHasChosen() {
        application.withPropertyValues(NO_AUTO_STARTUP).run(context -> {
            Outbox outbox = context.getBean(Outbox.class);
            ContextClassLoader.with(ClassLoader.getPlatformClassLoader(), () -> {
                outbox.start();
                outbox.start();
                return true;
            });
            assertThat(threads().filter(thread -> thread.getName().startsWith("kafka-txn-outbox ")))
                    .extracting(Thread::getContextClassLoader)
                    .containsExactly(Thread.currentThread().getContextClassLoader());

            context.stop();
            assertStopped(context);
            context.start();
            assertThat(outbox.isRunning()).isTrue();

            outbox.stop();
            context.restart();
            assertStopped(context);

            outbox.close();
            assertThatThrownBy(outbox::start).hasMessageContaining("is closed");
        });
    }

    @Test
    void restartsUnderTrafficKeepEachRecordOnceAndInOrder() {
        List<String> values =
                IntStream.range(0, 100).mapToObj(Integer::toString).toList();
        application.run(context -> {
            Thread restarts = new Thread(() -> IntStream.range(0, 5).forEach(round -> context.restart()));
            restarts.start();
            values.forEach(value -> send(context, value));
            restarts.join();

            eventually()
                    .until(() ->
                            jdbc.queryForList("SELECT id FROM kafka_txn_outbox").isEmpty());
            awaitValues(values.toArray(String[]::new));
        });
    }

    @Test
    void withoutARelayATenantSendsToTheDefaultSchemaEvenIfItsTableAppearsLate() {
        createTenant();
        jdbc.execute("ALTER TABLE kafka_txn_outbox RENAME TO hidden");
        application.withPropertyValues(NO_AUTO_STARTUP).run(context -> {
            eventually().until(() -> threads().anyMatch(search -> search.getState() == Thread.State.WAITING));
            jdbc.execute("ALTER TABLE hidden RENAME TO kafka_txn_outbox");

            TENANT.set("TENANT");
            try {
                send(context, "1");
            } finally {
                TENANT.remove();
            }

            assertThat(jdbc.queryForList("SELECT id FROM public.kafka_txn_outbox"))
                    .hasSize(1);
            context.getBean(Outbox.class).start();
            awaitValues("1");
        });
    }

    @Test
    void anOutboxThatNeverFindsItsTableLeavesNoThread() {
        jdbc.execute("DROP TABLE kafka_txn_outbox");
        application
                .withPropertyValues(NO_AUTO_STARTUP)
                .run(context -> assertThatThrownBy(() -> send(context, "1")).hasMessageContaining("createTables()"));

        eventually().untilAsserted(() -> assertThat(threads()).isEmpty());
    }

    @Test
    void rowsInAnotherSchemaAreAFailureAfterARestartButNotDuringAPause() {
        createTenant();
        jdbc.update(
                "INSERT INTO tenant.kafka_txn_relay (id, transactional_id, heartbeat) VALUES (1, ?, 0)", name + "/1");
        jdbc.update("INSERT INTO tenant.kafka_txn_outbox (topic_name, content) VALUES ('orders', X'00')");
        application.withPropertyValues("kafka-txn.outbox.takeover-after=3s").run(context -> {
            context.restart();
            eventually()
                    .untilAsserted(() -> assertThat(
                                    context.getBean(Outbox.class).failure().toString())
                            .contains("no relay sends them"));

            context.pause();
            assertStopped(context);
        });
    }

    private void createTenant() {
        jdbc.execute(
                "CREATE SCHEMA tenant; SET SCHEMA tenant; RUNSCRIPT FROM 'classpath:io/github/kafkatxn/jdbc/h2.sql'");
    }

    private void assertStopped(ApplicationContext context) {
        assertThat(health(context, "kafkaTxnOutbox").getStatus()).isEqualTo(Status.UNKNOWN);
        assertThat(gauge(context, "failing")).isZero();
        eventually().untilAsserted(() -> assertThat(threads()).isEmpty());
    }

    /** {@return the threads of the outbox and of its Kafka clients} */
    private Stream<Thread> threads() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().contains(name));
    }

    private void awaitValues(String... values) {
        eventually().until(() -> kafka.records("orders").size() >= values.length);
        assertThat(kafka.records("orders")).extracting(TopicRecord::value).containsExactly(values);
    }

    private static double gauge(ApplicationContext context, String suffix) {
        var meters = new SimpleMeterRegistry();
        context.getBean(MeterBinder.class).bindTo(meters);
        return meters.get("kafka.txn.outbox." + suffix).gauge().value();
    }

    private static void send(ApplicationContext context, String value) {
        new TransactionTemplate(context.getBean(PlatformTransactionManager.class))
                .executeWithoutResult(
                        status -> context.getBean(OutboxTemplate.class).send(ORDERS, "key", value));
    }
}
