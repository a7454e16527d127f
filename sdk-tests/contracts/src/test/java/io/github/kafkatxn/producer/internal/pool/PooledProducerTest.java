package io.github.kafkatxn.producer.internal.pool;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProducerFixture;
import io.github.kafkatxn.internal.time.Deadline;
import io.github.kafkatxn.result.BatchResult;
import io.github.kafkatxn.result.BatchResult.Committed;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.junit.jupiter.api.Test;

/** A pool keeps a transaction timeout that the application has set, so only here can the usual one be a second. */
@OnCluster(REFERENCE)
class PooledProducerTest extends ProducerFixture {
    private static final Duration LONG = Duration.ofSeconds(30);
    private static final int USUAL_MILLIS = 1_000;

    private final BatchQueue queue = new BatchQueue(1, "the test cluster");

    @Test
    void aCallThatNeedsALongTransactionGetsItForAMinute() {
        String out = probe().createTopic(unique("out"), 1, 3);
        AtomicLong nanos = new AtomicLong();
        var settings =
                settings().transactionTimeout(Duration.ofMillis(USUAL_MILLIS)).build();
        var producer = new PooledProducer(queue, new PoolTimeouts(true, nanos::get), settings, false);
        FaultRule tooSlow = cluster()
                .faults()
                .on(ApiKey.PRODUCE)
                .topic(out)
                .where(ProduceRequestData.class, produce -> produce.timeoutMs() < USUAL_MILLIS)
                .everyTime()
                .dropBeforeHandling();
        producer.start();
        try {
            assertThat(commit(out)).isInstanceOf(Committed.class);
            assertThat(tooSlow.hits()).isPositive();
            tooSlow.remove();
            FaultRule usualInit = cluster()
                    .faults()
                    .on(ApiKey.INIT_PRODUCER_ID)
                    .where(InitProducerIdRequestData.class, init -> init.transactionTimeoutMs() == USUAL_MILLIS)
                    .observe();

            nanos.addAndGet(Duration.ofMinutes(1).toNanos());

            assertThat(commit(out)).isInstanceOf(Committed.class);
            assertThat(usualInit.hits()).isPositive();
        } finally {
            queue.stop();
            producer.close(LONG);
        }
    }

    private BatchResult commit(String topic) {
        return queue.commit(List.of(new ProducerRecord<>(topic, new byte[1])), Deadline.in(LONG));
    }
}
