package io.github.kafkatxn.spring;

import static io.github.kafkatxn.spring.TestApplications.ORDERS;
import static io.github.kafkatxn.spring.TestApplications.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.jdbc.JdbcTransform;
import java.util.List;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.kafka.autoconfigure.KafkaAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;

/** The bean "deposits" of the application "bank" has booked a record. Then another version starts. */
@WithKafka
@SuppressWarnings("NullAway.Init")
@Tag("exhaustive")
class RenamedBeanTest {
    private final DataSource source =
            new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
    private final JdbcTemplate jdbc = new JdbcTemplate(source);
    private ReferenceCluster kafka;

    @BeforeEach
    void bookARecord(ReferenceCluster cluster) {
        kafka = cluster;
        kafka.createTopics("orders:1");
        kafka.produce("orders", "a", "1");
        jdbc.execute("CREATE TABLE booked (entry VARCHAR(50))");
        assertBooks(application("bank", "deposits"), "deposits 1");
    }

    @Test
    void aChangedGroupIdFailsTheStartUntilTheOldIdIsSet() {
        for (ApplicationContextRunner changed : List.of(
                application("bank", "book"),
                application("ledger", "deposits"),
                application("bank", "deposits").withPropertyValues("kafka-txn.processors.deposits.group-id=fixed"))) {
            changed.run(context -> assertThat(context)
                    .getFailure()
                    .rootCause()
                    .hasMessageContainingAll(
                            "kafka-txn.processors.", "group-id=bank.deposits", "other-groups=bank.deposits"));
        }

        kafka.produce("orders", "a", "2");
        assertBooks(
                application("bank", "book").withPropertyValues("kafka-txn.processors.book.group-id=bank.deposits"),
                "deposits 1",
                "book 2");
    }

    @Test
    void aConfirmedGroupStartsAndNeedsTheConfirmationOnlyOnce() {
        assertBooks(
                application("bank", "audit")
                        .withPropertyValues("kafka-txn.processors.audit.other-groups=bank.deposits"),
                "deposits 1",
                "audit 1");
        assertBooks(application("bank", "audit"), "deposits 1", "audit 1");
    }

    @Test
    void anotherBeanMayShareTheDatabaseAndAnotherApplicationMustConfirmIt() {
        assertBooks(
                application("bank", "audit", "deposits")
                        .withPropertyValues("kafka-txn.processors.deposits.auto-startup=false"),
                "deposits 1",
                "audit 1");
        ApplicationContextRunner other = application("banking", "report");
        other.run(context -> assertThat(context)
                .getFailure()
                .rootCause()
                .hasMessageContaining("other-groups=bank.audit,bank.deposits"));
        assertBooks(
                other.withPropertyValues("kafka-txn.processors.report.other-groups=bank.audit,bank.deposits"),
                "deposits 1",
                "audit 1",
                "report 1");
    }

    private void assertBooks(ApplicationContextRunner application, String... entries) {
        application.run(context -> {
            assertThat(context).hasNotFailed();
            eventually()
                    .untilAsserted(() -> assertThat(jdbc.queryForList("SELECT entry FROM booked", String.class))
                            .containsExactlyInAnyOrder(entries));
        });
    }

    private ApplicationContextRunner application(String name, String... beans) {
        ApplicationContextRunner runner = new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        KafkaTxnAutoConfiguration.class, DatabaseAutoConfiguration.class, KafkaAutoConfiguration.class))
                .withBean(DataSource.class, () -> source)
                .withBean(JdbcTransactionManager.class, () -> new JdbcTransactionManager(source))
                .withPropertyValues(
                        "spring.application.name=" + name,
                        "spring.kafka.bootstrap-servers=" + kafka.bootstrapServers(),
                        "spring.kafka.consumer.fetch-max-wait=20ms",
                        "kafka-txn.jdbc.create-tables=true");
        for (String bean : beans) {
            JdbcTransform<String, String> book = JdbcTransform.of(
                    source,
                    (connection, order, outputs) ->
                            jdbc.update("INSERT INTO booked VALUES (?)", bean + " " + order.value()));
            runner = runner.withBean(bean, ProcessorDefinition.class, () -> processor -> processor.on(ORDERS, book))
                    .withPropertyValues(
                            "kafka-txn.processors." + bean + ".preflight-timeout=60s",
                            "kafka-txn.processors." + bean + ".group-id=" + name + "." + bean);
        }
        return runner;
    }
}
