package io.github.kafkatxn.contract.processor;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.contract.support.Databases;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.contract.support.ProcessorFixture;
import io.github.kafkatxn.jdbc.JdbcTransform;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.OutageException;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.WaitReason;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Test;

/** A rate limit and a refusal of all records hold back every lane of a processor. */
@OnCluster(REFERENCE)
class RateLimitTest extends ProcessorFixture {
    @Test
    void allLanesShareTheLimitAndAHigherOneAppliesAtOnce() {
        Topics topics = topics(4);
        feedAll(topics, 25);
        AtomicInteger calls = new AtomicInteger();
        ExactlyOnceProcessor processor = start(withDefaults(topics)
                .lanes(2)
                .parallelism(4)
                .rateLimit(1.0 / 3_600)
                .on(topics.input(), (record, outputs) -> {
                    calls.incrementAndGet();
                    topics.copy().transform(record, outputs);
                }));

        awaitReasonOfAllPartitions(processor, topics, WaitReason.RATE_LIMIT);
        assertThat(calls).hasValue(1);
        assertThatThrownBy(() -> processor.setRateLimit(0)).hasMessageContaining("rateLimit=0.0 must be above 0");
        processor.setRateLimit(1_000);

        assertCopied(topics);
    }

    @Test
    void aRefusalOfAllRecordsHoldsAlsoThePartitionsOfOtherLanes() {
        Topics topics = topics(4);
        feed(topics, 0, 1);
        AtomicInteger calls = new AtomicInteger();
        ProcessorEvents events = new ProcessorEvents();
        ExactlyOnceProcessor processor =
                start(withDefaults(topics).lanes(2).listener(events).on(topics.input(), (record, outputs) -> {
                    calls.incrementAndGet();
                    throw OutageException.forAllRecords("429", null, Duration.ofHours(1));
                }));
        whileRunning(processor, () -> !events.outages().isEmpty());

        feedAll(topics, 5);

        awaitReasonOfAllPartitions(processor, topics, WaitReason.OUTAGE);
        assertThat(calls).hasValue(1);
    }

    @Test
    void aRefusalOfABatchHoldsAllRecordsAtOnce() {
        Topics topics = topics(1);
        AtomicInteger calls = new AtomicInteger();

        awaitRefusal(topics, withDefaults(topics).onBatch(topics.input(), (records, outputs) -> {
            calls.incrementAndGet();
            throw OutageException.forAllRecords("429", null, Duration.ofHours(1));
        }));

        assertThat(calls).hasValue(1);
    }

    @Test
    void aRefusedBatchIsRepeatedWithAllItsRecords() {
        Topics topics = topics(1);
        feed(topics, 0, 600);
        List<List<Long>> calls = new CopyOnWriteArrayList<>();

        start(withDefaults(topics).onBatch(topics.input(), (records, outputs) -> {
            calls.add(records.stream().map(ConsumerRecord::offset).toList());
            if (calls.size() % 2 == 1) {
                throw OutageException.forAllRecords("429", null, Duration.ofMillis(10));
            }
            for (var record : records) {
                topics.copy().transform(record, outputs);
            }
        }));

        assertCopied(topics);
        for (int refused = 0; refused < calls.size(); refused += 2) {
            assertThat(calls.get(refused + 1)).containsAll(calls.get(refused));
        }
    }

    @Test
    void aRefusalWithinADatabaseTransactionHoldsAllRecordsAtOnce() throws SQLException {
        Topics topics = topics(1);
        AtomicInteger calls = new AtomicInteger();
        JdbcTransform<String, String> transform =
                JdbcTransform.of(Databases.create(), (connection, record, outputs) -> {
                    if (calls.incrementAndGet() >= 4) {
                        throw OutageException.forAllRecords("429", null, Duration.ofHours(1));
                    }
                });

        awaitRefusal(topics, withDefaults(topics).on(topics.input(), transform));

        assertThat(calls).hasValue(4);
    }

    private void awaitRefusal(Topics topics, ProcessorBuilder<ExactlyOnceProcessor> builder) {
        feed(topics, 0, 20);
        ProcessorEvents events = new ProcessorEvents();
        ExactlyOnceProcessor processor = start(builder.listener(events));
        whileRunning(processor, () -> !events.outages().isEmpty());
        awaitReasonOfAllPartitions(processor, topics, WaitReason.OUTAGE);
    }

    private static void awaitReasonOfAllPartitions(ExactlyOnceProcessor processor, Topics topics, WaitReason reason) {
        eventually("the status " + reason).untilAsserted(() -> {
            List<WaitReason> reasons = processor.status().stream()
                    .map(status ->
                            status.waiting() == null ? null : status.waiting().reason())
                    .toList();
            assertThat(reasons).hasSize(topics.partitions()).containsOnly(reason);
        });
    }
}
