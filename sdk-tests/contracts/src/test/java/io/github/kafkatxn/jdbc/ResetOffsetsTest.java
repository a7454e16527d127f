package io.github.kafkatxn.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.Topic;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which partitions the message after a reset of the offsets names. The first partition always stops the processor. */
@WithKafka
@Tag("exhaustive")
@SuppressWarnings("NullAway.Init")
class ResetOffsetsTest {
    private Shop shop;
    private Topic<String, String> refunds;
    private TopicPartition other;

    @BeforeEach
    void openShop(ReferenceCluster kafka) throws Exception {
        shop = new Shop(kafka.bootstrapServers(), "jdbc:h2:mem:reset;DB_CLOSE_DELAY=-1");
        refunds = shop.topic("refunds");
        other = new TopicPartition(refunds.name(), 0);
        shop.create(refunds, 1, Map.of());
    }

    @AfterEach
    void closeShop() {
        shop.close();
    }

    @Test
    void anOffsetBehindAMarkerIsNoMismatch() throws Exception {
        payOneOfEach(builder(shop.database)).close();
        shop.resetOffsets(shop.name, Map.of(shop.firstPartition, 0L, other, 2L));

        assertThat(messageWithPausedRefunds(shop.database)).doesNotContain(refunds.name());
    }

    /** The refunds are at offsets 0 and 2. Kafka has the output of the first, and the database stores the second. */
    @ParameterizedTest
    @ValueSource(longs = {0, 1})
    void unsentOutputsAreAMismatchOnlyIfTheGroupIsBeforeAnEarlierRecord(long offset, ReferenceCluster kafka)
            throws Exception {
        Processor first = payOneOfEach(builder(shop.database));
        kafka.faults().on(ApiKey.PRODUCE).topic(shop.payments.name()).answerWith(Errors.INVALID_RECORD);
        shop.write(refunds, 0, List.of("unsent"));
        Shop.stopMessage(first);
        shop.resetOffsets(shop.name, Map.of(shop.firstPartition, 0L, other, offset));

        String message = messageWithPausedRefunds(shop.database);
        shop.paste(message.split("`", -1)[3]);

        assertThat(message.contains("the outputs of the offsets 2 to 2 of " + other))
                .as(message)
                .isEqualTo(offset == 0);
        assertThat(shop.query("SELECT next_offset FROM #outputs")).hasSize(offset == 0 ? 0 : 1);
        assertThat(shop.query("SELECT next_offset FROM #positions ORDER BY topic_name"))
                .containsExactly("-2", offset == 0 ? "-2" : "3");
    }

    @Test
    void aPartitionWhoseOffsetAdvancesDuringTheSearchIsNoMismatch() throws Exception {
        payOneOfEach(builder(shop.database)).close();
        shop.resetOffsets(shop.name, Map.of(shop.firstPartition, 0L, other, 0L));
        AtomicBoolean advanced = new AtomicBoolean();
        DataSource observed = ObservedDataSource.of(shop.pool, step -> {
            if (ObservedDataSource.isCalledBy("allWith") && !advanced.getAndSet(true)) {
                shop.commitInTransaction(other, 1);
            }
        });

        assertThat(messageWithPausedRefunds(shop.database(observed))).doesNotContain(refunds.name());
    }

    @Test
    void thePositionOfADeletedTopicOrOfOneThatTheProcessorDoesNotReadIsNoMismatch() throws Exception {
        payOneOfEach(builder(shop.database)).close();
        shop.execute("INSERT INTO #positions VALUES ('%s', '%s', 1, '%s', 7, 0)"
                .formatted(shop.name, Uuid.randomUuid(), shop.orders.name()));
        shop.resetOffsets(shop.name, Map.of(shop.firstPartition, 0L, other, 0L));

        assertThat(Shop.stopMessage(shop.start(shop::pay))).doesNotContain(refunds.name(), shop.orders.name() + "-1");
    }

    @Test
    void eachDatabaseGetsItsOwnStatement() throws Exception {
        Database second = Database.of(shop.pool).withTablePrefix(shop.name + "_second_");
        second.createTables();
        Processor first = payOneOfEach(builder(second));
        shop.awaitEmpty("second_outputs");
        first.close();
        shop.resetOffsets(shop.name, Map.of(shop.firstPartition, 0L, other, 0L));

        String[] message = Shop.stopMessage(shop.start(builder(second))).split("`", -1);
        shop.paste(message[3]);
        shop.paste(message[5]);

        assertThat(message[6]).contains("in the database of " + refunds.name());
        assertThat(shop.query("SELECT next_offset FROM #positions UNION ALL SELECT next_offset FROM #second_positions"))
                .containsExactly("-2", "-2");
    }

    @Test
    void theProcessorStopsEvenIfItCannotCheckTheOtherPartitions() throws Exception {
        payOneOfEach(builder(shop.database)).close();
        shop.resetOffset(0);
        DataSource failing = ObservedDataSource.of(shop.pool, step -> {
            if (ObservedDataSource.isCalledBy("allWith")) {
                throw new SQLException("the database is unavailable", "08001");
            }
        });

        assertThat(messageWithPausedRefunds(shop.database(failing)))
                .contains(shop.firstPartition.toString(), "Could not check the other partitions", "UPDATE");
    }

    @Test
    void onlyOneOfTheWorkersThatFindAMismatchSearchesThePartitions() throws Exception {
        payOneOfEach(builder(shop.database)).close();
        shop.resetOffsets(shop.name, Map.of(shop.firstPartition, 0L, other, 0L));
        CountDownLatch mismatches = new CountDownLatch(2);
        Set<Thread> searching = ConcurrentHashMap.newKeySet();
        Database observed = shop.database(ObservedDataSource.of(shop.pool, step -> {
            if (ObservedDataSource.isCalledBy("allWith")) {
                searching.add(Thread.currentThread());
            } else if (step.startsWith("after") && ObservedDataSource.isCalledBy("mismatch")) {
                mismatches.countDown();
                mismatches.await(Shop.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            }
        }));

        Processor processor = shop.start(shop.processor(observed, shop::pay)
                .on(refunds, JdbcTransform.of(observed, shop::pay))
                .parallelism(2));

        assertThat(Shop.stopMessage(processor)).contains(shop.firstPartition.toString(), other.toString());
        assertThat(mismatches.getCount()).isZero();
        assertThat(searching).hasSize(1);
    }

    private ProcessorBuilder<?> builder(Database ofRefunds) {
        return shop.processor(shop.database, shop::pay).on(refunds, JdbcTransform.of(ofRefunds, shop::pay));
    }

    private Processor payOneOfEach(ProcessorBuilder<?> builder) throws SQLException {
        Processor processor = shop.start(builder);
        shop.order("a");
        shop.assertPaid("a");
        shop.write(refunds, 0, List.of("b"));
        shop.assertPaid("a", "b");
        shop.awaitEmpty("outputs");
        return processor;
    }

    /** The pause leaves the refunds as they are, like those of a stopped member. */
    private String messageWithPausedRefunds(Database database) throws InterruptedException {
        try (var processor = shop.processor(database, shop::pay)
                .on(refunds, JdbcTransform.of(database, shop::pay))
                .build()) {
            processor.pause(refunds.name());
            processor.start();
            return Shop.stopMessage(processor);
        }
    }
}
