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
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.processor.StopReason;
import io.github.resilience4j.circuitbreaker.CircuitBreaker;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.JdbcTemplateAutoConfiguration;
import org.springframework.boot.kafka.autoconfigure.KafkaAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabase;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseBuilder;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseType;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.vendor.HibernateJpaDialect;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.interceptor.TransactionInterceptor;
import org.springframework.transaction.interceptor.TransactionalProxy;
import org.springframework.transaction.support.SimpleTransactionStatus;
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
                "twice" + STRICT,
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
                    case "twice" -> {
                        methods.serializable(() -> {});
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
                Integer raised = TransactionSynchronizationManager.getCurrentTransactionIsolationLevel();
                levels.add(raised == null ? WEAK : " " + raised);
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
    void aReadOnlyMethodSumsOneSnapshot(ReferenceCluster kafka) {
        order(kafka, 1, List.of("a"));
        application(false).run(context -> {
            JdbcTemplate jdbc = context.getBean(JdbcTemplate.class);
            jdbc.execute("CREATE TABLE balance (id INT PRIMARY KEY, cents INT) AS VALUES (1, 100), (2, 0)");
            List<Integer> totals = new CopyOnWriteArrayList<>();
            process(
                    kafka,
                    context,
                    order -> context.getBean(Methods.class).lookUp(() -> {
                        int first = number(jdbc, "SELECT cents FROM balance WHERE id = 1");
                        inRequest(() -> jdbc.update("UPDATE balance SET cents = 100 - cents"));
                        totals.add(first + number(jdbc, "SELECT cents FROM balance WHERE id = 2"));
                    }));
            assertThat(totals).containsExactly(100);
        });
    }

    @Test
    void aLookupThatRaisesTheLevelOfALockingMethodStopsBeforeAnOverdraft(ReferenceCluster kafka) {
        order(kafka, 1, List.of("a", "b"));
        application(false).run(context -> {
            createAccounts(context);
            assertThat(stopMessage(kafka, context, (connection, order) -> lookUpAndWithdraw(context, order)))
                    .contains(
                            Methods.class.getName() + ".lookUp declares REPEATABLE_READ",
                            ".readCommitted declares READ_COMMITTED",
                            "with any circuit breaker, into one @Transactional method");
            assertThat(number(
                            context.getBean(JdbcTemplate.class), "SELECT SUM(cents) FROM entries WHERE account = 'a'"))
                    .isZero();
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"before", "after", "stricter", "caught", "callback", "template", "connection"})
    void eachSecondLevelOfARecordStopsBeforeTheCommit(String kind, ReferenceCluster kafka) {
        order(kafka, 1, List.of("a"));
        application(kind.equals("caught")).run(context -> {
            Methods methods = context.getBean(Methods.class);
            Runnable book = () -> book(context, "a");
            Runnable plain = () -> methods.required(book);
            String message = stopMessage(kafka, context, (connection, order) -> {
                if (kind.equals("before")) {
                    plain.run();
                }
                methods.repeatable(book);
                switch (kind) {
                    case "after" -> plain.run();
                    case "stricter" -> methods.serializable(book);
                    case "caught" -> orElse(plain, () -> {});
                    case "callback" -> beforeCommit(() -> orElse(plain, () -> {}));
                    case "template" -> book.run();
                    case "connection" ->
                        new JdbcTemplate(new SingleConnectionDataSource(connection, true)).execute("SELECT 1");
                    default -> {}
                }
            });
            assertThat(message).contains("two isolation levels", "repeatable declares REPEATABLE_READ");
            assertThat(bookings(context)).isEmpty();
        });
    }

    /** Without a processor, the commit of the method would run this code, at the level of the method. */
    @Test
    void theListenersAndCallbacksOfOneMethodHaveItsLevel(ReferenceCluster kafka) {
        List<String> orders = List.of("entity", "template", "method");
        order(kafka, 1, orders);
        application(true).withUserConfiguration(JpaTest.Entities.class).run(context -> {
            Methods methods = context.getBean(Methods.class);
            EntityManager entities =
                    SharedEntityManagerCreator.createSharedEntityManager(context.getBean(EntityManagerFactory.class));
            process(
                    kafka,
                    context,
                    order -> methods.serializable(() -> {
                        Runnable book = () -> book(context, order);
                        switch (order) {
                            case "entity" -> {
                                var article = new EntityListenerTest.Article();
                                article.listener = book;
                                entities.persist(article);
                            }
                            case "template" -> beforeCommit(book);
                            default -> beforeCommit(() -> methods.required(book));
                        }
                    }));
            assertThat(bookings(context))
                    .isEqualTo(orders.stream().map(order -> order + STRICT).toList());
        });
    }

    @Test
    void insideOneMethodTheLookupAndTheLockOverdrawNoAccount(ReferenceCluster kafka) {
        order(kafka, 1, List.of("a", "b"));
        application(false).run(context -> {
            createAccounts(context);
            Methods methods = context.getBean(Methods.class);
            process(kafka, context, order -> methods.readCommitted(() -> lookUpAndWithdraw(context, order)));
            assertThat(context.getBean(JdbcTemplate.class)
                            .queryForList("SELECT SUM(cents) FROM entries GROUP BY account", Integer.class))
                    .containsExactly(0, 0);
            assertThat(kafka.records("payments")).hasSize(2);
        });
    }

    @Test
    void aCircuitBreakerAroundAStricterMethodCountsEachRepeat(ReferenceCluster kafka) {
        order(kafka, 1, List.of("a", "b"));
        application(false).run(context -> {
            Methods methods = context.getBean(Methods.class);
            CircuitBreaker breaker = CircuitBreaker.ofDefaults("accounts");
            process(kafka, context, order -> breaker.executeRunnable(() -> methods.serializable(() -> {})));
            assertThat(breaker.getMetrics().getNumberOfFailedCalls()).isEqualTo(2);
        });
    }

    @Test
    void insideOneStricterMethodACircuitBreakerCountsNoFailure(ReferenceCluster kafka) {
        order(kafka, 1, List.of("a", "b"));
        application(false).run(context -> {
            Methods methods = context.getBean(Methods.class);
            CircuitBreaker breaker = CircuitBreaker.ofDefaults("accounts");
            process(
                    kafka,
                    context,
                    order -> methods.serializable(
                            () -> breaker.executeRunnable(() -> methods.serializable(() -> book(context, order)))));
            assertThat(breaker.getMetrics().getNumberOfFailedCalls()).isZero();
            assertThat(bookings(context)).containsExactly("a" + STRICT, "b" + STRICT);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void nestedMethodsOfAnotherDatabaseDoNotRepeatTheRecord(boolean jpa, ReferenceCluster kafka) {
        order(kafka, 1, List.of("a"));
        application(jpa).withUserConfiguration(FurtherManagers.class).run(context -> {
            Methods methods = context.getBean(Methods.class);
            JdbcTemplate archive = new JdbcTemplate(context.getBean("archive", DataSource.class));
            archive.execute("CREATE TABLE archived (name VARCHAR(50))");
            process(kafka, context, order -> {
                methods.ofOtherDatabase(() -> archive.update("INSERT INTO archived VALUES (?)", order));
                methods.ofOtherDatabase(() -> methods.ofOtherDatabase(() -> {}));
                book(context, order);
            });
            assertThat(archive.queryForList("SELECT name FROM archived", String.class))
                    .containsExactly("a");
            assertThat(bookings(context)).containsExactly("a" + WEAK);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aMethodOnTheConnectionOfTheRecordGetsItsLevelWithAnyManager(boolean jpa, ReferenceCluster kafka) {
        List<String> orders = List.of("inside", "nested", "same", "wrapped");
        order(kafka, 1, orders);
        application(jpa).withUserConfiguration(FurtherManagers.class).run(context -> {
            Methods methods = context.getBean(Methods.class);
            process(kafka, context, order -> {
                Runnable book = () -> book(context, order);
                Runnable inside = () -> methods.ofOtherDatabase(() -> methods.serializable(book));
                switch (order) {
                    case "inside" -> inside.run();
                    case "nested" -> methods.ofOtherDatabase(inside);
                    case "same" -> methods.ofSameDataSource(book);
                    default -> methods.ofWrappingManager(book);
                }
            });
            assertThat(bookings(context))
                    .isEqualTo(orders.stream().map(order -> order + STRICT).toList());
        });
    }

    @Test
    void aManagerThatCannotSetTheLevelStopsTheProcessor(ReferenceCluster kafka) {
        order(kafka, 1, List.of("a", "b"));
        application(true).run(context -> {
            ((HibernateJpaDialect) context.getBean(JpaTransactionManager.class).getJpaDialect())
                    .setPrepareConnection(false);
            Methods methods = context.getBean(Methods.class);
            assertThat(stopMessage(
                            kafka, context, (connection, order) -> methods.serializable(() -> book(context, order))))
                    .contains("serializable declares SERIALIZABLE", "does not set that level", "FOR UPDATE");
            assertThat(bookings(context)).isEmpty();
        });
    }

    /** Spring ignores an exception of this callback, and would commit. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aMethodThatIsTooLateForARepeatStopsBeforeTheCommit(boolean jpa, ReferenceCluster kafka) {
        order(kafka, 1, List.of("a"));
        application(jpa).run(context -> {
            String message = stopMessage(kafka, context, (connection, order) -> {
                book(context, order);
                TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                    @Override
                    public void beforeCompletion() {
                        context.getBean(Methods.class).serializable(() -> book(context, order));
                    }
                });
            });
            assertThat(message).contains("during or after the commit");
            assertThat(bookings(context)).isEmpty();
        });
    }

    static ApplicationContextRunner application(boolean jpa) {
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

    static void order(ReferenceCluster kafka, int partitions, List<String> orders) {
        kafka.createTopics("orders:" + partitions, "payments", "orders-dead");
        orders.forEach(order -> kafka.produce("orders", order, order));
    }

    static void process(ReferenceCluster kafka, ApplicationContext context, Consumer<String> code) {
        try (Processor processor = processor(kafka, context, (connection, order) -> code.accept(order))) {
            processor.start();
            kafka.awaitLagZero("bank", Duration.ofSeconds(90), "orders");
        }
    }

    static String stopMessage(ReferenceCluster kafka, ApplicationContext context, BiConsumer<Connection, String> code) {
        try (Processor processor = processor(kafka, context, code)) {
            processor.start();
            TestApplications.eventually()
                    .until(() -> processor.stopReason().isPresent()
                            || !kafka.records("payments").isEmpty()
                            || !kafka.records("orders-dead").isEmpty());
            assertThat(processor.stopReason()).map(StopReason::kind).contains(StopReason.Kind.CONFIGURATION);
            return processor.stopReason().orElseThrow().message();
        }
    }

    /** Each record has only one attempt. */
    private static Processor processor(
            ReferenceCluster kafka, ApplicationContext context, BiConsumer<Connection, String> code) {
        context.getBean(JdbcTemplate.class).execute("CREATE TABLE booked (id INT AUTO_INCREMENT, name VARCHAR(50))");
        return ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "bank")
                .on(ORDERS, JdbcTransform.of(context.getBean(Database.class), (connection, order, outputs) -> {
                    code.accept(connection, order.value());
                    outputs.send(PAYMENTS, order.key(), order.value());
                }))
                .consumerProperty("fetch.max.wait.ms", 20)
                .parallelism(4)
                .maxAttempts(1)
                .deadLetterTopic("orders-dead")
                .build();
    }

    private static String level(ApplicationContext context) {
        return " " + context.getBean(JdbcTemplate.class).execute(Connection::getTransactionIsolation);
    }

    static void book(ApplicationContext context, String order) {
        context.getBean(JdbcTemplate.class).update("INSERT INTO booked (name) VALUES (?)", order + level(context));
    }

    static List<String> bookings(ApplicationContext context) {
        return context.getBean(JdbcTemplate.class)
                .query("SELECT name FROM booked ORDER BY id", (row, number) -> row.getString(1));
    }

    private static void createAccounts(ApplicationContext context) {
        JdbcTemplate jdbc = context.getBean(JdbcTemplate.class);
        jdbc.execute("CREATE TABLE accounts (id VARCHAR(1) PRIMARY KEY) AS VALUES ('a'), ('b')");
        jdbc.execute("CREATE TABLE entries (account VARCHAR(1), cents INT) AS SELECT id, 1 FROM accounts");
    }

    /** Between the lookup and the lock, a request withdraws the only cent of the account. */
    private static void lookUpAndWithdraw(ApplicationContext context, String account) {
        Methods methods = context.getBean(Methods.class);
        JdbcTemplate jdbc = context.getBean(JdbcTemplate.class);
        String balance = "SELECT SUM(cents) FROM entries WHERE account = ?";
        Runnable withdraw = () -> methods.readCommitted(() -> {
            jdbc.queryForList("SELECT id FROM accounts WHERE id = ? FOR UPDATE", account);
            if (number(jdbc, balance, account) > 0) {
                jdbc.update("INSERT INTO entries VALUES (?, -1)", account);
            }
        });
        methods.lookUp(() -> number(jdbc, balance, account));
        inRequest(withdraw);
        withdraw.run();
    }

    private static int number(JdbcTemplate jdbc, String query, Object... arguments) {
        return Objects.requireNonNull(jdbc.queryForObject(query, Integer.class, arguments));
    }

    /** Another thread has its own connection and transaction. */
    private static void inRequest(Runnable code) {
        CompletableFuture.runAsync(code, task -> new Thread(task).start()).join();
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

        @Transactional(readOnly = true)
        public void readOnly(Runnable code) {
            code.run();
        }

        @Transactional(isolation = Isolation.READ_COMMITTED)
        public void readCommitted(Runnable code) {
            code.run();
        }

        @Transactional(readOnly = true, isolation = Isolation.REPEATABLE_READ)
        public void lookUp(Runnable code) {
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

        @Transactional(transactionManager = "otherDatabase", isolation = Isolation.SERIALIZABLE)
        public void ofOtherDatabase(Runnable code) {
            code.run();
        }

        @Transactional(transactionManager = "sameDataSource", isolation = Isolation.SERIALIZABLE)
        public void ofSameDataSource(Runnable code) {
            code.run();
        }

        @Transactional(transactionManager = "wrapping", isolation = Isolation.SERIALIZABLE)
        public void ofWrappingManager(Runnable code) {
            code.run();
        }
    }

    static class FurtherManagers {
        @Bean(defaultCandidate = false)
        EmbeddedDatabase archive() {
            return new EmbeddedDatabaseBuilder()
                    .setType(EmbeddedDatabaseType.H2)
                    .generateUniqueName(true)
                    .build();
        }

        @Bean(defaultCandidate = false)
        PlatformTransactionManager otherDatabase(@Qualifier("archive") DataSource archive) {
            return new JdbcTransactionManager(archive);
        }

        @Bean(defaultCandidate = false)
        PlatformTransactionManager sameDataSource(DataSource dataSource) {
            return new JdbcTransactionManager(dataSource);
        }

        @Bean(defaultCandidate = false)
        PlatformTransactionManager wrapping(DataSource dataSource) {
            return new WrappingManager(new JdbcTransactionManager(dataSource));
        }
    }

    /** Has a status of its own, as the ChainedTransactionManager of Spring Data does. */
    private record WrappingManager(PlatformTransactionManager target) implements PlatformTransactionManager {
        private static final class Status extends SimpleTransactionStatus {
            final TransactionStatus wrapped;

            Status(TransactionStatus wrapped) {
                super(wrapped.isNewTransaction());
                this.wrapped = wrapped;
            }
        }

        @Override
        public TransactionStatus getTransaction(@Nullable TransactionDefinition definition) {
            return new Status(target.getTransaction(definition));
        }

        @Override
        public void commit(TransactionStatus status) {
            target.commit(((Status) status).wrapped);
        }

        @Override
        public void rollback(TransactionStatus status) {
            target.rollback(((Status) status).wrapped);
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
