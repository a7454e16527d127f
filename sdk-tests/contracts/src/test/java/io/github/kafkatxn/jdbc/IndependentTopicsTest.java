package io.github.kafkatxn.jdbc;

import static io.github.kafkatxn.contract.support.WithThreeNodes.REPLICAS;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.contract.support.WithThreeNodes;
import io.github.kafkatxn.processor.Topic;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An outbox whose other topics continue while one topic waits. */
@WithKafka(
        nodes = 3,
        properties = {REPLICAS, "auto.create.topics.enable=false"})
class IndependentTopicsTest {
    @AutoClose
    private Shop shop;

    @BeforeEach
    void openShop(ReferenceCluster kafka) throws Exception {
        shop = new Shop(kafka.bootstrapServers(), "jdbc:h2:mem:shop;DB_CLOSE_DELAY=-1");
    }

    @Test
    @Tag("exhaustive")
    void byDefaultAllTopicsWaitAndTheFailureNamesTheSetting(ReferenceCluster kafka) throws Exception {
        Outbox outbox = shop.outbox(shop.database, builder -> builder.property("max.block.ms", 1_000));
        shop.send(outbox, shop.topic("missing"), List.of("1"), List.of());
        shop.send(outbox, List.of("a"));

        Shop.await(() -> outbox.failure().toString().contains("All later rows wait"));

        assertThat(outbox.failure().orElseThrow()).hasMessageContaining("independentTopics(true)");
        assertThat(kafka.records(shop.payments.name())).isEmpty();
        shop.execute("DELETE FROM #outbox");
    }

    @Test
    @Tag("exhaustive")
    void aMissingTopicKeepsItsOrderAcrossATakeover() throws Exception {
        Topic<String, String> late = shop.topic("late");
        Outbox first = start();
        shop.send(first, late, List.of("1", "2"), List.of());
        shop.send(first, List.of("a"));
        shop.valuesUntil(shop.payments, "a");
        first.close();
        Outbox second = start();
        shop.send(second, late, List.of("3"), List.of());
        shop.send(second, List.of("b"));

        assertThat(shop.valuesUntil(shop.payments, "b")).containsExactly("a", "b");
        assertThat(second.failure().orElseThrow())
                .hasMessageContainingAll(late.name(), "the row with id 1 ", "create the topic");

        shop.create(late, 1, Map.of());
        shop.send(second, late, List.of("4"), List.of());
        assertThat(shop.valuesUntil(late, "4")).containsExactly("1", "2", "3", "4");
        Shop.await(() -> second.failure().isEmpty());
    }

    @Test
    void theRowsBeforeAMissingPartitionAreSent() throws Exception {
        Outbox outbox = start();
        shop.database.inTransaction(sql -> {
            for (String value : List.of("a", "b", "missing", "c")) {
                int partition = value.equals("missing") ? 9 : 0;
                outbox.send(
                        sql.connection(),
                        shop.orders,
                        new ProducerRecord<>(shop.orders.name(), partition, "key", value));
            }
            return true;
        });
        shop.send(outbox, List.of("other"));

        shop.valuesUntil(shop.payments, "other");
        assertThat(shop.valuesUntil(shop.orders, "b")).containsExactly("a", "b");
        assertThat(outbox.failure().orElseThrow()).hasMessageContaining("no partition 9");
    }

    @Test
    void aRowThatKafkaRejectsWaitsUntilItsTopicTakesIt(ReferenceCluster kafka) throws Exception {
        FaultRule refusal = kafka.faults()
                .on(ApiKey.PRODUCE)
                .topic(shop.orders.name())
                .everyTime()
                .answerWith(Errors.INVALID_RECORD);
        Outbox outbox = start();
        shop.send(outbox, shop.orders, List.of("rejected"), List.of());
        shop.send(outbox, List.of("other"));

        shop.valuesUntil(shop.payments, "other");

        Shop.await(() -> shop.query("SELECT id FROM #outbox").size() < 2);
        assertThat(shop.query("SELECT id FROM #outbox")).containsExactly("1");
        refusal.remove();
        shop.awaitEmpty("outbox");
        assertThat(kafka.records(shop.orders.name())).map(TopicRecord::value).containsExactly("rejected");
    }

    /** A new row of another topic arrives before each query of the relay for its next batch. */
    @Test
    void aHeldTopicRecoversWhileTheOutboxIsNeverEmpty() throws Exception {
        Topic<String, String> late = shop.topic("late");
        AtomicReference<Outbox> busy = new AtomicReference<>();
        Database observed = shop.database(ObservedDataSource.of(shop.pool, step -> {
            Outbox target = busy.get();
            if (target != null && step.equals("before executeQuery") && ObservedDataSource.isCalledBy("beginBatch")) {
                shop.send(target, List.of("other"));
            }
        }));
        Outbox outbox = shop.outbox(observed, builder -> builder.independentTopics(true));
        shop.send(outbox, late, List.of("1", "2"), List.of());
        Shop.await(() -> outbox.failure().toString().contains(late.name()));
        busy.set(outbox);

        shop.create(late, 1, Map.of());

        assertThat(shop.valuesUntil(late, "2")).containsExactly("1", "2");
        assertThat(outbox.failure()).isEmpty();
        busy.set(null);
        outbox.close();
    }

    @Test
    @WithThreeNodes
    void theBrokersMayCreateATopicAutomatically() throws Exception {
        Outbox outbox = start();
        shop.send(outbox, List.of("a"));
        shop.awaitEmpty("outbox");

        shop.send(outbox, shop.topic("new"), List.of("1"), List.of());
        outbox.close();

        assertThat(outbox.failure()).isEmpty();
        assertThat(shop.query("SELECT id FROM #outbox")).isEmpty();
    }

    /** The producer would wait longer for a missing topic than the test does. */
    private Outbox start() {
        return shop.outbox(
                shop.database, builder -> builder.independentTopics(true).property("max.block.ms", 600_000));
    }
}
