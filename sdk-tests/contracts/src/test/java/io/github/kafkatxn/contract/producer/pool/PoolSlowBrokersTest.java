package io.github.kafkatxn.contract.producer.pool;

import static io.github.kafkatxn.contract.support.Calls.OWN_THREAD;
import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ClusterState.Marker;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.Fault;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.result.BatchResult;
import io.github.kafkatxn.result.BatchResult.Committed;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The faults that the default timeouts of a pool must serve together. Slow brokers need long timeouts. A lost request,
 * a leader that hangs, and the consumers after a crash need short ones. Run the whole class, with its nightly rows,
 * after each change of a timeout.
 */
class PoolSlowBrokersTest extends PoolOnThreeBrokers {
    private static final int CALLERS = 6;
    private static final TopicPartition FIRST_OF_DEBITS = new TopicPartition(DEBITS, 0);

    @Test
    @Tag("exhaustive")
    void slowWritesCauseNoAbortAlthoughOtherCallsWait() {
        startWarm(defaults(), DEBITS);
        writes(DEBITS).delay(Duration.ofMillis(2_500));

        assertCommitted(calls(CALLERS, DEBITS, 0));

        assertNoAbort();
    }

    /** Plain producers commit each of these calls in one transaction, too. */
    @ParameterizedTest
    @Tag("nightly")
    @CsvSource(useHeadersInDisplayName = true, textBlock = """
            each request is slow, millis, second topic
                            true,    700,       debits
                            true,   1500,       debits
                            true,   2500,       debits
                            true,   2500,      credits
                           false,   2500,      credits
                           false,   5000,       debits
            """)
    void eachCallToSlowBrokersNeedsOneTransaction(boolean eachRequest, int millis, String second) {
        startWarm(defaults(), DEBITS, CREDITS);
        (eachRequest ? kafka.faults().onAny() : kafka.faults().on(ApiKey.PRODUCE))
                .fromClients()
                .everyTime()
                .delay(Duration.ofMillis(millis));

        List.of(calls(CALLERS, DEBITS, 0), calls(CALLERS, second, 0)).forEach(PoolOnThreeBrokers::assertCommitted);

        assertNoAbort();
    }

    /** A call has too little time to wait for a producer first, so some calls fail. */
    @Test
    @Tag("nightly")
    void shortCallsToSlowBrokersKeepCommitting() {
        startWarm(defaults(), DEBITS, CREDITS);
        kafka.faults().onAny().fromClients().everyTime().delay(Duration.ofMillis(2_500));

        callUntilCommits(12, Duration.ofSeconds(8), DEBITS, CREDITS);
    }

    @Test
    @Tag("nightly")
    void writesThatOutlastTheUsualTransactionCommit() {
        startWarm(defaults(), DEBITS, CREDITS);
        kafka.faults().on(ApiKey.PRODUCE).fromClients().everyTime().delay(Duration.ofSeconds(12));

        List.of(calls(3, DEBITS, 0), calls(3, CREDITS, 0)).forEach(PoolOnThreeBrokers::assertCommitted);
    }

    /** The metadata needs longer than {@code max.block.ms}. A new producer would have to ask again. */
    @Test
    void slowMetadataNeedsNoNewProducer() {
        start(defaults().property("max.block.ms", 100), 1);
        assertThat(call(LONG, DEBITS, 0)).isInstanceOf(Committed.class);
        kafka.requests().clear();
        kafka.faults().on(ApiKey.METADATA).topic(AUDIT).everyTime().delayAnswer(Duration.ofMillis(500));

        assertThat(call(LONG, AUDIT, 0)).isInstanceOf(Committed.class);

        assertThat(kafka.requests().on(ApiKey.INIT_PRODUCER_ID).count()).isZero();
    }

    /** The large record and the tiny one go out in two parts, and the outage outlasts their transaction. */
    @Test
    @Tag("nightly")
    void aLostRequestIsRepeatedSoonAfterAnOutageOfTheCoordinator() {
        start(defaults(), 1);
        assertThat(call(LONG, DEBITS, 0)).isInstanceOf(Committed.class);
        FaultRule outage =
                kafka.faults().on(ApiKey.END_TXN).everyTime().answerWith(Errors.COORDINATOR_LOAD_IN_PROGRESS);
        assertThat(pool.run(Duration.ofSeconds(10), batch -> {
                    batch.send(new ProducerRecord<>(AUDIT, 0, "k", "x".repeat(9_000)));
                    batch.send(new ProducerRecord<>(AUDIT, 0, "k", "tiny"));
                }))
                .isNotInstanceOf(Committed.class);
        eventually("the timeout of that transaction")
                .until(() ->
                        !kafka.state().markers(new TopicPartition(AUDIT, 0)).isEmpty());
        outage.remove();
        assertThat(call(LONG, DEBITS, 0)).isInstanceOf(Committed.class);
        FaultRule lost = nextWrite()
                .where(ProduceRequestData.class, produce -> produce.timeoutMs() == 7_500)
                .dropBeforeHandling();

        assertThat(call(LONG, DEBITS, 0)).isInstanceOf(Committed.class);

        assertThat(lost.hits()).isOne();
    }

    /** The leader takes each write, never responds, and loses its partition after some time. */
    @ParameterizedTest
    @Tag("nightly")
    @CsvSource({"9, 2", "9, 30", "16, 2", "16, 30"})
    void thePoolLeavesALeaderThatHangs(int secondsUntilElection, int secondsOfCall) {
        startWarm(defaults(), DEBITS);
        FaultRule firstWrites = writes(DEBITS)
                .node(LEADER)
                .where(ProduceRequestData.class, produce -> produce.timeoutMs() == 7_500)
                .hold();
        FaultRule patientWrites = writes(DEBITS).node(LEADER).hold();
        var election = CompletableFuture.runAsync(
                () -> kafka.moveLeader(FIRST_OF_DEBITS, 0),
                CompletableFuture.delayedExecutor(secondsUntilElection, TimeUnit.SECONDS, OWN_THREAD));

        callUntilCommits(12, Duration.ofSeconds(secondsOfCall), DEBITS);

        election.join();
        assertThat(firstWrites.hits()).as("writes with the short timeout").isPositive();
        if (secondsOfCall <= 10) {
            assertThat(patientWrites.hits()).as("writes with Kafka's timeout").isZero();
        }
    }

    @ParameterizedTest
    @Tag("exhaustive")
    @ValueSource(ints = {2, 30})
    void thePoolLeavesALeaderThatHasStopped(int secondsOfCall) {
        startWarm(defaults(), DEBITS);

        kafka.stopNode(LEADER);

        callUntilCommits(12, Duration.ofSeconds(secondsOfCall), DEBITS);
    }

    @ParameterizedTest
    @Tag("exhaustive")
    @ValueSource(ints = {2, 30})
    void afterACrashConsumersWaitTenSecondsWhateverTheTimeoutOfTheCalls(int secondsOfCall) {
        start(defaults(), 1);
        callUntilCommits(CALLERS, Duration.ofSeconds(secondsOfCall), DEBITS);

        assertThat(timeoutOfAnOpenTransaction()).hasSeconds(10);
    }

    @Test
    @Tag("nightly")
    void afterACrashConsumersWaitLongerOnlyForAMinuteAfterSlowRecords() {
        start(defaults(), 1);
        assertThat(call(LONG, DEBITS, 0)).isInstanceOf(Committed.class);
        nextWrite().delay(Duration.ofSeconds(9));
        assertThat(call(LONG, DEBITS, 0)).isInstanceOf(Committed.class);

        assertThat(timeoutOfAnOpenTransaction()).hasSeconds(60);

        eventually("a short transaction")
                .atMost(Duration.ofMinutes(3))
                .until(() -> timeoutOfAnOpenTransaction().toSeconds() == 10);
    }

    private Fault nextWrite() {
        return kafka.faults().on(ApiKey.PRODUCE).fromClients().once();
    }

    /** {@return how long the consumers would wait if the pool crashed before the commit of its next call} */
    private Duration timeoutOfAnOpenTransaction() {
        FaultRule commit = kafka.faults().on(ApiKey.END_TXN).fromClients().hold();
        List<CompletableFuture<BatchResult>> open = calls(1, DEBITS, 0);
        commit.awaitHit();
        List<String> ids = get(admin.listTransactions().all()).stream()
                .filter(transaction -> transaction.state() == TransactionState.ONGOING)
                .map(TransactionListing::transactionalId)
                .toList();
        TransactionDescription described = get(admin.describeTransactions(ids).description(ids.getFirst()));
        commit.release();
        assertCommitted(open);
        return Duration.ofMillis(described.transactionTimeoutMs());
    }

    /** The callers repeat their calls, each for one of the topics, until so many calls have committed. */
    private void callUntilCommits(int count, Duration timeout, String... topics) {
        AtomicInteger commits = new AtomicInteger();
        List<CompletableFuture<Void>> callers = IntStream.range(0, CALLERS)
                .mapToObj(caller -> CompletableFuture.runAsync(
                        () -> {
                            while (commits.get() < count) {
                                if (call(timeout, topics[caller % topics.length], 0) instanceof Committed) {
                                    commits.incrementAndGet();
                                }
                            }
                        },
                        OWN_THREAD))
                .toList();
        callers.forEach(caller -> assertThat(caller).succeedsWithin(LONG));
    }

    private void assertNoAbort() {
        assertThat(TOPICS)
                .flatMap(topic -> kafka.state().markers(new TopicPartition(topic, 0)))
                .allMatch(Marker::committed);
    }
}
