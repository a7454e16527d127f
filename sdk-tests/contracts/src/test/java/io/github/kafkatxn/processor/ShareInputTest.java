package io.github.kafkatxn.processor;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.MAP;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.processor.internal.Lane;
import io.github.kafkatxn.processor.internal.core.BufferedRecord;
import io.github.kafkatxn.processor.internal.core.LaneCore;
import io.github.kafkatxn.processor.internal.core.PartitionQueue;
import io.github.kafkatxn.processor.internal.core.PartitionRules;
import io.github.kafkatxn.processor.internal.core.Result;
import io.github.kafkatxn.processor.internal.core.TransactionContents;
import io.github.kafkatxn.processor.internal.core.failure.Fate;
import io.github.kafkatxn.processor.internal.input.Input;
import io.github.kafkatxn.processor.internal.rules.RateLimit;
import io.github.kafkatxn.processor.internal.settings.Settings;
import io.github.kafkatxn.processor.internal.shell.SharedCore;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.Serdes;
import org.assertj.core.util.introspection.FieldSupport;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/**
 * A transaction of a share group ends while the thread of the lane is delayed, or after that thread has closed the
 * consumer. The tests delay the thread by holding the lock of the {@link SharedCore}.
 */
class ShareInputTest {
    private static final Topic<String, String> IN = Topic.of("in", Serdes::String, Serdes::String);
    private static final Topic<String, String> OUT = Topic.of("out", Serdes::String, Serdes::String);

    @AutoClose
    private final CapturedLog log = new CapturedLog();

    /** A lane starts a record with a high delivery count only if no transaction contains other records. */
    @Test
    @WithKafka(shareVersion = 3)
    void anAbortedTransactionKeepsItsRecordsUntilTheLaneTakesThemBack(ReferenceCluster kafka) {
        FaultRule acknowledgement = holdATransactionThatWillAbort(kafka);
        try (Processor processor = startWithOneRecord(kafka)) {
            Lane lane = processor.lanes.get(0);
            acknowledgement.awaitHit();

            Runnable unblock = blockLaneThread(lane);
            try {
                acknowledgement.release();
                eventually("the request to take the record back")
                        .until(() -> requestsOf(lane).stream().anyMatch(FutureTask.class::isInstance));

                assertThat(part(lane, "input", Input.class))
                        .extracting("commits.inTransaction", MAP)
                        .hasSize(1);
            } finally {
                unblock.run();
            }
            kafka.awaitLagZero("workers");
        }
    }

    @Test
    @WithKafka(shareVersion = 3)
    void theWarningAboutAFailedReleaseNamesAReplacedConsumer(ReferenceCluster kafka) {
        FaultRule acknowledgement = holdATransactionThatWillAbort(kafka);
        try (Processor processor = startWithOneRecord(kafka)) {
            acknowledgement.awaitHit();
            kafka.faults().on(ApiKey.SHARE_GROUP_HEARTBEAT).answerWith(Errors.UNKNOWN_SERVER_ERROR);
            eventually("a new consumer")
                    .until(() -> !log.lines("replacing the consumer").isEmpty());

            acknowledgement.release();

            eventually("the warning")
                    .until(() -> !log.lines("could not release").isEmpty());
            assertThat(log.lines("could not release").get(0)).contains("the lane has replaced its consumer");
            assertThat(processor.stopReason()).isEmpty();
        }
    }

    /** With at-least-once, closing the consumer has already released the records. */
    @Test
    @WithKafka
    void aCommitThatFailsDuringTheStopCausesNoWarningAboutARelease(ReferenceCluster kafka) throws Exception {
        FaultRule commit = kafka.faults().on(ApiKey.END_TXN).everyTime().hold();
        Lane lane;
        try (Processor processor = startWithOneRecord(kafka)) {
            lane = processor.lanes.get(0);
            commit.awaitHit();
        }

        assertThat(lane.awaitEnd(Duration.ofMinutes(1))).isTrue();
        assertThat(log.lines("may exist twice")).hasSize(1);
        assertThat(log.lines("could not release")).isEmpty();
    }

    @Test
    @WithKafka(shareVersion = 3)
    void aCommitThreadDoesNotWaitForAClosedConsumer(ReferenceCluster kafka) throws Exception {
        Lane lane;
        try (Processor processor = startWithOneRecord(kafka)) {
            lane = processor.lanes.get(0);
            kafka.awaitLagZero("workers");
        }
        assertThat(lane.awaitEnd(Duration.ofMinutes(1))).isTrue();
        TransactionContents inDoubt = transactionWithOneRecord(part(lane, "settings", Settings.class));

        // With this flag, each wait would throw an InterruptedException.
        Thread.currentThread().interrupt();
        try {
            part(lane, "input", Input.class).commits().ask(inDoubt, List.of(), null);
        } finally {
            Thread.interrupted();
        }

        assertThat(log.lines("could not release")).singleElement().asString().contains("the consumer is closed");
    }

    private Processor startWithOneRecord(ReferenceCluster kafka) {
        kafka.createTopics("in:1", "out:1", "dead:1");
        kafka.configureShareGroup("workers");
        kafka.produce("in", null, "job");
        Processor processor = ShareProcessor.builder(kafka.bootstrapServers(), "workers")
                .on(IN, (record, outputs) -> outputs.send(OUT, null, record.value()))
                .deadLetterTopic("dead")
                .atLeastOnce()
                .shutdownTimeout(Duration.ofSeconds(4))
                .producerProperty("transaction.timeout.ms", 120_000)
                .build();
        processor.start();
        return processor;
    }

    private static FaultRule holdATransactionThatWillAbort(ReferenceCluster kafka) {
        kafka.faults().on(ApiKey.END_TXN).answerWith(Errors.TRANSACTION_ABORTABLE);
        return kafka.faults().on(ApiKey.TXN_SHARE_ACKNOWLEDGE).holdAnswer();
    }

    /** {@return the action that lets the thread continue} */
    private static Runnable blockLaneThread(Lane lane) {
        CompletableFuture<Boolean> blocked = new CompletableFuture<>();
        CompletableFuture<Boolean> released = new CompletableFuture<>();
        requestsOf(lane).add(() -> {
            blocked.complete(true);
            released.join();
        });
        blocked.join();
        return () -> released.complete(true);
    }

    @SuppressWarnings("unchecked") // The type of the field.
    private static Queue<Runnable> requestsOf(Lane lane) {
        return part(lane, "input.requests.requests", Queue.class);
    }

    private static <T> T part(Lane lane, String name, Class<T> type) {
        return FieldSupport.extraction().fieldValue(name, type, lane);
    }

    private static TransactionContents transactionWithOneRecord(Settings settings) {
        LaneCore core = new LaneCore(
                settings.core(), 1 << 30, new RateLimit(Double.POSITIVE_INFINITY), new SplittableRandom(0));
        PartitionQueue queue = new PartitionQueue(new TopicPartition("in", 0), null, PartitionRules.SHARED_RECORD);
        core.input().assigned(queue);
        core.input()
                .polled(
                        queue,
                        List.of(new BufferedRecord(queue, new ConsumerRecord<>("in", 0, 1, null, null))),
                        null,
                        0);
        core.workers().transformed(core.workers().nextTask(0), new Result(List.of(), 0, Fate.PROCESSED));
        core.producers().takeTurn(0, 0);
        TransactionContents contents = core.producers().begin(0, 1, 0);
        core.producers().nextStep(contents, 0);
        return contents;
    }
}
