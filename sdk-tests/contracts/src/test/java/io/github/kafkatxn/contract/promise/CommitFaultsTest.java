package io.github.kafkatxn.contract.promise;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProcessorEvents;
import java.time.Duration;
import java.util.stream.Stream;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** The coordinator refuses, loses or delays commits. */
@OnCluster(REFERENCE)
class CommitFaultsTest extends PromiseFixture {

    static Stream<Arguments> refusals() {
        return withEachKind(Errors.INVALID_TXN_STATE, Errors.TRANSACTION_ABORTABLE, Errors.PRODUCER_FENCED);
    }

    @ParameterizedTest
    @MethodSource("refusals")
    void theOffsetsShowThatARefusedCommitHasSucceeded(ApplicationKind kind, Errors refusal) {
        Topics topics = topics(2);
        Application application = startWorking(topics, copy(kind, topics));
        FaultRule refused = cluster()
                .faults()
                .on(ApiKey.END_TXN)
                .once()
                .changeAnswer(EndTxnResponseData.class, answer -> answer.setErrorCode(refusal.code()));

        feedAll(topics, 5);
        refused.awaitHit();

        assertContinues(application, topics);
    }

    /**
     * The committed offset of the other partition is the same before and after the transaction, so it does not show
     * whether the transaction was committed.
     */
    @ParameterizedTest
    @ExceptPoll
    @Tag("exhaustive")
    void aPartitionWithoutNewRecordsDoesNotHideAnAbortedTransaction(ApplicationKind kind) {
        Topics topics = topics(2);
        // The consumer then receives the position of the idle partition together with the records of the other one.
        cluster().moveLeader(topics.partition(0), 0);
        cluster().moveLeader(topics.partition(1), 0);
        feedAll(topics, 5);
        Application first = start(settings(kind, topics, Protocol.CONSUMER).on(topics.input(), topics.copy()));
        awaitLagZero(topics);
        first.close();
        feed(topics, 0, 5);
        ProcessorEvents events = new ProcessorEvents();
        // A loop finds the outcome only after it has aborted its probe.
        FaultRule lost = cluster()
                .faults()
                .on(ApiKey.END_TXN)
                .where(EndTxnRequestData.class, end -> end.committed() || kind == ApplicationKind.PROCESSOR)
                .everyTime()
                .dropBeforeHandling();

        start(settings(kind, topics, Protocol.CONSUMER, events)
                .producerProperty("transaction.timeout.ms", 2_000)
                .loopCallTimeout(Duration.ofSeconds(2))
                .on(topics.input(), topics.copy()));
        eventually("the outcome").until(() -> !events.settlements().isEmpty());
        lost.remove();

        // The offset behind these records would also skip the others.
        feed(topics, 0, 5);
        assertExactlyOnce(topics);
    }

    /** A commit takes the same time for any number of records, so smaller transactions would not be quicker. */
    @ParameterizedTest
    @ExceptPoll
    @Tag("exhaustive")
    void slowCommitsDoNotShrinkTransactions(ApplicationKind kind) {
        Topics topics = topics(2);
        ProcessorEvents events = new ProcessorEvents();
        Application application = startWorking(
                topics,
                copy(kind, topics)
                        .listener(events)
                        .producerProperty("transaction.timeout.ms", 12_000)
                        .producerProperty("delivery.timeout.ms", 12_000)
                        .producerProperty("request.timeout.ms", 11_000));
        cluster().faults().on(ApiKey.END_TXN).everyTime().delay(Duration.ofMillis(3_100));
        feed(topics, 0, 2);
        whileRunning(application, () -> events.processed() == 12);
        int allowed = events.ends().size() + 5;

        feedAll(topics, 200);

        whileRunning(
                application, () -> events.processed() == 412 || events.ends().size() > allowed);
        assertThat(events.ends()).hasSizeLessThanOrEqualTo(allowed);
        assertCopied(topics);
    }
}
