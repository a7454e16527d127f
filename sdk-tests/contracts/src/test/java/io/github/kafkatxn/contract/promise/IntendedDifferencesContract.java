package io.github.kafkatxn.contract.promise;

import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.junit.jupiter.params.provider.EnumSource.Mode.EXCLUDE;

import io.github.kafkatxn.contract.support.TopicsFixture.Topics;
import io.github.kafkatxn.loop.Committed;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.result.TxnResult;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.errors.InterruptException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The events at which the kinds differ. With each kind, each record still has one output.
 *
 * <p>With {@code Transaction.poll}, the application owns the consumer and the recovery. So the tests with
 * {@link ExceptPoll} are about these subjects, which that kind leaves to the application or to Kafka's consumer:
 *
 * <ul>
 *   <li>a start at the end: it refuses {@code auto.offset.reset=latest};
 *   <li>bad records, outages and slow code: it has no letters, back-off or smaller transactions, and replays whole
 *       polls;
 *   <li>errors with {@code STOP}, and exceptions of the consumer, even if they would pass: they end the program;
 *   <li>the session, the memory and the waiting partitions of the consumer;
 *   <li>the events, meters and warnings about positions, and the stop for two instances with one id;
 *   <li>a recreated topic that ends at the old position: only the commit of its next record shows that.
 * </ul>
 */
abstract class IntendedDifferencesContract extends PromiseFixture {

    /** A cooperative member can miss its heartbeats while the code of a loop runs. */
    @ParameterizedTest
    @EnumSource
    void onlyAProcessorRebalancesCooperatively(ApplicationKind kind) {
        Topics topics = topics(2);

        startWorking(topics, copy(kind, topics));

        assertThat(probe().describe(topics.group()).partitionAssignor())
                .isEqualTo(kind == ApplicationKind.PROCESSOR ? "cooperative-sticky" : "range");
        assertCopied(topics);
    }

    /** The code of a loop runs inside the transaction. {@code OneReplicaTest} has the timeouts of a processor. */
    @ParameterizedTest
    @EnumSource(mode = EXCLUDE, names = "PROCESSOR")
    void aLoopKeepsTheTransactionTimeoutOfAProducer(ApplicationKind kind) {
        Topics topics = topics(2);
        String id = Setup.transactionalId(topics.group(), "a");

        startWorking(topics, withDefaults(kind, topics).instance("a").on(topics.input(), topics.copy()));

        Duration ofProducer = ProducerSettings.builder()
                .bootstrapServers(bootstrapServers())
                .transactionalId(id)
                .build()
                .transactionTimeout();
        assertThat(get(probe().admin().describeTransactions(List.of(id)).description(id))
                        .transactionTimeoutMs())
                .isEqualTo(ofProducer.toMillis());
        assertCopied(topics);
    }

    /** The application chooses the id of a loop, so a loop cannot tell which ids belong to its group. It waits. */
    @ParameterizedTest
    @MethodSource("kindsExceptPollAndProtocols")
    @SuppressWarnings("removal") // Only this constructor names a group without a member.
    @Tag("exhaustive")
    void onlyAProcessorAbortsTheTransactionOfACrashedMember(ApplicationKind kind, Protocol protocol) {
        Topics topics = topics(2);
        feed(topics, 0, 10);
        String unrelated = topic("unrelated", 1);
        var crashed = openTransaction(topics.group() + "/crashed/0/1", topics.out());
        try (var ofOtherGroup = openTransaction(topics.group() + "/other/instance/0/1", unrelated)) {
            crashed.sendOffsetsToTransaction(
                    Map.of(topics.partition(0), new OffsetAndMetadata(5)), new ConsumerGroupMetadata(topics.group()));

            Application application = start(settings(kind, topics, protocol).on(topics.input(), topics.copy()));

            if (application instanceof LoopApplication loop) {
                awaitOwners(topics, 1);
                int calls = loop.results().size();
                whileRunning(application, () -> loop.results().size() > calls + 1);
                assertThatNoException().as("the producer is not fenced").isThrownBy(crashed::abortTransaction);
            }
            assertCopied(topics);
            ofOtherGroup.commitTransaction();
            assertThat(probe().committedValues(unrelated)).hasSize(1);
        } finally {
            crashed.close(Duration.ZERO);
        }
    }

    /**
     * A processor knows whether it has interrupted its thread. A loop must assume that the code has left out records.
     */
    @ParameterizedTest
    @EnumSource
    void onlyAProcessorIgnoresAnInterruptFlagThatTheCodeHasSet(ApplicationKind kind) {
        Topics topics = topics(2);
        AtomicInteger calls = new AtomicInteger();

        Application application = startWorking(
                topics, withLongTimeouts(withDefaults(kind, topics)).on(topics.input(), (record, outputs) -> {
                    topics.copy().transform(record, outputs);
                    if (record.value().equals("1:0002") && calls.incrementAndGet() == 1) {
                        Thread.currentThread().interrupt();
                    }
                }));

        assertCopied(topics);
        assertThat(calls).hasValue(kind == ApplicationKind.PROCESSOR ? 1 : 2);
        if (application instanceof LoopApplication loop) {
            assertThat(loop.exceptions()).singleElement().isInstanceOf(InterruptException.class);
        }
    }

    /** Only a loop or a processor commits its start, so that a restart does not skip records. */
    @Test
    void aPollRefusesToStartAtTheEnd() {
        Topics topics = topics(2);

        Application application = start(latest(ApplicationKind.POLL, topics).on(topics.input(), topics.copy()));

        assertThat(awaitStop(application, StopReason.Kind.CONFIGURATION)).contains("auto.offset.reset=earliest");
    }

    /** The other kinds commit the records before the bad one. */
    @Test
    void aPollStopsAtARefusedOutputWithoutTheOtherRecordsOfItsPoll() {
        Topics topics = topics(1);
        appendInTransaction(topics, 0, List.of("0:0", "0:1"), true);

        Application application = start(copy(ApplicationKind.POLL, topics)
                .producerProperty("compression.type", "none")
                .on(
                        topics.input(),
                        (record, outputs) -> outputs.send(
                                topics.output(),
                                record.key(),
                                record.value().equals("0:1") ? "x".repeat(2 << 20) : record.value())));

        assertThat(awaitStop(application, StopReason.Kind.POISON_RECORD)).contains("max.request.size");
        assertThat(probe().committedValues(topics.out())).isEmpty();
        start(copy(ApplicationKind.POLL, topics));
        assertExactlyOnce(topics);
    }

    /** A processor has no caller that could mistake an outage for an idle topic. */
    @ParameterizedTest
    @EnumSource(
            mode = EXCLUDE,
            names = {"PROCESSOR", "POLL"})
    @Tag("exhaustive")
    void withoutABrokerEachCallOfAnIdleLoopFails(ApplicationKind kind) {
        Topics topics = topics(2);
        LoopApplication loop = (LoopApplication)
                startWorking(topics, withDefaults(kind, topics).on(topics.input(), topics.copy()));
        int earlier = loop.results().size();
        Supplier<List<TxnResult<Committed>>> fromFirstFailure = () -> loop.results().stream()
                .skip(earlier)
                .dropWhile(TxnResult::isSuccess)
                .toList();

        whileBrokersArePaused(() -> {
            whileRunning(loop, () -> fromFirstFailure.get().size() >= 3);
            assertThat(fromFirstFailure.get()).noneMatch(TxnResult::isSuccess);
        });

        assertContinues(loop, topics);
    }
}
