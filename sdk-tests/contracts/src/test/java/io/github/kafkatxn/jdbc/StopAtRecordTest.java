package io.github.kafkatxn.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorListener;
import io.github.kafkatxn.processor.StopReason;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

/** A processor stops at a record. The database must apply no later record of its partition. */
@WithKafka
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
}
