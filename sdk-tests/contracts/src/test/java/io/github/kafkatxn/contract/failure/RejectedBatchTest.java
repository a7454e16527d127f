package io.github.kafkatxn.contract.failure;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.WithThreeNodes.REPLICAS;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.contract.support.WithThreeNodes;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.producer.TransactionListener;
import io.github.kafkatxn.producer.TransactionStats;
import io.github.kafkatxn.result.Operation;
import io.github.kafkatxn.result.TxnError;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** When the processor calls the transform again for each record of a batch, and when it does not. */
@WithThreeNodes
@Timeout(180)
@Tag("exhaustive")
class RejectedBatchTest {
    private static final Topic<String, String> IN = Topic.of("in", Serdes::String, Serdes::String);
    private static final Topic<String, String> OUT = Topic.of("out", Serdes::String, Serdes::String);

    @Test
    void itsRecordsAreTransformedAgainWithoutAnotherCommit(ReferenceCluster kafka) {
        kafka.createTopics("in:1", "out:1");
        kafka.produce("in", null, "a");
        kafka.produce("in", null, "b");
        kafka.faults().on(ApiKey.PRODUCE).topic("out").everyTime().answerWith(Errors.INVALID_RECORD);
        // A commit would wake the worker too.
        kafka.faults().on(ApiKey.TXN_OFFSET_COMMIT).once().answerWith(Errors.COORDINATOR_LOAD_IN_PROGRESS);
        kafka.faults().on(ApiKey.TXN_OFFSET_COMMIT).everyTime().answerWith(Errors.UNKNOWN_MEMBER_ID);
        FirstCommit first = new FirstCommit();

        try (var processor = ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "g")
                .producerProperty("transaction.timeout.ms", 60_000)
                .transactionListener(first)
                .onBatch(IN, (records, outputs) -> {
                    if (records.size() == 1) {
                        kafka.faults().clear();
                        outputs.send(OUT, null, records.get(0).value());
                        return;
                    }
                    first.waiting.get(60, TimeUnit.SECONDS);
                    // A lane has at most 64 MiB for outputs.
                    for (int i = 0; i < 68; i++) {
                        outputs.send(OUT, null, "x".repeat(1_000_000));
                    }
                })
                .build()) {
            processor.start();
            kafka.awaitLagZero("g");
        }

        assertThat(kafka.records("out")).extracting(TopicRecord::value).containsExactly("a", "b");
    }

    @Test
    void aBatchWithEndlessOutputsContinuesOneByOne(ReferenceCluster kafka) {
        kafka.createTopics("in:1", "out:1");
        kafka.produce("in", null, "a");
        kafka.produce("in", null, "b");
        String large = "x".repeat(100_000);

        try (var processor = ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "g")
                .onBatch(IN, (records, outputs) -> {
                    while (records.size() > 1) {
                        outputs.send(OUT, null, large);
                    }
                    outputs.send(OUT, null, records.get(0).value());
                })
                .build()) {
            processor.start();
            kafka.awaitLagZero("g");
        }

        assertThat(kafka.records("out")).extracting(TopicRecord::value).containsExactly("a", "b");
    }

    @Test
    void aBatchThatIsTooLargeForSlowBrokersContinuesOneByOne(ReferenceCluster kafka) {
        kafka.createTopics("in:1", "out:1");
        List<String> keys = IntStream.range(0, 100).mapToObj(Integer::toString).toList();
        keys.forEach(key -> kafka.produce("in", key, "order"));
        kafka.faults().on(ApiKey.PRODUCE).topic("out").everyTime().delay(Duration.ofSeconds(1));
        String large = "x".repeat(1_000);

        try (CapturedLog log = new CapturedLog();
                var processor = withShortDelivery(kafka)
                        .onBatch(IN, (records, outputs) -> {
                            if (records.size() == 1) {
                                kafka.faults().clear();
                            }
                            records.forEach(record -> outputs.send(OUT, record.key(), large));
                        })
                        .build()) {
            processor.start();
            kafka.awaitLagZero("g");
            assertThat(log.lines("was not committed; trying again")).isNotEmpty();
        }

        assertThat(kafka.records("out")).extracting(TopicRecord::key).isEqualTo(keys);
    }

    @Test
    void onlyTheRecordWhoseOutputsAreSlowIsReported(ReferenceCluster kafka) {
        kafka.createTopics("in:1", "other:1", "out:1", "slow:1");
        kafka.produce("in", null, "a");
        kafka.produce("in", null, "b");
        kafka.produce("other", null, "c");
        kafka.faults().on(ApiKey.PRODUCE).topic("slow").everyTime().delay(Duration.ofSeconds(1));
        Topic<String, String> slow = Topic.of("slow", Serdes::String, Serdes::String);
        CompletableFuture<Boolean> otherCalled = new CompletableFuture<>();
        AtomicInteger batchCalls = new AtomicInteger();

        try (CapturedLog log = new CapturedLog();
                var processor = withShortDelivery(kafka)
                        .parallelism(2)
                        .onBatch(IN, (records, outputs) -> {
                            batchCalls.incrementAndGet();
                            otherCalled.get();
                            outputs.send(OUT, null, "paid");
                        })
                        .on(Topic.of("other", Serdes::String, Serdes::String), (record, outputs) -> {
                            IntStream.range(0, 30).forEach(i -> outputs.send(slow, null, "x".repeat(1_000)));
                            otherCalled.complete(true);
                        })
                        .build()) {
            processor.start();
            eventually("two warnings")
                    .until(() ->
                            log.lines("outputs of other-0 offset 0 in time").size() > 1);
            kafka.faults().clear();
            kafka.awaitLagZero("g");
        }

        assertThat(kafka.records("slow")).hasSize(30);
        assertThat(batchCalls).hasValue(1);
    }

    /** Each abort needs half of the transaction timeout, which cannot grow. */
    @Test
    @WithKafka(
            nodes = 3,
            properties = {REPLICAS, "transaction.max.timeout.ms=4000"})
    void aRejectedOutputIsFoundAlthoughTheBrokersAreSlow(ReferenceCluster kafka) {
        kafka.createTopics("in:1", "out:1", "dead:1");
        kafka.produce("in", null, "a");
        kafka.faults().on(ApiKey.PRODUCE).topic("out").everyTime().answerWith(Errors.INVALID_RECORD);
        kafka.faults().on(ApiKey.END_TXN).everyTime().delay(Duration.ofMillis(2_100));

        try (var processor = ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "g")
                .producerProperty("transaction.timeout.ms", 4_000)
                .producerProperty("max.block.ms", 4_000)
                .deadLetterTopic("dead")
                .maxAttempts(1)
                .on(IN, (record, outputs) -> outputs.send(OUT, null, "invalid"))
                .build()) {
            processor.start();
            kafka.awaitLagZero("g");
        }

        assertThat(kafka.records("dead")).extracting(TopicRecord::value).containsExactly("a");
    }

    /** Each output of 1,000 bytes needs its own request, and the timeouts cannot grow. */
    private static ProcessorBuilder<ExactlyOnceProcessor> withShortDelivery(ReferenceCluster kafka) {
        return ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "g")
                .producerProperty("batch.size", 1_000)
                .producerProperty("transaction.timeout.ms", 60_000)
                .producerProperty("delivery.timeout.ms", 4_000)
                .producerProperty("request.timeout.ms", 3_500);
    }

    @Test
    void aBatchThatHasOnlyWaitedForASlowCommitIsNotDivided(ReferenceCluster kafka) {
        kafka.createTopics("in:1", "out:1");
        kafka.produce("in", null, "a");
        kafka.produce("in", null, "b");
        FaultRule outage = kafka.faults().on(ApiKey.END_TXN).everyTime().answerWith(Errors.COORDINATOR_NOT_AVAILABLE);
        ProcessorEvents events = new ProcessorEvents();
        AtomicInteger calls = new AtomicInteger();

        try (var processor = ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "g")
                .producerProperty("transaction.timeout.ms", 10_000)
                .listener(events)
                .onBatch(IN, (records, outputs) -> {
                    eventually("the commit of the start offset").until(() -> outage.hits() > 0);
                    calls.incrementAndGet();
                    records.forEach(record -> outputs.send(OUT, null, record.value()));
                })
                .build()) {
            processor.start();
            eventually("a failed commit").until(() -> !events.repeats().isEmpty());
            outage.remove();
            kafka.awaitLagZero("g");
        }

        assertThat(kafka.records("out")).extracting(TopicRecord::value).containsExactly("a", "b");
        assertThat(calls).hasValue(1);
    }

    @Test
    void aBatchThatFailsDuringTheStopAnnouncesNoRetry(ReferenceCluster kafka) throws Exception {
        kafka.createTopics("in:1");
        kafka.produce("in", null, "a");
        kafka.produce("in", null, "b");
        CompletableFuture<Boolean> called = new CompletableFuture<>();
        CompletableFuture<Boolean> poolOpen = new CompletableFuture<>();

        try (CapturedLog log = new CapturedLog()) {
            try (var processor = ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "g")
                    .onBatch(IN, (records, outputs) -> {
                        called.complete(true);
                        poolOpen.get();
                    })
                    .build()) {
                processor.start();
                called.get();
                processor.stop();
                poolOpen.completeExceptionally(new IllegalStateException("the pool is closed"));
            }
            assertThat(log.lines("one by one")).isEmpty();
        }
    }

    /**
     * The commit of the first offset fails only after the transaction of the batch has ended. So the worker looks at
     * the rejected records before they are the next ones to send.
     */
    private static final class FirstCommit implements TransactionListener {
        final CompletableFuture<Boolean> waiting = new CompletableFuture<>();
        private final CompletableFuture<Boolean> batchEnded = new CompletableFuture<>();

        @Override
        public void onRetry(String transactionalId, Operation operation, Throwable cause) {
            if (operation == Operation.SEND_OFFSETS) {
                waiting.complete(true);
                batchEnded.orTimeout(60, TimeUnit.SECONDS).join();
            }
        }

        @Override
        public void onEnd(String transactionalId, Outcome outcome, TransactionStats stats, Optional<TxnError> error) {
            batchEnded.complete(true);
        }
    }
}
