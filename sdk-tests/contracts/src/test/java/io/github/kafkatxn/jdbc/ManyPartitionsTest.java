package io.github.kafkatxn.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.Fault;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionalProducer;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The checks of a database transform need no request or connection for each partition. */
@WithKafka // The counts are those of one broker.
@Tag("exhaustive")
@SuppressWarnings("NullAway.Init")
class ManyPartitionsTest {
    private static final int PARTITIONS = 60;

    private ReferenceCluster kafka;
    private Shop shop;

    @BeforeEach
    void openShop(ReferenceCluster cluster) throws Exception {
        kafka = cluster;
        shop = new Shop(kafka.bootstrapServers(), "jdbc:h2:mem:many;DB_CLOSE_DELAY=-1");
        shop.admin
                .createPartitions(Map.of(shop.orders.name(), NewPartitions.increaseTo(PARTITIONS)))
                .all()
                .get();
    }

    @AfterEach
    void closeShop() {
        shop.close();
    }

    @Test
    void oneDescriptionServesAllPartitionsOfAPoll() {
        startAndApplyFirstOrders();
        FaultRule fetches =
                kafka.faults().on(ApiKey.FETCH).fromClients().everyTime().hold();
        fetches.awaitHit();
        orderInEachPartition();
        FaultRule lagReports = lagReports();
        FaultRule descriptions = describeOrders().everyTime().observe();

        fetches.remove();

        awaitApplied(2 * PARTITIONS);
        // One report may be between its two requests.
        assertThat(descriptions.hits() - lagReports.hits()).isLessThanOrEqualTo(2);
    }

    /** The topic may have been created again between that request and the poll. */
    @Test
    void aDescriptionDoesNotServeARecordThatWasPolledAfterItsRequest() {
        Processor processor = startAndApplyFirstOrders();
        lagReports().awaitHit();
        FaultRule first = describeOrders().holdAnswer();
        shop.order(0, List.of("early"));
        first.awaitHit();
        shop.order(1, List.of("late"));
        assertThat(kafka.records(shop.orders.name())).hasSize(PARTITIONS + 2);
        // The consumer sends the last of these requests after the poll that has returned the record.
        kafka.faults().on(ApiKey.FETCH).fromClients().everyTime().observe().awaitHits(4);
        FaultRule second = describeOrders().everyTime().observe();

        first.release();

        awaitApplied(PARTITIONS + 2);
        assertThat(second.hits()).isPositive();
        assertThat(processor.stopReason()).isEmpty();
    }

    /** In each partition, a marker lies between the position in the database and the next record. */
    @Test
    void theSearchesOfARestartShareTheirConnections() {
        startAndApplyFirstOrders().close();
        orderInEachPartition();
        FaultRule connections =
                kafka.faults().on(ApiKey.API_VERSIONS).everyTime().observe();

        shop.start(shop.processor(shop.database, shop::pay).parallelism(4));

        awaitApplied(2 * PARTITIONS);
        assertThat(connections.hits()).isLessThanOrEqualTo(45);
    }

    /** A lane also describes the topic before each report of its lag. */
    private FaultRule lagReports() {
        return kafka.faults().on(ApiKey.LIST_OFFSETS).everyTime().observe();
    }

    private Fault describeOrders() {
        return kafka.faults().on(ApiKey.DESCRIBE_TOPIC_PARTITIONS).topic(shop.orders.name());
    }

    private Processor startAndApplyFirstOrders() {
        orderInEachPartition();
        Processor processor =
                shop.start(shop.processor(shop.database, shop::pay).parallelism(4));
        kafka.awaitLagZero(shop.name, Shop.TIMEOUT, shop.orders.name());
        return processor;
    }

    private void awaitApplied(int orders) {
        Shop.await(() -> shop.applied().size() == orders);
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The commit returns the failure.
    private void orderInEachPartition() {
        var settings = ProducerSettings.builder()
                .bootstrapServers(kafka.bootstrapServers())
                .transactionalId(shop.name + "-all")
                .build();
        try (var producer = TransactionalProducer.create(settings, StringSerializer::new, StringSerializer::new)) {
            var transaction = producer.init().orElseThrow().beginTransaction().orElseThrow();
            for (int partition = 0; partition < PARTITIONS; partition++) {
                transaction.send(new ProducerRecord<>(shop.orders.name(), partition, "key", "order"));
            }
            transaction.commit().orElseThrow();
        }
        // This call waits for the markers.
        assertThat(kafka.records(shop.orders.name())).isNotEmpty();
    }
}
