package io.github.kafkatxn.spring;

import static io.github.kafkatxn.spring.IsolationTest.book;
import static io.github.kafkatxn.spring.IsolationTest.bookings;
import static io.github.kafkatxn.spring.IsolationTest.order;
import static io.github.kafkatxn.spring.IsolationTest.process;
import static io.github.kafkatxn.spring.IsolationTest.stopMessage;
import static io.github.kafkatxn.spring.TestApplications.PAYMENTS;
import static io.github.kafkatxn.spring.TestApplications.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.jdbc.Database;
import io.github.kafkatxn.jdbc.Outbox;
import io.github.kafkatxn.spring.IsolationTest.Methods;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.hibernate.context.spi.CurrentTenantIdentifierResolver;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;

/** The application chooses a tenant for each thread. No row and no record may reach the wrong one. */
@WithKafka
@Tag("exhaustive")
class TenantsTest {
    private static final ThreadLocal<String> TENANT = new InheritableThreadLocal<>() {
        @Override
        protected String initialValue() {
            return "default";
        }
    };

    private final DataSource other = DataSourcesTest.newDatabase();

    @ParameterizedTest
    @ValueSource(strings = {"routing", "wrapped", "balanced", "caught", "hibernate"})
    void aTransformThatChoosesATenantStopsBeforeTheCommit(String kind, ReferenceCluster kafka) {
        order(kafka, 1, List.of("a"));
        application(kind).run(context -> {
            Runnable chooses =
                    () -> asOther(() -> context.getBean(Methods.class).required(() -> book(context, "a")));

            String message = stopMessage(kafka, context, (connection, order) -> {
                book(context, order);
                if (kind.equals("caught")) {
                    assertThat(catchThrowable(chooses::run)).isNotNull();
                } else {
                    chooses.run();
                }
            });

            assertThat(message).contains("has chosen another", "Methods.required would");
            assertThat(bookings(context)).isEmpty();
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"routing", "hibernate"})
    void aTransformMayChangeTheDefaultTenant(String kind, ReferenceCluster kafka) {
        order(kafka, 1, List.of("a", "b"));
        application(kind).run(context -> {
            process(kafka, context, order -> context.getBean(Methods.class).required(() -> book(context, order)));

            assertThat(bookings(context)).hasSize(2);
        });
    }

    /** Each record meets a new pool of the same database, as after a switchover or with renewed credentials. */
    @Test
    void aSwitchOfAllThreadsIsNoChoiceOfTheTransform(ReferenceCluster kafka) {
        order(kafka, 1, List.of("a", "b", "c"));
        application("routing").run(context -> {
            AbstractRoutingDataSource routing = (AbstractRoutingDataSource) context.getBean(DataSource.class);
            DataSource database =
                    Objects.requireNonNull(routing.getResolvedDataSources().get("default"));
            process(kafka, context, order -> {
                routing.setTargetDataSources(Map.of("default", new DelegatingDataSource(database)));
                routing.afterPropertiesSet();
                context.getBean(Methods.class).required(() -> book(context, order));
            });

            assertThat(bookings(context)).hasSize(3);
        });
    }

    @Test
    void targetsInTurnAreNoChoiceOfTheTransform(ReferenceCluster kafka) {
        order(kafka, 1, List.of("a", "b", "c"));
        application("balanced").run(context -> {
            process(kafka, context, order -> context.getBean(Methods.class).required(() -> book(context, order)));

            assertThat(bookings(context)).hasSize(3);
        });
    }

    @Test
    void aReadOnlyMethodMayAskForAReplica(ReferenceCluster kafka) {
        order(kafka, 1, List.of("a"));
        application("routing").run(context -> {
            Methods methods = context.getBean(Methods.class);
            process(kafka, context, order -> {
                asOther(() -> methods.readOnly(() -> {}));
                methods.required(() -> book(context, order));
            });

            assertThat(bookings(context)).hasSize(1);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theOutboxRefusesATargetWithoutARelay(boolean running, ReferenceCluster kafka) {
        withOutbox(kafka)
                .withPropertyValues("kafka-txn.outbox.auto-startup=" + running)
                .run(context -> {
                    request(context);

                    assertThatThrownBy(() -> asOther(() -> request(context)))
                            .hasMessageContainingAll("No relay", "its own Outbox");
                    assertThat(DataSourcesTest.bookings(other)).isZero();
                });
    }

    @Test
    void aTargetWithItsOwnOutboxAcceptsRecords(ReferenceCluster kafka) {
        withOutbox(kafka).run(context -> {
            try (Outbox own = Outbox.builder(Database.of(other), kafka.bootstrapServers(), "other")
                    .start()) {
                eventually()
                        .until(() -> !new JdbcTemplate(other)
                                .queryForList("SELECT 1 FROM kafka_txn_relay")
                                .isEmpty());

                asOther(() -> request(context));

                eventually().until(() -> kafka.records("payments").size() == 1);
                assertThat(own.failure()).isEmpty();
            }
        });
    }

    private static void request(ApplicationContext context) {
        context.getBean(Methods.class).required(() -> {
            DataSourcesTest.book(context.getBean(DataSource.class));
            context.getBean(OutboxTemplate.class).send(PAYMENTS, "a", "paid");
        });
    }

    private ApplicationContextRunner withOutbox(ReferenceCluster kafka) {
        kafka.createTopics("payments");
        return application("routing")
                .withPropertyValues(
                        "spring.kafka.bootstrap-servers=" + kafka.bootstrapServers(), "kafka-txn.outbox.name=shop");
    }

    private ApplicationContextRunner application(String kind) {
        if (kind.equals("hibernate")) {
            return IsolationTest.application(true)
                    .withPropertyValues(
                            "spring.jpa.properties.hibernate.tenant_identifier_resolver=" + Resolver.class.getName());
        }
        // With a balancer, each tenant has two pools, which take turns.
        AtomicInteger calls = new AtomicInteger();
        AbstractRoutingDataSource routing = new AbstractRoutingDataSource() {
            @Override
            protected Object determineCurrentLookupKey() {
                return TENANT.get() + (kind.equals("balanced") && calls.getAndIncrement() % 2 == 1 ? "-2" : "");
            }
        };
        DataSource ofDefault = DataSourcesTest.newDatabase();
        routing.setTargetDataSources(Map.of(
                "default",
                ofDefault,
                "default-2",
                new DelegatingDataSource(ofDefault),
                "other",
                other,
                "other-2",
                new DelegatingDataSource(other)));
        routing.afterPropertiesSet();
        DataSource bean = kind.equals("wrapped") ? new LazyConnectionDataSourceProxy(routing) : routing;
        return IsolationTest.application(false).withBean(DataSource.class, () -> bean);
    }

    private static void asOther(Runnable code) {
        TENANT.set("other");
        try {
            code.run();
        } finally {
            TENANT.remove();
        }
    }

    public static final class Resolver implements CurrentTenantIdentifierResolver<String> {
        @Override
        public String resolveCurrentTenantIdentifier() {
            return TENANT.get();
        }

        @Override
        public boolean validateExistingCurrentSessions() {
            return false;
        }
    }
}
