package io.github.kafkatxn.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.contract.support.LongResponse;
import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.contract.support.WithThreeNodes;
import io.github.kafkatxn.processor.RejectedRecordException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The exception of a stored dead letter stays in memory until Kafka's commit too. */
@WithThreeNodes
@Tag("exhaustive")
class LongRejectionsTest {
    private static final int RECORDS = 40;

    @Test
    void fewStoredLettersWithLongMessagesWaitForASlowCommit(ReferenceCluster kafka) throws Exception {
        try (Shop shop = new Shop(kafka.bootstrapServers(), "jdbc:h2:mem:rejections;DB_CLOSE_DELAY=-1")) {
            shop.order(0, Shop.numbered("order", RECORDS));
            kafka.faults().on(ApiKey.END_TXN).fromClients().times(2).delay(Duration.ofMillis(500));
            var rejection = new RejectedRecordException("status 422", new LongResponse(10_000_000));
            ProcessorEvents events = new ProcessorEvents();
            AtomicLong mostWaiting = new AtomicLong();

            shop.start(shop.processor(shop.database, (connection, order, outputs) -> {
                        mostWaiting.accumulateAndGet(
                                order.offset() + 1 - events.deadLetters().size(), Math::max);
                        throw rejection;
                    })
                    .listener(events));

            Shop.await(() -> events.deadLetters().size() == RECORDS);
            assertThat(mostWaiting.get()).isBetween(1L, 12L);
        }
    }
}
