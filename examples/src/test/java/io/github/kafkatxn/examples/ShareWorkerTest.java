package io.github.kafkatxn.examples;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.result.TxnException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.protocol.Errors;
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
        var worker = CompletableFuture.runAsync(() -> ShareWorker.run(kafka.bootstrapServers(), "0", running::get));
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

    @Test
    @WithKafka
    void withoutKip1289ItStopsBeforeItAcquiresAJob(ReferenceCluster kafka) {
        addJob(kafka);

        assertThatExceptionOfType(TxnException.class)
                .isThrownBy(() -> ShareWorker.run(kafka.bootstrapServers(), "0", () -> true))
                .withMessageContaining("ShareProcessor with a ledger");

        assertThat(kafka.requests().on(ApiKey.SHARE_FETCH).list()).isEmpty();
    }

    private static void addJob(ReferenceCluster kafka) {
        kafka.createTopics("jobs", "results", "jobs-dead");
        kafka.configureShareGroup("workers");
        kafka.produce("jobs", "42", "paint");
    }
}
