package io.github.kafkatxn.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.contract.support.WithThreeNodes;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorListener;
import io.github.kafkatxn.processor.StopReason;
import java.sql.SQLTimeoutException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;

/** A processor stops at a record. The database must apply no later record of its partition. */
@WithThreeNodes
class StopAtRecordTest {
    @Test
    void theDatabaseDoesNotSkipTheRecord(ReferenceCluster kafka) throws Exception {
        AtomicReference<Thread> worker = new AtomicReference<>();
        CountDownLatch laneWaits = new CountDownLatch(1);
        // The thread of the lane notices the stop only after the worker has ended, or waits for records.
        ProcessorListener slowLane = new ProcessorListener() {
            private volatile boolean stopping;

            @Override
            public void onStopping(StopReason reason) {
                stopping = true;
            }

            @Override
            public void onLag(int lane, long offsets) {
                Thread thread = worker.get();
                if (thread != null) {
                    laneWaits.countDown();
                    Shop.await(() -> stopping && (!thread.isAlive() || thread.getState() == Thread.State.WAITING));
                }
            }
        };
        try (Shop shop = new Shop(kafka.bootstrapServers(), "jdbc:h2:mem:stop")) {
            shop.order("a", "bad", "b");
            Processor processor = shop.start(ExactlyOnceProcessor.builder(kafka.bootstrapServers(), shop.name)
                    .listener(slowLane)
                    .on(shop.orders, JdbcTransform.of(shop.database, (connection, order, outputs) -> {
                        worker.set(Thread.currentThread());
                        laneWaits.await();
                        shop.pay(connection, order, outputs);
                    })));

            assertThat(processor.awaitStop(Shop.TIMEOUT)).map(StopReason::kind).contains(StopReason.Kind.POISON_RECORD);
            assertThat(shop.applied()).containsExactly("a");
        }
    }

    @Test
    void aGroupIdThatDoesNotFitIntoTheTablesStopsTheProcessor(ReferenceCluster kafka) throws Exception {
        try (Shop shop = new Shop(kafka.bootstrapServers(), "jdbc:h2:mem:long")) {
            shop.order("a");
            Processor processor = shop.start(ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "g".repeat(256))
                    .deadLetterTopic(shop.deadLetters.name())
                    .on(shop.orders, JdbcTransform.of(shop.database, shop::pay)));

            assertThat(processor.awaitStop(Shop.TIMEOUT).orElseThrow().toString())
                    .startsWith("CONFIGURATION: ")
                    .contains("The group id has 256 characters", "at most 255");
        }
    }

    @Test
    void aSlowStatementIsNoOutageOfEarlierRecords(ReferenceCluster kafka) throws Exception {
        AtomicInteger outages = new AtomicInteger();
        try (Shop shop = new Shop(kafka.bootstrapServers(), "jdbc:h2:mem:slow")) {
            shop.order(0, Shop.numbered("order", 30));
            Processor processor = shop.start(shop.processor(shop.database, (connection, order, outputs) -> {
                        if (order.offset() == 29) {
                            throw new SQLTimeoutException("too slow");
                        }
                    })
                    .listener(new ProcessorListener() {
                        @Override
                        public void onOutageStarted(int lane, Throwable cause) {
                            outages.addAndGet(cause.getCause() instanceof SQLTimeoutException ? 1 : 0);
                        }
                    }));

            Shop.await(() -> shop.query("SELECT next_offset FROM #positions").contains("29") && outages.get() > 0);
            processor.close();
            assertThat(outages).hasValue(1);
        }
    }

    @Test
    void aPauseEndsTheDatabaseTransaction(ReferenceCluster kafka) throws Exception {
        CompletableFuture<ExactlyOnceProcessor> processor = new CompletableFuture<>();
        try (Shop shop = new Shop(kafka.bootstrapServers(), "jdbc:h2:mem:pause")) {
            shop.order(0, Shop.numbered("order", 30));
            processor.complete((ExactlyOnceProcessor) shop.start((connection, order, outputs) -> {
                shop.pay(connection, order, outputs);
                if (order.offset() == 9) {
                    processor.get().pause();
                }
            }));

            Shop.await(() -> shop.applied().contains("order9"));
            assertThat(shop.applied()).hasSize(10);
        }
    }

    @Test
    void noTransformStartsIfTheProcessorStopsWhileItWaitsForTheDatabase(ReferenceCluster kafka) throws Exception {
        CompletableFuture<Processor> processor = new CompletableFuture<>();
        try (Shop shop = new Shop(kafka.bootstrapServers(), "jdbc:h2:mem:wait")) {
            shop.order("a");
            DataSource stopping =
                    ObservedDataSource.of(shop.pool, step -> processor.get().stop());
            processor.complete(shop.start(shop.processor(shop.database(stopping), shop::pay)));

            assertThat(processor.get().awaitStop(Shop.TIMEOUT)).isPresent();
            assertThat(shop.applied()).isEmpty();
        }
    }
}
