package io.github.kafkatxn.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.contract.support.MisroutingProxy;
import io.github.kafkatxn.contract.support.WithThreeNodes;
import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A row reaches its own cluster once, despite a former leader or another outbox on the same tables. */
@WithThreeNodes
class OutboxDestinationTest {
    @AutoClose
    private Shop shop;

    private Outbox first;

    @BeforeEach
    void sendOneRow(ReferenceCluster kafka) throws Exception {
        shop = new Shop(kafka.bootstrapServers(), "jdbc:h2:mem:shop;DB_CLOSE_DELAY=-1");
        first = shop.outbox(shop.database);
        shop.send(first, List.of("a"));
        shop.awaitEmpty("outbox");
    }

    @Test
    void aFormerLeaderThatHasMissedACommitCausesNoDuplicate(ReferenceCluster kafka) throws Exception {
        long oldEnd = kafka.state().endOffset(new TopicPartition(shop.name, 0));
        FaultRule stale = kafka.faults()
                .on(ApiKey.LIST_OFFSETS)
                .once()
                .changeAnswer(
                        ListOffsetsResponseData.class,
                        answer -> answer.topics()
                                .forEach(
                                        topic -> topic.partitions().forEach(partition -> partition.setOffset(oldEnd))));
        FaultRule hiddenCommit = kafka.faults()
                .on(ApiKey.END_TXN)
                .once()
                .changeAnswer(EndTxnResponseData.class, answer -> answer.setErrorCode(Errors.PRODUCER_FENCED.code()));

        shop.send(first, List.of("b"));
        hiddenCommit.awaitHit();
        stale.awaitHit();
        shop.send(first, List.of("c"));

        assertThat(shop.valuesUntil(shop.payments, "c")).containsExactly("a", "b", "c");
    }

    /** The cluster has one node, so the relay has no other address. */
    @Test
    @WithKafka
    void aRelayWhoseAddressLeadsToAnotherClusterStopsAndARestartSendsItsRows(ReferenceCluster kafka) throws Exception {
        first.close();
        try (ReferenceCluster other = ReferenceCluster.start();
                MisroutingProxy proxy = new MisroutingProxy(kafka)) {
            other.createTopics(shop.payments.name());
            Outbox moved = shop.outbox(
                    shop.database,
                    builder -> builder.property("bootstrap.servers", proxy.address(0))
                            .property("delivery.timeout.ms", 3_000));
            shop.send(moved, List.of("b"));
            shop.awaitEmpty("outbox");

            proxy.advertised().get(0).die();
            proxy.advertised().get(0).leadTo(other.bootstrapServers());
            shop.send(moved, List.of("c"));
            Shop.await(() -> moved.failure().toString().contains("has stopped"));

            assertThat(moved.failure().orElseThrow()).hasMessageContainingAll("instead of", "restart the application");
            assertThat(other.records(shop.payments.name())).isEmpty();
            moved.close();
        }
        shop.outbox(shop.database);

        assertThat(shop.valuesUntil(shop.payments, "c")).containsExactly("a", "b", "c");
    }

    @Test
    void anOutboxRefusesRecordsWhileItsTablesBelongToAnotherCluster() throws Exception {
        try (ReferenceCluster other = ReferenceCluster.start();
                Outbox second = Outbox.builder(shop.database, other.bootstrapServers(), "second")
                        .start()) {
            other.createTopics(shop.payments.name());
            Shop.await(() -> second.failure().isPresent());

            assertThatThrownBy(() -> shop.send(second, List.of("refused")))
                    .hasMessageContainingAll("another Kafka cluster", shop.name, "table prefix")
                    .matches(SqlErrors::isTemporary, "is not the fault of a record");

            first.close();
            shop.execute("DELETE FROM #relay");
            Shop.await(() -> second.failure().isEmpty());
            shop.send(second, List.of("b"));
            shop.awaitEmpty("outbox");
            assertThat(other.records(shop.payments.name())).singleElement().matches(sent -> "b".equals(sent.value()));
        }
    }

    @Test
    void twoNamesOnOneClusterShareTheRelayOfTheOwner(ReferenceCluster kafka) throws Exception {
        try (Outbox second = Outbox.builder(shop.database, kafka.bootstrapServers(), "second")
                .start()) {
            Shop.await(() -> second.failure().isPresent());

            shop.send(second, List.of("b"));

            assertThat(shop.valuesUntil(shop.payments, "b")).containsExactly("a", "b");
        }
    }
}
