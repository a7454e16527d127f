package io.github.kafkatxn.contract.share;

import static io.github.kafkatxn.contract.support.Calls.OWN_THREAD;
import static io.github.kafkatxn.contract.support.Calls.error;
import static io.github.kafkatxn.contract.support.Calls.retry;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.apache.kafka.clients.consumer.AcknowledgeType.ACCEPT;
import static org.apache.kafka.clients.consumer.AcknowledgeType.REJECT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnResult;
import io.github.kafkatxn.share.ShareAcknowledgements;
import io.github.kafkatxn.share.TransactionalShareConsumer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** After a failed transaction, wrong programs are refused with a remedy that works, and right ones commit. */
@OnCluster(value = REFERENCE, shareVersion = 3)
class StrictConsumerAfterAbortTest extends StrictConsumerFixture {
    private TransactionalShareConsumer<String, String> consumer;
    private TransactionalProducer<String, String> producer;
    private List<ConsumerRecord<String, String>> jobs;

    @BeforeEach
    void pollJobs() {
        consumer = consumer();
        producer = producer();
        jobs = poll(consumer);
    }

    @AfterEach
    void closeClients() {
        producer.close();
        consumer.close();
    }

    @Test
    void rejectingAJobAndContinuingIsRefused() {
        processAndAbort(jobs.subList(0, 7));
        consumer.acknowledge(jobs.get(7), REJECT);

        var taken = acceptAndTake(jobs.subList(8, JOBS));
        assertRefused(commit(jobs.subList(8, JOBS), taken), "ACCEPT of offsets 0 to 6");
        assertRefused(commit(jobs.subList(8, JOBS), taken), "ACCEPT of offsets 0 to 6");

        consumer.takeBack(taken);
        process(jobs).orElseThrow();
        assertEachJobOnce();
    }

    @Test
    void repeatingWithoutTheTakenAcknowledgementsIsRefused() {
        var taken = acceptAndTake(jobs);
        cluster().faults().on(ApiKey.END_TXN).answerWith(Errors.TRANSACTION_ABORTABLE);
        assertThat(commit(jobs, taken).action()).contains(Action.ABORT_AND_REPLAY);

        assertRefused(commit(jobs, take()), "offsets 0 to 9");
        producer = retry(producer::recreate).orElseThrow();
        consumer.takeBack(taken);
        assertRefused(commit(jobs, take()), "offsets 0 to 9");

        process(jobs).orElseThrow();
        commitReport().orElseThrow();
        assertEachJobOnce();
    }

    /** The other side of the previous test: without records, an empty set duplicates nothing. */
    @Test
    void anEmptyLastChunkCommitsAfterAFailedChunk() {
        cluster().faults().on(ApiKey.END_TXN).answerWith(Errors.TRANSACTION_ABORTABLE);
        var failed = acceptAndTake(jobs.subList(0, 5));
        assertThat(commit(jobs.subList(0, 5), failed).action()).contains(Action.ABORT_AND_REPLAY);
        process(jobs.subList(5, JOBS)).orElseThrow();

        process(List.of()).orElseThrow();

        assertRefused(commit(jobs.subList(0, 5), take()), "offsets 0 to 4");
        commit(jobs.subList(0, 5), failed).orElseThrow();
        assertEachJobOnce();
    }

    @Test
    void anotherThreadMayRepeatTheOutputsOnlyWithTheSameSet() {
        var taken = acceptAndTake(jobs);
        CompletableFuture.runAsync(
                        () -> {
                            begin().close();
                            assertRefused(commit(jobs, take()), "offsets 0 to 9");
                            commit(jobs, taken).orElseThrow();
                        },
                        OWN_THREAD)
                .join();

        commitReport().orElseThrow();
        assertEachJobOnce();
    }

    @Test
    void aPureRepeatCommitsOnlyWithAllOutputs() {
        var open = begin();
        jobs.forEach(job -> copy(job, open, consumer));
        producer = retry(producer::recreate).orElseThrow();

        var taken = take();
        assertRefused(commit(jobs.subList(1, JOBS), taken), "offsets 0 to 9");
        commit(jobs, taken).orElseThrow();
        assertEachJobOnce();
    }

    @Test
    void aRejectStaysAndEachJobMayHaveItsOwnTransaction() {
        var aborted = begin();
        consumer.acknowledge(jobs.get(0), REJECT);
        copy(jobs.get(1), aborted, consumer);
        aborted.close();
        topics.fed().remove("job 0");

        jobs.subList(1, JOBS).forEach(job -> process(List.of(job)).orElseThrow());
        consumer.close();
        assertAllDone(topics);
    }

    @Test
    void aPollAdvisesToProcessTheJobsAgain() {
        processAndAbort(jobs.subList(0, 7));
        assertThatIllegalStateException()
                .isThrownBy(() -> consumer.poll(Duration.ZERO))
                .withMessageContainingAll("offsets 0 to 6 of " + topics.in(), "again", "RELEASE")
                .withMessageNotContaining("acknowledgementsForTransaction");

        process(jobs).orElseThrow();
        assertEachJobOnce();
    }

    @Test
    void aPollAllowsAnEmptySetAgain() {
        acceptAndTake(jobs);
        begin().close();
        assertRefused(commitReport(), "offsets 0 to 9");

        consumer.poll(Duration.ZERO);
        commitReport().orElseThrow();
    }

    private void assertRefused(TxnResult<?> result, String offsets) {
        assertThat(result.action()).contains(Action.STOP);
        assertThat(error(result).description()).contains(offsets + " of " + topics.partition(0));
        assertThat(error(result).nextStep()).contains("abort", "takeBack", "process and acknowledge");
    }

    private void processAndAbort(List<ConsumerRecord<String, String>> some) {
        try (var transaction = begin()) {
            some.forEach(job -> copy(job, transaction, consumer));
        }
    }

    private TxnResult<?> process(List<ConsumerRecord<String, String>> some) {
        try (var transaction = begin()) {
            some.forEach(job -> copy(job, transaction, consumer));
            sendAcknowledgements(transaction, consumer);
            return transaction.commit();
        }
    }

    /** Sends the outputs after the acknowledgements, and checks only the commit. */
    private TxnResult<?> commit(List<ConsumerRecord<String, String>> some, ShareAcknowledgements taken) {
        try (var transaction = begin()) {
            transaction.sendShareAcknowledgementsToTransaction(
                    taken, consumer.shareGroupMetadata().orElseThrow());
            for (var job : some) {
                var _ = transaction.send(new ProducerRecord<>(topics.out(), job.value()));
            }
            return transaction.commit();
        }
    }

    /** Commits the acknowledgements of the consumer with a record that belongs to no job. */
    private TxnResult<?> commitReport() {
        String reports = topic("reports", 1);
        try (var transaction = begin()) {
            var _ = transaction.send(new ProducerRecord<>(reports, "report"));
            sendAcknowledgements(transaction, consumer);
            return transaction.commit();
        }
    }

    private ShareAcknowledgements acceptAndTake(List<ConsumerRecord<String, String>> some) {
        some.forEach(job -> consumer.acknowledge(job, ACCEPT));
        return take();
    }

    private ShareAcknowledgements take() {
        return consumer.acknowledgementsForTransaction().orElseThrow();
    }

    private Transaction<String, String> begin() {
        return producer.beginTransaction().orElseThrow();
    }
}
