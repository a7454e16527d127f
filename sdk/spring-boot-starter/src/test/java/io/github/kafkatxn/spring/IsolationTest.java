package io.github.kafkatxn.spring;

import static io.github.kafkatxn.spring.TestApplications.ORDERS;
import static io.github.kafkatxn.spring.TestApplications.PAYMENTS;
import static java.sql.Connection.TRANSACTION_READ_COMMITTED;
import static java.sql.Connection.TRANSACTION_SERIALIZABLE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.jdbc.Database;
import io.github.kafkatxn.jdbc.JdbcTransform;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.OutageException;
import io.github.kafkatxn.processor.RejectedRecordException;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.JdbcTemplateAutoConfiguration;
import org.springframework.boot.kafka.autoconfigure.KafkaAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.vendor.HibernateJpaDialect;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.interceptor.TransactionInterceptor;
import org.springframework.transaction.interceptor.TransactionalProxy;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** A method that joins the transaction of a record gets the isolation level that it declares. */
@WithKafka
@Tag("exhaustive")
class IsolationTest {
    private static final String WEAK = " " + TRANSACTION_READ_COMMITTED;
    private static final String STRICT = " " + TRANSACTION_SERIALIZABLE;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void onlyTheRecordWhoseOutermostMethodDeclaresALevelGetsIt(boolean jpa, ReferenceCluster kafka) {
        List<String> expected = List.of(
                "a" + WEAK,
                "b" + WEAK,
                "direct" + STRICT,
                "c" + WEAK,
                "caught" + STRICT,
                "rejected" + STRICT,
                "audited" + STRICT,
                "inner" + WEAK,
                "supported" + STRICT,
                "raised" + STRICT,
                "separate" + WEAK,
                "d" + WEAK,
                "callback" + STRICT,
                "repository" + STRICT,
                "circular" + STRICT,
                "e" + WEAK);
        order(kafka, 1, expected.stream().map(each -> each.split(" ", -1)[0]).toList());
        application(jpa).run(context -> {
            Methods methods = context.getBean(Methods.class);
            process(kafka, context, order -> {
                Runnable book = () -> book(context, order);
                Runnable strict = () -> methods.serializable(book);
                switch (order) {
                    case "direct" -> strict.run();
                    case "caught" -> orElse(strict, () -> {});
                    case "rejected" ->
                        orElse(strict, () -> {
                            throw new RejectedRecordException("declined");
                        });
                    case "audited" -> orElse(strict, () -> methods.separate(() -> book(context, "failure")));
                    case "inner" -> methods.required(strict);
                    case "supported" -> methods.supports(strict);
                    case "raised" -> {
                        methods.repeatable(() -> {});
                        strict.run();
                    }
                    case "separate" -> {
                        methods.separate(() -> methods.serializable(() -> {}));
                        book.run();
                    }
                    case "callback" -> beforeCommit(() -> orElse(strict, () -> {}));
                    case "repository" -> context.getBean(Repository.class).serializable(book);
                    case "circular" -> context.getBean(Circular.class).serializable(book);
                    default -> methods.required(book);
                }
            });
            assertThat(bookings(context)).isEqualTo(expected);
            assertThat(kafka.records("payments")).hasSameSizeAs(expected);
        });
    }

    @Test
    void aRecordKeepsItsLevelBetweenRepeats(ReferenceCluster kafka) {
        order(kafka, 1, List.of("a"));
        application(false).run(context -> {
            List<String> levels = new CopyOnWriteArrayList<>();
            process(kafka, context, order -> {
                levels.add(level(context));
                context.getBean(Methods.class).serializable(() -> {
                    if (levels.size() < 4) {
                        throw new OutageException("the bank is away");
                    }
                    throw new IllegalStateException("no such account");
                });
            });
            assertThat(levels).containsExactly(WEAK, STRICT, STRICT, STRICT);
            assertThat(kafka.records("orders-dead")).hasSize(1);
        });
    }

    @Test
    void fourPartitionsLoseNoDepositToOneAccount(ReferenceCluster kafka) {
        order(kafka, 4, IntStream.range(0, 100).mapToObj(Integer::toString).toList());
        application(false).run(context -> {
            JdbcTemplate jdbc = context.getBean(JdbcTemplate.class);
            jdbc.execute("CREATE TABLE balance (id INT PRIMARY KEY, cents INT) AS VALUES (1, 0)");
            String read = "SELECT cents FROM balance";
            process(
                    kafka,
                    context,
                    order -> context.getBean(Methods.class)
                            .serializable(() -> jdbc.update(
                                    "UPDATE balance SET cents = 1 + ?", jdbc.queryForObject(read, Integer.class))));
            assertThat(jdbc.queryForObject(read, Integer.class)).isEqualTo(100);
            assertThat(kafka.records("payments")).hasSize(100);
        });
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void aManagerThatCannotSetTheLevelCausesOneWarningAndOneRepeat(ReferenceCluster kafka, CapturedOutput log) {
        order(kafka, 1, List.of("a", "b"));
        application(true).run(context -> {
            ((HibernateJpaDialect) context.getBean(JpaTransactionManager.class).getJpaDialect())
                    .setPrepareConnection(false);
            List<String> calls = new CopyOnWriteArrayList<>();
            process(kafka, context, order -> {
                calls.add(order);
                context.getBean(Methods.class).serializable(() -> book(context, order));
            });
            assertThat(log.getAll()).containsOnlyOnce("serializable runs with a weaker isolation level");
            assertThat(calls).containsExactly("a", "a", "b");
            assertThat(bookings(context)).containsExactly("a" + WEAK, "b" + WEAK);
        });
    }

    /** Spring ignores an exception of this callback, and commits. */
    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void aMethodThatIsTooLateForARepeatRunsWithAWarning(ReferenceCluster kafka, CapturedOutput log) {
        order(kafka, 1, List.of("a"));
        application(false).run(context -> {
            process(
                    kafka,
                    context,
                    order ->
                            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                                @Override
                                public void beforeCompletion() {
                                    context.getBean(Methods.class).serializable(() -> book(context, order));
                                }
                            }));
            assertThat(bookings(context)).containsExactly("a" + WEAK);
            assertThat(log.getAll()).containsOnlyOnce("during or after the commit");
        });
    }

    private static ApplicationContextRunner application(boolean jpa) {
        ApplicationContextRunner runner = jpa
                ? DatabaseTest.withJpa()
                : new ApplicationContextRunner()
                        .withConfiguration(AutoConfigurations.of(
                                KafkaTxnAutoConfiguration.class,
                                DatabaseAutoConfiguration.class,
                                KafkaAutoConfiguration.class,
                                DataSourceAutoConfiguration.class,
                                JdbcTemplateAutoConfiguration.class,
                                DataSourceTransactionManagerAutoConfiguration.class,
                                TransactionAutoConfiguration.class));
        return runner.withAllowCircularReferences(true)
                .withUserConfiguration(Methods.class, Circular.class, Repositories.class)
                .withPropertyValues("kafka-txn.jdbc.create-tables=true");
    }

    private static void order(ReferenceCluster kafka, int partitions, List<String> orders) {
        kafka.createTopics("orders:" + partitions, "payments", "orders-dead");
        orders.forEach(order -> kafka.produce("orders", order, order));
    }

    /** Each record has only one attempt. */
    private static void process(ReferenceCluster kafka, ApplicationContext context, Consumer<String> code) {
        context.getBean(JdbcTemplate.class).execute("CREATE TABLE booked (id INT AUTO_INCREMENT, name VARCHAR(50))");
        try (var processor = ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "bank")
                .on(ORDERS, JdbcTransform.of(context.getBean(Database.class), (connection, order, outputs) -> {
                    code.accept(order.value());
                    outputs.send(PAYMENTS, order.key(), order.value());
                }))
                .consumerProperty("fetch.max.wait.ms", 20)
                .parallelism(4)
                .maxAttempts(1)
                .deadLetterTopic("orders-dead")
                .build()) {
            processor.start();
            kafka.awaitLagZero("bank", Duration.ofSeconds(90), "orders");
        }
    }

    private static String level(ApplicationContext context) {
        return " " + context.getBean(JdbcTemplate.class).execute(Connection::getTransactionIsolation);
    }

    private static void book(ApplicationContext context, String order) {
        context.getBean(JdbcTemplate.class).update("INSERT INTO booked (name) VALUES (?)", order + level(context));
    }

    private static List<String> bookings(ApplicationContext context) {
        return context.getBean(JdbcTemplate.class)
                .query("SELECT name FROM booked ORDER BY id", (row, number) -> row.getString(1));
    }

    private static void orElse(Runnable code, Runnable afterFailure) {
        try {
            code.run();
        } catch (RuntimeException e) {
            afterFailure.run();
        }
    }

    private static void beforeCommit(Runnable code) {
        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public void beforeCommit(boolean readOnly) {
                code.run();
            }
        });
    }

    static class Methods {
        @Transactional
        public void required(Runnable code) {
            code.run();
        }

        @Transactional(isolation = Isolation.REPEATABLE_READ)
        public void repeatable(Runnable code) {
            code.run();
        }

        @Transactional(isolation = Isolation.SERIALIZABLE)
        public void serializable(Runnable code) {
            code.run();
        }

        @Transactional(propagation = Propagation.SUPPORTS)
        public void supports(Runnable code) {
            code.run();
        }

        @Transactional(propagation = Propagation.REQUIRES_NEW, isolation = Isolation.SERIALIZABLE)
        public void separate(Runnable code) {
            code.run();
        }
    }

    @SuppressWarnings("NullAway.Init")
    static class Circular {
        @Autowired
        Circular self;

        @Transactional(isolation = Isolation.SERIALIZABLE)
        public void serializable(Runnable code) {
            code.run();
        }
    }

    interface Repository {
        @Transactional(isolation = Isolation.SERIALIZABLE)
        void serializable(Runnable code);
    }

    static class Repositories {
        /** Creates its proxy itself, as Spring Data does. */
        @Bean
        Repository repository(TransactionInterceptor transactions) {
            Repository target = Runnable::run;
            ProxyFactory factory = new ProxyFactory(target);
            factory.addInterface(TransactionalProxy.class);
            factory.addAdvice(transactions);
            return (Repository) factory.getProxy();
        }
    }
}
