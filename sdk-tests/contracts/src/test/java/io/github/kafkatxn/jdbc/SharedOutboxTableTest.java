package io.github.kafkatxn.jdbc;

import static io.github.kafkatxn.contract.support.Calls.OWN_THREAD;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.WithThreeNodes;
import java.sql.Connection;
import java.sql.DriverManager;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.h2.tools.Server;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The outbox of an application has sent a row. Then a second outbox with the same name uses the table. */
@WithThreeNodes
@SuppressWarnings("NullAway.Init")
class SharedOutboxTableTest {
    private static final String URL = "jdbc:h2:mem:shared;DB_CLOSE_DELAY=-1";

    @AutoClose
    private Shop shop;

    private Outbox application;

    @BeforeEach
    void sendOneRow(ReferenceCluster kafka) throws Exception {
        shop = new Shop(kafka.bootstrapServers(), URL);
        application = shop.outbox(shop.database);
        shop.send(application, List.of("a"));
        shop.awaitEmpty("outbox");
    }

    @Test
    void anOutboxOfAnotherClusterRefusesRecordsUntilTheRelayHasClosed() throws Exception {
        try (ReferenceCluster other = ReferenceCluster.start();
                Outbox second = outboxOf(other)) {
            assertThatThrownBy(() -> shop.send(second, List.of("refused")))
                    .hasMessageContainingAll("another Kafka cluster", "its own database")
                    .matches(SqlErrors::isTemporary, "is not the fault of a record");
            assertThat(second.failure()).get().asString().contains("another Kafka cluster");
            shop.send(application, List.of("b"));
            assertThat(shop.valuesUntil(shop.payments, "b")).containsExactly("a", "b");

            application.close();
            Shop.await(() -> second.failure().isEmpty());
            assertSends(second, other);
        }
    }

    /** Another thread sends while the start still waits for the brokers. */
    @Test
    void sendDoesNotWaitForTheClusterId(ReferenceCluster kafka) throws Exception {
        Outbox standby = Outbox.builder(shop.database, kafka.bootstrapServers(), shop.name)
                .build();
        FaultRule unanswered =
                kafka.faults().on(ApiKey.DESCRIBE_CLUSTER).everyTime().hold();
        try (standby) {
            var start = CompletableFuture.runAsync(standby::start, OWN_THREAD);
            Shop.await(standby::isRunning);

            shop.send(standby, List.of("b"));

            unanswered.awaitHit();
            assertThat(start).isNotDone();
            unanswered.release();
            start.join();
        }
        assertThat(shop.valuesUntil(shop.payments, "b")).containsExactly("a", "b");
    }

    @Test
    void anOutboxOfAnotherClusterTakesOverFromAKilledRelay() throws Exception {
        String killed = shop.query("SELECT owner_id FROM #relay").get(0);
        application.close();
        shop.execute("UPDATE #relay SET owner_id = '" + killed + "'");

        try (ReferenceCluster other = ReferenceCluster.start();
                Outbox second = outboxOf(other)) {
            assertSends(second, other);
        }
    }

    @Test
    void oneClusterIsNotCalledAnotherEvenWithoutThePositionTopic() throws Exception {
        shop.admin.deleteTopics(List.of(shop.name)).all().get();
        AtomicInteger looks = new AtomicInteger();
        Outbox standby = shop.outbox(shop.database(ObservedDataSource.of(shop.pool, step -> {
            if (step.equals("after commit") && ObservedDataSource.isCalledBy("relayRow")) {
                looks.incrementAndGet();
            }
        })));
        Shop.await(() -> looks.get() > 3);

        assertThat(standby.failure()).isEmpty();
        try (Connection request = shop.pool.getConnection()) {
            request.setAutoCommit(false);
            standby.send(request, shop.payments, "b", "b");
            request.rollback();
        }
    }

    @Test
    void aSecondUrlOfTheDatabaseOfTheRelayIsAccepted() throws Exception {
        Server server = Server.createTcpServer("-tcpPort", "0").start();
        try (Connection connection =
                DriverManager.getConnection("jdbc:h2:tcp://localhost:" + server.getPort() + "/mem:shared")) {
            connection.setAutoCommit(false);
            application.send(connection, shop.payments, "b", "b");
            connection.commit();
        } finally {
            server.stop();
        }

        assertThat(shop.valuesUntil(shop.payments, "b")).containsExactly("a", "b");
    }

    private Outbox outboxOf(ReferenceCluster other) {
        other.createTopics(shop.payments.name());
        return shop.outbox(shop.database, builder -> builder.property("bootstrap.servers", other.bootstrapServers()));
    }

    private void assertSends(Outbox outbox, ReferenceCluster cluster) throws Exception {
        shop.send(outbox, List.of("c"));
        shop.awaitEmpty("outbox");
        assertThat(cluster.records(shop.payments.name())).singleElement().matches(sent -> "c".equals(sent.value()));
    }
}
