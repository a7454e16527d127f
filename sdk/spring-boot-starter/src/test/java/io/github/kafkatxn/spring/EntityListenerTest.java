package io.github.kafkatxn.spring;

import static io.github.kafkatxn.spring.TestApplications.ORDERS;
import static io.github.kafkatxn.spring.TestApplications.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.internal.stored.RecordCodec;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.persistence.OptimisticLockException;
import jakarta.persistence.PostPersist;
import jakarta.persistence.PostRemove;
import jakarta.persistence.PostUpdate;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Entity listeners send while Hibernate batches its statements. No relay runs, so the table shows the order. */
@Tag("exhaustive")
class EntityListenerTest {
    @AutoClose
    private static final ReferenceCluster KAFKA = ReferenceCluster.start();

    private final ApplicationContextRunner application = DatabaseTest.withJpa()
            .withUserConfiguration(JpaTest.Entities.class)
            .withPropertyValues(
                    "spring.kafka.bootstrap-servers=" + KAFKA.bootstrapServers(),
                    "spring.datasource.url=jdbc:h2:mem:" + UUID.randomUUID() + ";LOCK_TIMEOUT=60000",
                    "spring.jpa.properties.hibernate.jdbc.batch_size=50",
                    "kafka-txn.jdbc.create-tables=true",
                    "kafka-txn.outbox.name=outbox",
                    "kafka-txn.outbox.auto-startup=false");

    @Test
    void aRequestCannotOvertakeOneWhoseListenerHasSent() {
        application.run(context -> {
            Shop shop = new Shop(context);
            var second = new FutureTask<>(
                    () -> shop.request(entities -> shop.change(1, "second", () -> shop.send("second"))), true);

            shop.request(entities -> shop.change(1, "first", () -> {
                shop.send("first");
                new Thread(second).start();
                eventually().until(() -> second.isDone() || shop.hasBlockedSession());
            }));
            second.get();

            assertThat(shop.events()).containsExactly("first", "second");
            assertThat(shop.prices()).containsExactly("second", "b", "c");
        });
    }

    @Test
    void eachKindOfChangeIsWrittenBeforeItsRecord() {
        application.run(context -> {
            Shop shop = new Shop(context);
            Runnable listener = () -> {
                shop.send("changed");
                shop.send(String.join("", shop.prices()));
            };

            shop.request(entities -> {
                shop.send("begin");
                Article added = new Article();
                added.id = 4;
                added.price = "D";
                added.listener = listener;
                entities.persist(added);
                shop.change(1, "A", listener);
                shop.change(2, "B", listener);
                Article removed = entities.find(Article.class, 3);
                removed.listener = listener;
                entities.remove(removed);
            });

            assertThat(shop.events())
                    .containsExactly(
                            "begin", "changed", "abcD", "changed", "AbcD", "changed", "ABcD", "changed", "ABD");
        });
    }

    @Test
    void aConflictFailsOnlyItsTransactionEvenIfTheListenerCatchesIt() {
        application.run(context -> {
            Shop shop = new Shop(context);
            Runnable careful = () -> shop.send("conflict");
            Runnable careless = () -> assertThat(catchThrowable(careful::run)).isNotNull();
            // All transactions share a session, as with spring.jpa.open-in-view.
            EntityManagerFactory factory = context.getBean(EntityManagerFactory.class);
            try (EntityManager session = factory.createEntityManager()) {
                TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(session));
                for (Runnable listener : List.of(careful, careless)) {
                    Consumer<EntityManager> conflict = entities -> {
                        entities.clear();
                        shop.change(1, "A", () -> shop.send("rolled back"));
                        shop.change(2, "B", listener);
                        shop.jdbc.update("DELETE FROM article WHERE id = 2");
                    };
                    Consumer<EntityManager> query = entities ->
                            entities.createQuery("FROM article", Article.class).getResultList();

                    assertThatThrownBy(() -> shop.request(conflict))
                            .isInstanceOf(OptimisticLockingFailureException.class);
                    assertThatThrownBy(() -> shop.request(conflict.andThen(EntityManager::flush)))
                            .isInstanceOf(OptimisticLockException.class);
                    assertThatThrownBy(() -> shop.request(conflict.andThen(query)))
                            .isInstanceOf(OptimisticLockException.class);
                }
                shop.request(entities -> shop.change(3, "C", () -> shop.send("C")));
            } finally {
                TransactionSynchronizationManager.unbindResource(factory);
            }

            assertThat(shop.events()).containsExactly("C");
            assertThat(shop.prices()).containsExactly("a", "b", "C");
        });
    }

    /** The flush of the commit calls the listener, after Hibernate has read the mark for rollback. */
    @Test
    void aListenerThatCatchesTheExceptionOfASendFailsTheCommit() {
        application.run(context -> {
            Shop shop = new Shop(context);
            Runnable careless = () -> assertThat(catchThrowable(() -> shop.send("x".repeat(2_000_000))))
                    .isNotNull();

            assertThatThrownBy(() -> shop.request(entities -> shop.change(1, "A", careless)))
                    .hasStackTraceContaining("would commit without a record");

            assertThat(shop.prices()).containsExactly("a", "b", "c");
        });
    }

    private static final class Shop {
        final JdbcTemplate jdbc;
        private final EntityManager entities;
        private final OutboxTemplate outbox;
        private final TransactionTemplate transaction;

        Shop(ApplicationContext context) {
            jdbc = context.getBean(JdbcTemplate.class);
            entities =
                    SharedEntityManagerCreator.createSharedEntityManager(context.getBean(EntityManagerFactory.class));
            outbox = context.getBean(OutboxTemplate.class);
            transaction = context.getBean(TransactionTemplate.class);
            jdbc.update("INSERT INTO article (id, price) VALUES (1, 'a'), (2, 'b'), (3, 'c')");
        }

        void request(Consumer<EntityManager> work) {
            transaction.executeWithoutResult(status -> work.accept(entities));
        }

        void change(int id, String price, Runnable listener) {
            Article article = entities.find(Article.class, id);
            article.price = price;
            article.listener = listener;
        }

        void send(String event) {
            outbox.send(ORDERS, "key", event);
        }

        boolean hasBlockedSession() {
            return !jdbc.queryForList("SELECT 1 FROM INFORMATION_SCHEMA.SESSIONS WHERE BLOCKER_ID IS NOT NULL")
                    .isEmpty();
        }

        List<String> prices() {
            return jdbc.query("SELECT price FROM article ORDER BY id", (row, index) -> row.getString(1));
        }

        List<String> events() {
            return jdbc.query(
                    "SELECT content FROM kafka_txn_outbox ORDER BY id",
                    (row, index) -> Utils.utf8(
                            RecordCodec.decode(row.getBytes(1), "outbox", index).value()));
        }
    }

    @Entity(name = "article")
    static class Article {
        @Id
        int id;

        String price = "";

        transient Runnable listener = () -> {};

        @PostPersist
        @PostUpdate
        @PostRemove
        void changed() {
            listener.run();
        }
    }
}
