package io.github.kafkatxn.spring;

import static io.github.kafkatxn.spring.TestApplications.PAYMENTS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.github.kafkatxn.cluster.ReferenceCluster;
import java.util.List;
import javax.sql.DataSource;
import org.apache.kafka.common.KafkaException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.event.EventListener;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionPhase;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** A request cannot commit its row without the record for the outbox. No relay runs, so the table shows the records. */
@Tag("exhaustive")
class MissingRecordsTest {
    @AutoClose
    private static final ReferenceCluster KAFKA = ReferenceCluster.start();

    private static final TransactionDefinition NEW =
            new DefaultTransactionDefinition(TransactionDefinition.PROPAGATION_REQUIRES_NEW);

    private final DataSource source = DataSourcesTest.newDatabase();

    @ParameterizedTest
    @ValueSource(strings = {"method", "jpa", "fallback", "callback", "later savepoint"})
    void aCaughtExceptionOfASendRollsTheTransactionBack(String kind) {
        application(kind.equals("jpa")).run(context -> {
            Runnable careless =
                    () -> assertThat(catchThrowable(() -> send(context, true))).isNotNull();

            assertThatThrownBy(() -> request(context, () -> {
                        if (kind.equals("callback")) {
                            beforeCompletion(careless);
                        } else {
                            careless.run();
                        }
                        if (kind.equals("fallback")) {
                            send(context, false);
                        } else if (kind.equals("later savepoint")) {
                            failNested(context);
                        }
                    }))
                    .hasMessageContaining("Catch it outside of the @Transactional method")
                    .hasCauseInstanceOf(KafkaException.class);
            assertRowsAndRecords(0);

            request(context, () -> send(context, false));
            assertRowsAndRecords(1);
        });
    }

    @Test
    void aTransactionCommitsIfTheFailedSendWasRolledBackWithItsRow() {
        application(false).run(context -> {
            request(context, () -> {
                failNested(context);
                assertThatThrownBy(() -> request(context, () -> send(context, true)))
                        .isInstanceOf(KafkaException.class);
                send(context, false);
            });

            assertRowsAndRecords(1);
        });
    }

    @ParameterizedTest
    @ValueSource(classes = {Late.class, LateInPrivateMethod.class, LateWithoutTransaction.class})
    void aListenerThatSendsAfterTheCommitFailsTheStart(Class<?> listener) {
        application(false)
                .withBean(listener)
                .run(context -> assertThat(context)
                        .getFailure()
                        .rootCause()
                        .hasMessageContainingAll(listener.getName() + ".on", "with @EventListener"));
    }

    @ParameterizedTest
    @ValueSource(classes = {BesideMail.class, BeforeCommit.class, Annotated.class, Manual.class, Templated.class})
    void aListenerMaySendInATransaction(Class<?> listener) {
        application(false).withBean(listener).run(context -> {
            request(context, () -> context.publishEvent("paid"));

            assertRowsAndRecords(1);
        });
    }

    private ApplicationContextRunner application(boolean jpa) {
        return IsolationTest.application(jpa)
                .withBean(DataSource.class, () -> source)
                .withPropertyValues(
                        "spring.kafka.bootstrap-servers=" + KAFKA.bootstrapServers(),
                        "kafka-txn.outbox.name=shop",
                        "kafka-txn.outbox.auto-startup=false");
    }

    private void request(ApplicationContext context, Runnable code) {
        book(context, NEW, code);
    }

    private void failNested(ApplicationContext context) {
        var nested = new DefaultTransactionDefinition(TransactionDefinition.PROPAGATION_NESTED);
        assertThatThrownBy(() -> book(context, nested, () -> send(context, true)))
                .isInstanceOf(KafkaException.class);
    }

    private void book(ApplicationContext context, TransactionDefinition definition, Runnable code) {
        new TransactionTemplate(context.getBean(PlatformTransactionManager.class), definition)
                .executeWithoutResult(status -> {
                    DataSourcesTest.book(source);
                    code.run();
                });
    }

    private static void send(ApplicationContext context, boolean tooLarge) {
        context.getBean(OutboxTemplate.class).send(PAYMENTS, "a", "x".repeat(tooLarge ? 2_000_000 : 1));
    }

    private static void beforeCompletion(Runnable code) {
        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public void beforeCompletion() {
                code.run();
            }
        });
    }

    private void assertRowsAndRecords(int count) {
        List<?> records = new JdbcTemplate(source).queryForList("SELECT id FROM kafka_txn_outbox");
        assertThat(records).hasSize(count);
        assertThat(DataSourcesTest.bookings(source)).isEqualTo(count);
    }

    @SuppressWarnings("NullAway.Init")
    abstract static class Sender {
        @Autowired
        OutboxTemplate outbox;

        @Autowired
        PlatformTransactionManager manager;
    }

    static class Late extends Sender {
        @TransactionalEventListener
        public void on(String event) {
            outbox.send(PAYMENTS, "a", event);
        }
    }

    static class LateInPrivateMethod extends Sender {
        @TransactionalEventListener(phase = TransactionPhase.AFTER_COMPLETION)
        public void on(String event) {
            publish(event);
        }

        private void publish(String event) {
            outbox.send(PAYMENTS, "a", event);
        }
    }

    static class LateWithoutTransaction extends Sender {
        @TransactionalEventListener
        @Transactional(propagation = Propagation.NOT_SUPPORTED)
        public void on(String event) {
            outbox.send(PAYMENTS, "a", event);
        }
    }

    static class BesideMail extends Sender {
        @EventListener
        public void on(String event) {
            outbox.send(PAYMENTS, "a", event);
        }

        @TransactionalEventListener
        public void mail(String event) {}
    }

    static class BeforeCommit extends Sender {
        @TransactionalEventListener(phase = TransactionPhase.BEFORE_COMMIT)
        public void on(String event) {
            outbox.send(PAYMENTS, "a", event);
        }
    }

    static class Annotated extends Sender {
        @TransactionalEventListener
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public void on(String event) {
            outbox.send(PAYMENTS, "a", event);
        }
    }

    static class Manual extends Sender {
        @TransactionalEventListener
        public void on(String event) {
            TransactionStatus own = manager.getTransaction(NEW);
            outbox.send(PAYMENTS, "a", event);
            manager.commit(own);
        }
    }

    static class Templated extends Sender {
        @TransactionalEventListener
        public void on(String event) {
            new TransactionTemplate(manager, NEW).executeWithoutResult(own -> outbox.send(PAYMENTS, "a", event));
        }
    }
}
