package io.github.kafkatxn.contract.promise;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.LongResponse;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.OutageException;
import io.github.kafkatxn.processor.PartitionStatus;
import io.github.kafkatxn.processor.ProcessorListener;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.producer.TransactionListener;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** A listener receives the exception of a failed record after the commit, so it stays in memory until then. */
@OnCluster(REFERENCE)
class LongMessagesTest extends PromiseFixture {
    private static final int RECORDS = 40;

    /** At most 4 of these messages fit into the memory for outputs. The listener can lag one transaction behind. */
    private static final int LONG = 10_000_000;

    private static final int FEW = 12;

    /** Counts the failed records that wait for their commit. */
    private static final class Waiting implements ProcessorListener, TransactionListener {
        final AtomicInteger most = new AtomicInteger();
        private final AtomicInteger current = new AtomicInteger();

        void failed() {
            most.accumulateAndGet(current.incrementAndGet(), Math::max);
        }

        @Override
        public void onDeadLetter(int lane, TopicPartition partition, long offset, Throwable cause) {
            current.decrementAndGet();
        }

        @Override
        public void onMovedToRetryTopic(
                int lane, TopicPartition partition, long offset, String topic, Throwable cause) {
            current.decrementAndGet();
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"PROCESSOR", "RECORD_LOOP"})
    void fewRejectionsWithLongMessagesWaitForASlowCommit(ApplicationKind kind) {
        Topics topics = backlog();
        var rejection = new RejectedRecordException("status 422", new LongResponse(LONG));

        assertThat(mostWaiting(copy(kind, topics), topics, rejection)).isBetween(1, FEW);
        assertThat(probe().committedValues(topics.deadLetters())).hasSize(RECORDS);
    }

    @Test
    void fewMovesToARetryTopicWithLongMessagesWaitForASlowCommit() {
        Topics topics = backlog();
        String retry = topic("retry", 1);
        Setup setup = copy(ApplicationKind.PROCESSOR, topics)
                .ifProcessor(builder -> builder.maxAttempts(1).retryTopic(retry, Duration.ofHours(1)));

        assertThat(mostWaiting(setup, topics, new LongResponse(LONG))).isBetween(1, FEW);
        assertThat(probe().committedValues(retry)).hasSize(RECORDS);
    }

    @ParameterizedTest
    @EnumSource(names = {"PROCESSOR", "RECORD_LOOP"})
    void rejectionsWithShortMessagesDoNotWaitForACommit(ApplicationKind kind) {
        Topics topics = backlog();
        FaultRule held = cluster().faults().on(ApiKey.END_TXN).fromClients().hold();
        Waiting waiting = new Waiting();

        Application application =
                startFailing(copy(kind, topics), topics, waiting, new RejectedRecordException("status 422"));

        whileRunning(application, () -> waiting.most.get() == RECORDS);
        held.awaitHit();
        held.release();
        awaitLagZero(topics);
        assertThat(probe().committedValues(topics.deadLetters())).hasSize(RECORDS);
    }

    /** The status has one such text for each partition and, in a share group, for each record. */
    @ParameterizedTest
    @CsvSource({"5000, 5000", "300000, 9000"})
    void theStatusKeepsOnlyTheBeginningOfAVeryLongMessage(int length, int kept) {
        Topics topics = backlog();
        ExactlyOnceProcessor processor = start(withDefaults(topics).on(topics.input(), (record, outputs) -> {
            throw new OutageException("x".repeat(length));
        }));

        whileRunning(processor, () -> !failures(processor).isEmpty());

        assertThat(failures(processor).get(0)).contains("x".repeat(kept)).hasSizeLessThanOrEqualTo(10_000);
    }

    private static List<String> failures(ExactlyOnceProcessor processor) {
        return processor.status().stream()
                .flatMap(status -> Stream.ofNullable(status.waiting()))
                .map(PartitionStatus.Wait::failure)
                .filter(failure -> !failure.isEmpty())
                .toList();
    }

    private Topics backlog() {
        Topics topics = withCommittedStart(topics(1));
        feedAll(topics, RECORDS);
        return topics;
    }

    private int mostWaiting(Setup setup, Topics topics, RuntimeException failure) {
        cluster().faults().on(ApiKey.END_TXN).fromClients().once().delay(Duration.ofMillis(500));
        Waiting waiting = new Waiting();
        whileRunning(
                startFailing(setup, topics, waiting, failure), () -> probe().lag(topics.group(), topics.in()) == 0);
        return waiting.most.get();
    }

    private Application startFailing(Setup setup, Topics topics, Waiting waiting, RuntimeException failure) {
        return start(setup.listener(waiting).on(topics.input(), (record, outputs) -> {
            waiting.failed();
            throw failure;
        }));
    }
}
