package io.github.kafkatxn.examples;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ManualClock;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.ShareRecord;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.result.TxnException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class ShareWorkerTest {
    @Test
    @WithKafka(shareVersion = 3)
    void eachJobIsDoneOnceAfterAnAbortAndACommitInDoubt(ReferenceCluster kafka) {
        addJob(kafka);
        kafka.faults().on(ApiKey.TXN_SHARE_ACKNOWLEDGE).once().answerWith(Errors.TRANSACTION_ABORTABLE);
        // The commit after the abort succeeds, but the worker cannot know that.
        kafka.faults()
                .on(ApiKey.END_TXN)
                .onCall(2)
                .changeAnswer(EndTxnResponseData.class, answer -> answer.setErrorCode(Errors.PRODUCER_FENCED.code()));

        var running = new AtomicBoolean(true);
        var worker = CompletableFuture.runAsync(
                () -> ShareWorker.run(kafka.bootstrapServers(), "0", running::get),
                Thread.ofPlatform().daemon()::start);
        try {
            kafka.awaitLagZero("workers", "jobs");
            kafka.produce("jobs", "invalid", "");
            kafka.produce("jobs", "42", "dry");
            kafka.awaitLagZero("workers", "jobs");
        } finally {
            running.set(false);
            worker.join();
        }

        assertThat(kafka.records("results")).extracting(TopicRecord::value).containsExactly("done paint", "done dry");
        assertThat(kafka.records("jobs-dead")).extracting(TopicRecord::key).containsExactly("invalid");
        kafka.faults().verifyUsed();
    }

    /** Each replay of these jobs would fail, so the worker must release them. */
    @Test
    @Tag("exhaustive")
    void eachJobIsDoneOnceAfterAnExpiredLockARestartAndAFencedRecreate() {
        var clock = new ManualClock();
        try (var kafka = ReferenceCluster.start(
                ClusterSettings.builder().shareVersion(3).clock(clock).build())) {
            kafka.createTopics("jobs", "results", "jobs-dead");
            kafka.configureShareGroup("workers");
            var running = new AtomicBoolean(true);
            var worker = CompletableFuture.runAsync(
                    () -> ShareWorker.run(kafka.bootstrapServers(), "0", running::get),
                    Thread.ofPlatform().daemon()::start);
            try {
                duringJobs(kafka, 0, () -> {
                    clock.advance(Duration.ofSeconds(31));
                    await().until(() -> kafka.shareRecords("workers", new TopicPartition("jobs", 0)).stream()
                            .noneMatch(job -> job.state() == ShareRecord.State.ACQUIRED && job.deliveryCount() == 1));
                });
                duringJobs(kafka, 10, () -> {
                    kafka.stopNode(0);
                    kafka.startNode(0);
                });
                duringJobs(kafka, 20, () -> {
                    kafka.faults().on(ApiKey.END_TXN).answerWith(Errors.PRODUCER_FENCED);
                    kafka.faults().on(ApiKey.INIT_PRODUCER_ID).answerWith(Errors.PRODUCER_FENCED);
                });
            } finally {
                running.set(false);
                worker.join();
            }

            assertThat(kafka.records("results"))
                    .extracting(TopicRecord::key)
                    .hasSize(30)
                    .doesNotHaveDuplicates();
            kafka.faults().verifyUsed();
        }
    }

    /** Writes ten jobs, and causes a fault while the worker waits for the response to its first results. */
    private static void duringJobs(ReferenceCluster kafka, int first, Runnable fault) {
        FaultRule results = kafka.faults().on(ApiKey.PRODUCE).topic("results").holdAnswer();
        IntStream.range(first, first + 10).forEach(job -> kafka.produce("jobs", "job " + job, "paint"));
        results.awaitHit();
        fault.run();
        results.release();
        kafka.awaitLagZero("workers", "jobs");
    }

    @Test
    @WithKafka
    void withoutKip1289ItStopsBeforeItAcquiresAJob(ReferenceCluster kafka) {
        addJob(kafka);

        assertThatExceptionOfType(TxnException.class)
                .isThrownBy(() -> ShareWorker.run(kafka.bootstrapServers(), "0", () -> true))
                .withMessageContaining("ShareProcessor with a ledger")
                .withMessageContaining("--share-version 3");

        assertThat(kafka.requests().on(ApiKey.SHARE_FETCH).list()).isEmpty();
    }

    private static void addJob(ReferenceCluster kafka) {
        kafka.createTopics("jobs", "results", "jobs-dead");
        kafka.configureShareGroup("workers");
        kafka.produce("jobs", "42", "paint");
    }
}
