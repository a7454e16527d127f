package io.github.kafkatxn.spring;

import static io.github.kafkatxn.spring.TestApplications.PAYMENTS;
import static io.github.kafkatxn.spring.TestApplications.eventually;
import static io.github.kafkatxn.spring.TestApplications.health;
import static org.assertj.core.api.Assertions.assertThat;
import static org.springframework.transaction.annotation.Propagation.NOT_SUPPORTED;
import static org.springframework.transaction.annotation.Propagation.REQUIRES_NEW;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.jdbc.Outbox;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.event.EventListener;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.TransactionTemplate;

/** A listener that sends through another bean after the commit fails the start, or else the health of the outbox. */
@Tag("exhaustive")
class LateSendInOtherBeanTest {
    @AutoClose
    private static final ReferenceCluster KAFKA = ReferenceCluster.start();

    private final DataSource source = DataSourcesTest.newDatabase();

    @ParameterizedTest
    @CsvSource({
        "Plain, $Publisher.publish after",
        "Joining, $Publisher.inTransaction after",
        "ThroughInterface, $Publisher.accept after",
        "ThroughTwoBeans, $Service.notify and ",
        "ThroughInheritedMethod, $Publisher.inherited after",
        "AsyncWithoutTransaction, $Publisher.publish after",
        "ToAsyncWithoutTransaction, $Publisher.later after",
        "OnOtherPath, $Publisher.audit after"
    })
    void theStartFailsAndNamesTheWayToTheSend(String name, String way) throws ClassNotFoundException {
        Class<?> listener = Class.forName(getClass().getName() + "$" + name);

        application(listener)
                .run(context -> assertThat(context)
                        .getFailure()
                        .rootCause()
                        .hasMessageContainingAll(listener.getName() + ".on calls", way, "with @EventListener"));
    }

    @ParameterizedTest
    @ValueSource(
            classes = {
                Inside.class,
                ToNewTransaction.class,
                AsyncJoining.class,
                ToAsyncTransaction.class,
                SuspendingAndJoining.class
            })
    void aSendInAnOpenTransactionPasses(Class<?> listener) {
        application(listener).run(context -> {
            request(context);

            eventually().until(() -> rows() == 1);
            assertThat(context.getBean(Outbox.class).failure()).isEmpty();
        });
    }

    @ParameterizedTest
    @ValueSource(classes = {OnOtherPathEdited.class, Recursive.class})
    void aListenerThatDoesNotSendPasses(Class<?> listener) {
        application(listener).run(context -> {
            request(context);

            assertThat(context.getBean(Publisher.class).audits()).isOne();
            assertThat(rows()).isZero();
            assertThat(context.getBean(Outbox.class).failure()).isEmpty();
        });
    }

    @Test
    void aTypeWithSeveralBeansPasses() {
        application(ThroughInterface.class)
                .withBean("silent", Silent.class, Silent::new, bean -> bean.setPrimary(true))
                .run(context -> {
                    request(context);

                    assertThat(context.getBean(Outbox.class).failure()).isEmpty();
                });
    }

    @Test
    void aListenerOfAnotherDatabaseMayCallATransactionalMethod() {
        var other = new JdbcTransactionManager(DataSourcesTest.newDatabase());
        application(Joining.class)
                .withBean("other", JdbcTransactionManager.class, () -> other)
                .withBean(
                        "transactionManager",
                        JdbcTransactionManager.class,
                        () -> new JdbcTransactionManager(source),
                        bean -> bean.setPrimary(true))
                .run(context -> {
                    new TransactionTemplate(other).executeWithoutResult(_ -> context.publishEvent("paid"));

                    assertThat(rows()).isOne();
                });
    }

    @ParameterizedTest
    @ValueSource(classes = {InLambda.class, OnOtherThread.class})
    void aSendThatTheStartCannotSeeIsAFailureOfTheOutbox(Class<?> listener) {
        application(listener).run(context -> {
            assertThat(health(context, "kafkaTxnOutbox").getStatus()).isEqualTo(Status.UNKNOWN);

            request(context);

            assertThat(rows()).isZero();
            assertThat(context.getBean(Outbox.class).failure().orElseThrow())
                    .hasMessageContainingAll("topic payments is missing", "$Publisher.publish(");
            assertThat(health(context, "kafkaTxnOutbox").getStatus()).isEqualTo(Status.DOWN);
        });
    }

    @Test
    void theRelaySendsLaterRecordsAndStillReportsTheMissingOne() {
        KAFKA.createTopics("payments:1");
        application(InLambda.class)
                .withPropertyValues("kafka-txn.outbox.auto-startup=true")
                .run(context -> {
                    request(context);
                    context.getBean(Publisher.class).inTransaction("later");

                    eventually().until(() -> !KAFKA.records("payments").isEmpty());
                    assertThat(KAFKA.records("payments"))
                            .extracting(TopicRecord::value)
                            .containsExactly("later");
                    assertThat(health(context, "kafkaTxnOutbox").getStatus()).isEqualTo(Status.DOWN);
                });
    }

    private ApplicationContextRunner application(Class<?> listener) {
        return IsolationTest.application(false)
                .withUserConfiguration(WithAsync.class)
                .withBean(DataSource.class, () -> source)
                .withBean("publisher", Publisher.class)
                .withBean(Service.class)
                .withBean(listener)
                .withPropertyValues(
                        "spring.kafka.bootstrap-servers=" + KAFKA.bootstrapServers(),
                        "kafka-txn.outbox.name=shop",
                        "kafka-txn.outbox.auto-startup=false");
    }

    private static void request(ApplicationContext context) {
        new TransactionTemplate(context.getBean(PlatformTransactionManager.class))
                .executeWithoutResult(_ -> context.publishEvent("paid"));
    }

    private int rows() {
        return new JdbcTemplate(source)
                .queryForList("SELECT id FROM kafka_txn_outbox")
                .size();
    }

    @EnableAsync(proxyTargetClass = true)
    static class WithAsync {}

    interface Port<E> {
        void accept(E event);
    }

    static class Silent implements Port<String> {
        @Override
        public void accept(String event) {}
    }

    @SuppressWarnings("NullAway.Init")
    abstract static class BasePublisher {
        @Autowired
        OutboxTemplate outbox;

        public void inherited(String event) {
            outbox.send(PAYMENTS, "a", event);
        }
    }

    static class Publisher extends BasePublisher implements Port<String> {
        private int audits;

        public void publish(String event) {
            outbox.send(PAYMENTS, "a", event);
        }

        @Override
        public void accept(String event) {
            outbox.send(PAYMENTS, "a", event);
        }

        @Transactional
        public void inTransaction(String event) {
            outbox.send(PAYMENTS, "a", event);
        }

        @Transactional(propagation = REQUIRES_NEW)
        public void inNewTransaction(String event) {
            publish(event);
        }

        @Async
        public void later(String event) {
            outbox.send(PAYMENTS, "a", event);
        }

        @Async
        @Transactional
        public void laterInTransaction(String event) {
            publish(event);
        }

        public void audit(String event, boolean send) {
            audits++;
            if (send) {
                outbox.send(PAYMENTS, "a", event);
            }
        }

        public void count(int times) {
            if (times > 0) {
                audits++;
                count(times - 1);
            }
        }

        public int audits() {
            return audits;
        }
    }

    @SuppressWarnings("NullAway.Init")
    abstract static class WithPublisher {
        @Autowired
        @Qualifier("publisher")
        Publisher publisher;
    }

    static class Service extends WithPublisher {
        public void notify(String event) {
            forward(publisher, event);
        }

        private static void forward(Publisher publisher, String event) {
            publisher.publish(event);
        }
    }

    static class Plain extends WithPublisher {
        @TransactionalEventListener
        public void on(String event) {
            publisher.publish(event);
        }
    }

    /** {@link Plain} after the edit that its refusal names. */
    static class Inside extends WithPublisher {
        @EventListener
        public void on(String event) {
            publisher.publish(event);
        }
    }

    static class Joining extends WithPublisher {
        @TransactionalEventListener
        public void on(String event) {
            publisher.inTransaction(event);
        }
    }

    static class AsyncJoining extends WithPublisher {
        @Async
        @TransactionalEventListener
        public void on(String event) {
            publisher.inTransaction(event);
        }
    }

    static class SuspendingAndJoining extends WithPublisher {
        @TransactionalEventListener
        @Transactional(propagation = NOT_SUPPORTED)
        public void on(String event) {
            publisher.inTransaction(event);
        }
    }

    static class ToNewTransaction extends WithPublisher {
        @TransactionalEventListener
        public void on(String event) {
            publisher.inNewTransaction(event);
        }
    }

    static class AsyncWithoutTransaction extends WithPublisher {
        @Async
        @TransactionalEventListener
        public void on(String event) {
            publisher.publish(event);
        }
    }

    static class ToAsyncWithoutTransaction extends WithPublisher {
        @TransactionalEventListener
        public void on(String event) {
            publisher.later(event);
        }
    }

    static class ToAsyncTransaction extends WithPublisher {
        @TransactionalEventListener
        public void on(String event) {
            publisher.laterInTransaction(event);
        }
    }

    record ThroughInterface(Port<String> port) {
        @TransactionalEventListener
        public void on(String event) {
            port.accept(event);
        }
    }

    record ThroughTwoBeans(Service service) {
        @TransactionalEventListener
        public void on(String event) {
            service.notify(event);
        }
    }

    static class ThroughInheritedMethod extends WithPublisher {
        @TransactionalEventListener
        public void on(String event) {
            publisher.inherited(event);
        }
    }

    static class OnOtherPath extends WithPublisher {
        @TransactionalEventListener
        public void on(String event) {
            publisher.audit(event, false);
        }
    }

    /** {@link OnOtherPath} after the edit that its refusal names. */
    static class OnOtherPathEdited extends WithPublisher {
        @TransactionalEventListener
        @Transactional(propagation = REQUIRES_NEW)
        public void on(String event) {
            publisher.audit(event, false);
        }
    }

    static class Recursive extends WithPublisher {
        @TransactionalEventListener
        public void on(String event) {
            publisher.count(1);
        }
    }

    static class InLambda extends WithPublisher {
        @TransactionalEventListener
        public void on(String event) {
            List.of(event).forEach(publisher::publish);
        }
    }

    static class OnOtherThread extends WithPublisher {
        @TransactionalEventListener
        public void on(String event) {
            CompletableFuture.runAsync(() -> publisher.publish(event)).join();
        }
    }
}
