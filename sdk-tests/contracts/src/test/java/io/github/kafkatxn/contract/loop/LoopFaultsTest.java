package io.github.kafkatxn.contract.loop;

import static io.github.kafkatxn.contract.support.Calls.OWN_THREAD;
import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static io.github.kafkatxn.contract.support.ReferenceClusterTarget.threeNodes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.Fault;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.producer.TransactionListener;
import io.github.kafkatxn.producer.TransactionStats;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.ErrorCategory;
import io.github.kafkatxn.result.Operation;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.RangeAssignor;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.IllegalGenerationException;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An application that looks at no result loses no record and writes none twice, whatever the brokers do. */
class LoopFaultsTest extends LoopFixture {

    @ParameterizedTest
    @CsvSource({
        "PRODUCE, TRANSACTION_ABORTABLE, ABORTABLE, ABORT_AND_REPLAY",
        "TXN_OFFSET_COMMIT, ILLEGAL_GENERATION, APPLICATION_RECOVERABLE, ABORT_AND_REPLAY",
        "END_TXN, TRANSACTION_ABORTABLE, ABORTABLE, ABORT_AND_REPLAY",
        "END_TXN, PRODUCER_FENCED, APPLICATION_RECOVERABLE, RECREATE",
        "END_TXN, INVALID_TXN_STATE, APPLICATION_RECOVERABLE, RECREATE"
    })
    void aRefusedRequestIsATypedResultAndTheRecordsComeAgain(
            ApiKey api, Errors error, ErrorCategory category, Action action) {
        start();
        var loop = loop();
        copy(loop, 0, 3);

        cluster.faults().on(api).fromClients().once().answerWith(error);
        copy(loop, 3, 9);

        assertThat(outputs()).isEqualTo(values(0, 9));
        assertThat(errors).singleElement().satisfies(only -> {
            assertThat(only.category()).isEqualTo(category);
            assertThat(only.action()).isEqualTo(action);
            assertThat(only.message()).endsWith("Next: call transact again; the loop recovers by itself.");
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aLostResponseToACommitWritesNothingTwice(int transactionVersion) {
        start(threeNodes().transactionVersion(transactionVersion));
        var loop = loop();
        cluster.faults().on(ApiKey.END_TXN).once().closeAfterHandling();

        copy(loop, 0, 3);
        copy(loop, 3, 6);

        assertThat(outputs()).isEqualTo(values(0, 6));
    }

    @Test
    void theOnlyBrokerRestartsDuringACommit() {
        start(ClusterSettings.builder());
        var loop = loop();
        copy(loop, 0, 3);
        FaultRule commit = cluster.faults().on(ApiKey.END_TXN).once().holdAnswer();
        CompletableFuture<Void> restart = CompletableFuture.runAsync(
                () -> {
                    commit.awaitHit();
                    cluster.stopNode(0);
                    cluster.startNode(0);
                },
                OWN_THREAD);

        produce(3, 6);
        runUntil(loop, COPY, restart::isDone);
        restart.join();
        copy(loop, 6, 9);

        assertThat(outputs()).isEqualTo(values(0, 9));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aLoopThatIsFencedOnceContinues(int transactionVersion) {
        start(threeNodes().transactionVersion(transactionVersion));
        var loop = loop();
        copy(loop, 0, 3);

        get(admin.fenceProducers(List.of("t")).all());
        copy(loop, 3, 6);

        assertThat(errors).isNotEmpty();
        assertThat(outputs()).isEqualTo(values(0, 6));
    }

    @Test
    void repeatedFencingStopsTheLoop() {
        start();
        var loop = loop();
        produce(0, 3);

        runUntil(
                loop,
                (records, outputs) -> {
                    COPY.process(records, outputs);
                    get(admin.fenceProducers(List.of("t")).all());
                },
                () -> errors.stream().anyMatch(error -> error.action() == Action.STOP));

        assertThat(errors.get(errors.size() - 1).message()).contains("its own transactional id", "the id t ");
        assertThat(outputs()).isEmpty();
    }

    @Test
    void outputsThatAreNotAcknowledgedInTimeAreSentAgain() {
        start();
        var loop = consume(builder(settings("t").property("delivery.timeout.ms", 600)));
        copy(loop, 0, 3);
        produce(3, 6);

        FaultRule slow =
                cluster.faults().on(ApiKey.PRODUCE).topic("out").everyTime().holdAnswer();
        runUntil(loop, COPY, () -> !errors.isEmpty());
        slow.remove();
        copy(loop, 6, 9);

        assertThat(outputs()).isEqualTo(values(0, 9));
    }

    /** The recovery fails too: no broker answers the new producer. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aCommitWithoutAResponseIsSettledWhenTheCoordinatorIsBack(boolean committed) {
        start();
        var loop = consume(builder(settings("t").callTimeout(Duration.ofMillis(700))));
        copy(loop, 0, 3);
        errors.clear();
        produce(3, 6);

        Fault commit = cluster.faults().on(ApiKey.END_TXN).everyTime();
        FaultRule unanswered = committed ? commit.dropAfterHandling() : commit.dropBeforeHandling();
        FaultRule noInit =
                cluster.faults().on(ApiKey.INIT_PRODUCER_ID).everyTime().dropBeforeHandling();
        runUntil(loop, COPY, () -> errors.size() >= 2);
        unanswered.remove();
        noInit.remove();
        copy(loop, 6, 9);

        assertThat(errors).anyMatch(TxnError::inDoubt);
        assertThat(outputs()).isEqualTo(values(0, 9));
    }

    /** The consumer and the admin client reach a former coordinator, which has missed the commit. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void anOldOffsetDoesNotProveAnAbort(int transactionVersion) {
        start(threeNodes().transactionVersion(transactionVersion));
        var loop = consume(builder(settings("t")).consumerProperty("client.id", "reader"));
        copy(loop, 0, 3);
        reportOffset(cluster.faults().on(ApiKey.OFFSET_FETCH).clientId("reader"), 3);

        cluster.requests().clear();
        hideCommit();
        copy(loop, 3, 6);
        copy(loop, 6, 9);

        assertThat(outputs()).isEqualTo(values(0, 9));
        long commit = cluster.requests().on(ApiKey.END_TXN).await().number();
        // With transaction version 1, an OffsetFetch also compares the topic ids before the commit.
        long read = cluster.requests().on(ApiKey.OFFSET_FETCH).list().stream()
                .mapToLong(request -> request.number())
                .filter(number -> number > commit)
                .min()
                .orElseThrow();
        assertThat(cluster.requests().on(ApiKey.TXN_OFFSET_COMMIT).list())
                .as("a write proves the coordinator before the read")
                .anyMatch(write -> commit < write.number() && write.number() < read);
    }

    /** The admin client reaches a former coordinator, so its answer cannot replace that of the current one. */
    @Test
    void aCoordinatorThatRefusesTheQuestionAboutACommitIsAskedAgain() {
        start();
        cluster.requests().clear();
        var loop = loop();
        copy(loop, 0, 3);
        String adminClient =
                cluster.requests().on(ApiKey.DESCRIBE_TOPIC_PARTITIONS).await().clientId();
        reportOffset(cluster.faults().on(ApiKey.OFFSET_FETCH).clientId(adminClient), 3);
        FaultRule loading = cluster.faults()
                .on(ApiKey.OFFSET_FETCH)
                .clientId("producer-t")
                .times(2)
                .answerWith(Errors.COORDINATOR_LOAD_IN_PROGRESS);

        hideCommit();
        copy(loop, 3, 4);
        copy(loop, 4, 5);

        assertThat(outputs()).isEqualTo(values(0, 5));
        assertThat(loading.hits()).isEqualTo(2);
    }

    @Test
    void aGroupThatHasLostOffsetsStopsTheLoop() {
        start();
        var loop = loop();
        copy(loop, 0, 3);
        reportOffset(cluster.faults().on(ApiKey.OFFSET_FETCH), 1);

        hideCommit();
        produce(3, 4);
        runUntil(loop, COPY, () -> errors.size() == 4);

        assertThat(errors.get(3).action()).isEqualTo(Action.STOP);
        assertThat(errors.get(3).message()).contains("reports offset 1 for in-0", "has committed offset 3");
        assertThat(outputs()).isEqualTo(values(0, 4));
    }

    @Test
    void afterAStopTheNextCallThrowsAndAnotherLoopLosesNothing() {
        start();
        var loop = loop();
        copy(loop, 0, 3);
        cluster.faults().on(ApiKey.PRODUCE).topic("out").once().answerWith(Errors.RECORD_LIST_TOO_LARGE);
        produce(3, 6);

        assertThatThrownBy(() -> runUntil(loop, COPY, () -> false))
                .isInstanceOfSatisfying(
                        TxnException.class, e -> assertThat(errors).containsExactly(e.error()));
        assertThat(errors.get(0).action()).isEqualTo(Action.STOP);
        assertThat(get(admin.describeConsumerGroups(List.of("g")).all())
                        .get("g")
                        .members())
                .isEmpty();

        copy(loop(), 6, 9);
        assertThat(outputs()).isEqualTo(values(0, 9));
    }

    /** The new topic is longer than the old one, so the old position is valid in it. */
    @ParameterizedTest
    @CsvSource({"2, 6, earliest, classic", "2, 5, latest, classic", "1, 6, latest, consumer", "2, 6, none, consumer"})
    void aRecreatedInputIsReadFromItsFirstRecord(
            int transactionVersion, int txnOffsetCommit, String reset, String protocol) {
        start(threeNodes()
                .transactionVersion(transactionVersion)
                .maxVersion(ApiKey.TXN_OFFSET_COMMIT, txnOffsetCommit));
        commitOffset(0);
        var loop = consume(builder(settings("t"))
                .consumerProperty("auto.offset.reset", reset)
                .consumerProperty("group.protocol", protocol));
        copy(loop, 0, 3);
        cluster.awaitLagZero("g", "in");

        recreateInput(1);
        copy(loop, 3, 9);

        assertThat(outputs()).isEqualTo(values(0, 9));
        assertThat(errors).anyMatch(error -> error.action() == Action.ABORT_AND_RESET_POSITIONS);
    }

    @Test
    void aMissingOffsetStopsALoopWithoutAReset() {
        start();
        produce(0, 3);

        runUntil(
                consume(builder(settings("t")).consumerProperty("auto.offset.reset", "none")),
                COPY,
                () -> !errors.isEmpty());

        assertThat(errors.get(0).action()).isEqualTo(Action.STOP);
        assertThat(errors.get(0).message()).contains("in-0", "auto.offset.reset");
        assertThat(outputs()).isEmpty();
    }

    /** The consumer finds no offset, or one that is out of range, before the loop has seen the new topic id. */
    @ParameterizedTest
    @ValueSource(strings = {"classic", "consumer"})
    void anEmptyRecreatedInputDoesNotStopALoopWithoutAReset(String protocol) {
        start();
        commitOffset(0);
        var loop = consume(builder(settings("t"))
                .consumerProperty("auto.offset.reset", "none")
                .consumerProperty("group.protocol", protocol));
        copy(loop, 0, 3);
        cluster.awaitLagZero("g", "in");

        recreateInput(1);
        runUntil(loop, COPY, () -> errors.stream().anyMatch(e -> e.action() == Action.ABORT_AND_RESET_POSITIONS));
        copy(loop, 3, 5);

        assertThat(outputs()).isEqualTo(values(0, 5));
    }

    @Test
    void aRecreatedInputContinuesAtTheOffsetOfTheGroupForTheNewTopic() {
        start();
        var loop = loop();
        copy(loop, 0, 3);
        cluster.awaitLagZero("g", "in");
        recreateInput(1);
        produce(100, 104);
        runUntil(loop, COPY, () -> errors.stream().anyMatch(e -> e.action() == Action.ABORT_AND_RESET_POSITIONS));

        // The offset that another member has committed for the new topic.
        reportOffset(cluster.faults().on(ApiKey.OFFSET_FETCH), 4);
        copy(loop, 3, 6);

        assertThat(outputs()).isEqualTo(values(0, 6));
    }

    /** The consumer waits at the end of the new topic, and has nothing to commit. */
    @Test
    @Tag("exhaustive")
    void anIdleLoopNoticesARecreatedInput() {
        start();
        var loop = loop();
        copy(loop, 0, 3);
        cluster.awaitLagZero("g", "in");

        recreateInput(1);
        copy(loop, 3, 6);

        assertThat(outputs()).isEqualTo(values(0, 6));
    }

    @Test
    void aMissingInputIsNamedAndAwaited() {
        start(threeNodes(), "out:1");
        var loop = loop();

        TxnError missing = step(loop, COPY).error().orElseThrow();
        cluster.createTopics("in:1");
        copy(loop, 0, 3);

        assertThat(missing.category()).isEqualTo(ErrorCategory.REFRESH_RETRIABLE);
        assertThat(missing.message()).contains("the input topic in does not exist");
        assertThat(outputs()).isEqualTo(values(0, 3));
    }

    /** The broker would accept the offsets: the member has the partition again, in the present generation. */
    @Test
    void aTransactionDoesNotCommitAfterItsPartitionWasRevokedAndHasComeBack() {
        start();
        var loop = consume(builder(settings("t"))
                .consumerProperty("max.poll.records", 1)
                .consumerProperty("partition.assignment.strategy", RangeAssignor.class.getName())
                .consumerProperty("heartbeat.interval.ms", 5));
        copy(loop, 0, 1);
        produce(1, 200);

        // A transaction polls again only if the heartbeats come soon enough, so this can need several attempts.
        runUntil(
                loop,
                (records, outputs) -> {
                    COPY.process(records, outputs);
                    cluster.faults()
                            .on(ApiKey.HEARTBEAT)
                            .once()
                            .answerWith(Errors.REBALANCE_IN_PROGRESS)
                            .awaitHit();
                },
                () -> errors.stream().anyMatch(error -> error.message().contains("has lost the partitions [in-0]")));
        copy(loop, 200, 201);

        assertThat(outputs()).isEqualTo(values(0, 201));
    }

    @Test
    void aCooperativeMemberCommitsInTheNextGenerationIfItsPartitionStays() {
        start();
        AtomicInteger commitsAfterRefusal = new AtomicInteger();
        var loop = consume(builder(settings("t").listener(new TransactionListener() {
                    private boolean refused;

                    @Override
                    public void onRetry(String id, Operation operation, Throwable cause) {
                        refused |= cause instanceof IllegalGenerationException;
                    }

                    @Override
                    public void onEnd(
                            String id,
                            TransactionListener.Outcome outcome,
                            TransactionStats stats,
                            Optional<TxnError> error) {
                        commitsAfterRefusal.addAndGet(refused && error.isEmpty() ? 1 : 0);
                        refused = false;
                    }
                }))
                .consumerProperty("heartbeat.interval.ms", 50)
                .consumerProperty("partition.assignment.strategy", CooperativeStickyAssignor.class.getName()));
        AtomicInteger sent = new AtomicInteger();

        // The loop waits only a short time for the rebalance, so this can need several attempts.
        repeatUntil(
                () -> {
                    produce(sent.get(), sent.incrementAndGet());
                    step(loop, (records, outputs) -> {
                        COPY.process(records, outputs);
                        cluster.faults().on(ApiKey.TXN_OFFSET_COMMIT).once().answerWith(Errors.ILLEGAL_GENERATION);
                        cluster.faults().on(ApiKey.HEARTBEAT).once().answerWith(Errors.REBALANCE_IN_PROGRESS);
                    });
                },
                () -> commitsAfterRefusal.get() > 0);

        copy(loop, sent.get(), sent.incrementAndGet());
        assertThat(outputs()).isEqualTo(values(0, sent.get()));
    }

    private void commitOffset(long offset) {
        get(admin.alterConsumerGroupOffsets("g", Map.of(new TopicPartition("in", 0), new OffsetAndMetadata(offset)))
                .all());
    }

    private static void reportOffset(Fault fetch, long offset) {
        fetch.everyTime()
                .changeAnswer(
                        OffsetFetchResponseData.class,
                        answer -> answer.groups().stream()
                                .flatMap(group -> group.topics().stream())
                                .flatMap(topic -> topic.partitions().stream())
                                .forEach(partition ->
                                        partition.setCommittedOffset(offset).setErrorCode(Errors.NONE.code())));
    }
}
