package io.github.kafkatxn.contract.share;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.APACHE_KAFKA;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.Sender;
import io.github.kafkatxn.contract.support.ShareFixture;
import io.github.kafkatxn.metrics.TransactionMetrics;
import io.github.kafkatxn.processor.PartitionStatus;
import io.github.kafkatxn.processor.ShareProcessor;
import io.github.kafkatxn.processor.WaitReason;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A processor reports the stall of Apache Kafka behind aborted records, and both remedies of its message work. */
@Tag("nightly")
@OnCluster(APACHE_KAFKA)
class AbortedInputTest extends ShareFixture {
    @Override
    protected boolean usesLedger() {
        return true;
    }

    /** The groups run side by side, because each one waits for a minute. The healthy ones start first. */
    @Test
    @Timeout(400)
    void onlyAGroupBehindAWindowOfAbortedRecordsReportsAStall() {
        Topics healthy = shareTopics(1);
        Topics behindOpen = shareTopics(1);
        Topics afterJobs = shareTopics(1);
        Topics fromStart = shareTopics(1);
        var registry = new SimpleMeterRegistry();
        try (var log = new CapturedLog();
                var metrics = TransactionMetrics.create(registry);
                var open = new Sender(target(), behindOpen).commit(5).leaveOpen(3_000)) {
            new Sender(target(), healthy)
                    .commit(5)
                    .abort(1_900)
                    .commit(50)
                    .abort(20)
                    .close();
            ShareProcessor ofHealthy = start(healthy);
            ShareProcessor ofOpen = start(behindOpen);
            awaitOutputs(healthy);
            awaitOutputs(behindOpen);
            new Sender(target(), afterJobs)
                    .commit(3)
                    .abort(30)
                    .commit(7)
                    .abort(3_000)
                    .commit(50)
                    .close();
            new Sender(target(), fromStart).abort(5_000).commit(50).close();
            ShareProcessor first =
                    startShare(afterJobs, exactlyOnceOnly(afterJobs).listener(metrics), afterJobs.copy());
            ShareProcessor second = start(fromStart);

            assertThat(awaitStall(first).failure()).contains(afterJobs.in() + "-0", "42 to 3043");
            assertThat(awaitStall(second).failure()).contains("--to-offset 5001");
            assertThat(registry.get("kafka.txn.stuck.age").gauge().value()).isPositive();
            assertThat(log.lines("aborted records")).hasSize(2);
            assertThat(List.of(ofHealthy, ofOpen))
                    .allMatch(each -> each.status().isEmpty());
            open.abortOpen();

            configure(afterJobs, Map.of("share.partition.max.record.locks", "4000"));
            awaitOutputs(afterJobs);
            eventually("the end of the stall").until(() -> first.status().isEmpty());

            second.close();
            eventually("the move")
                    .ignoreExceptions()
                    .untilAsserted(() -> get(probe().admin()
                            .alterShareGroupOffsets(fromStart.group(), Map.of(fromStart.partition(0), 5_001L))
                            .all()));
            start(fromStart);
            awaitOutputs(fromStart);
        }

        List.of(healthy, behindOpen, afterJobs, fromStart).forEach(this::assertEachOnceInAnyOrder);
    }

    private ShareProcessor start(Topics topics) {
        return startShare(topics, withLongTimeouts(exactlyOnceOnly(topics)), topics.copy());
    }

    private static PartitionStatus.Wait awaitStall(ShareProcessor processor) {
        return eventually("the stall")
                .atMost(Duration.ofMinutes(3))
                .until(
                        () -> processor.status().stream()
                                .map(PartitionStatus::waiting)
                                .filter(wait -> wait != null && wait.reason() == WaitReason.ABORTED_RECORDS)
                                .toList(),
                        waits -> !waits.isEmpty())
                .get(0);
    }
}
