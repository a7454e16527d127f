package io.github.kafkatxn.contract.loop;

import static io.github.kafkatxn.contract.support.Calls.OWN_THREAD;
import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static io.github.kafkatxn.contract.support.ReferenceClusterTarget.threeNodes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.loop.Committed;
import io.github.kafkatxn.loop.LoopOutputs;
import io.github.kafkatxn.producer.TransactionListener.OffsetsPath;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnResult;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What an application can do with a loop, and what its own mistakes cause. */
class LoopUsageTest extends LoopFixture {
    private static final Duration FOR_EVER = Duration.ofSeconds(Long.MAX_VALUE);
    private static final TopicPartition IN = new TopicPartition("in", 0);

    @ParameterizedTest
    @CsvSource({"2, 6, TOPIC_IDS", "2, 5, OLD_COORDINATOR", "1, 6, TRANSACTION_VERSION_1"})
    void oneCallIsOneTransactionAndAnIdleLoopBeginsNone(int transactionVersion, int request, OffsetsPath path) {
        start(threeNodes().transactionVersion(transactionVersion).maxVersion(ApiKey.TXN_OFFSET_COMMIT, request));
        produce(0, 3);
        var loop = loop();

        assertThat(loop.transact(FOR_EVER, COPY).orElseThrow()).isEqualTo(new Committed(3, 3, Optional.of(path)));
        assertThat(loop.transact(POLL, COPY).orElseThrow()).isEqualTo(new Committed(0, 0, Optional.empty()));

        cluster.awaitLagZero("g", "in");
        assertThat(outputs()).isEqualTo(values(0, 3));
        assertThat(cluster.requests().on(ApiKey.END_TXN).count()).isEqualTo(1);
    }

    @Test
    void aTransactionOfABacklogTakesSeveralPolls() {
        start();
        var loop = consume(builder(settings("t")).consumerProperty("max.poll.records", 2));
        copy(loop, 0, 1);
        produce(1, 101);
        List<Integer> transactions = new ArrayList<>();

        while (transactions.stream().mapToInt(n -> n).sum() < 100) {
            transactions.add(loop.transact(FOR_EVER, (records, outputs) -> {
                        assertThat(records).hasSizeBetween(1, 2);
                        COPY.process(records, outputs);
                    })
                    .orElseThrow()
                    .inputs());
        }

        assertThat(transactions).anyMatch(records -> records > 2);
        cluster.awaitLagZero("g", "in");
        assertThat(outputs()).isEqualTo(values(0, 101));
    }

    @Test
    void aTransactionDirectlyAfterACommitPollsOnceMoreForNewerRecords() {
        start();
        var loop = loop();
        copy(loop, 0, 1);
        cluster.faults().on(ApiKey.END_TXN).everyTime().delayAnswer(Duration.ofMillis(200));
        produce(1, 2);
        AtomicInteger next = new AtomicInteger(2);
        List<Integer> transactions = new ArrayList<>();

        // Each record causes the next one, so the consumer never sees a lag.
        repeatUntil(
                () -> transactions.add(loop.transact(FOR_EVER, (records, outputs) -> {
                            COPY.process(records, outputs);
                            produce(next.get(), next.incrementAndGet());
                        })
                        .orElseThrow()
                        .inputs()),
                () -> transactions.contains(2));

        assertThat(transactions).isSubsetOf(1, 2);
        assertThat(outputs()).isEqualTo(values(0, next.get() - 1));
    }

    @Test
    void anOutputThatIsRefusedAfterTheOffsetsAbortsThemWithoutADoubt() {
        start();
        var loop = consume(builder(settings("t").property("linger.ms", 10_000)));
        copy(loop, 0, 1);
        produce(1, 2);
        cluster.requests().clear();
        cluster.faults().on(ApiKey.PRODUCE).once().answerWith(Errors.TRANSACTION_ABORTABLE);

        assertThat(loop.transact(FOR_EVER, COPY).action()).contains(Action.ABORT_AND_REPLAY);
        assertThat(cluster.state().offsets("g").get(IN).offset()).isEqualTo(1);
        assertThat(loop.transact(FOR_EVER, COPY).orElseThrow().inputs()).isEqualTo(1);

        assertThat(cluster.requests().on(ApiKey.TXN_OFFSET_COMMIT).list().get(0).number())
                .isLessThan(cluster.requests().on(ApiKey.PRODUCE).list().get(0).number());
        assertThat(cluster.requests().on(ApiKey.OFFSET_FETCH).count()).isZero();
        assertThat(outputs()).isEqualTo(values(0, 2));
    }

    @Test
    void anExceptionAbortsAndReachesTheCallerAndTheRecordsComeAgain() {
        start();
        produce(0, 8);
        var loop = loop();
        IOException own = new IOException("the code has failed");

        assertThatThrownBy(() -> loop.transact(FOR_EVER, (records, outputs) -> {
                    COPY.process(records, outputs);
                    eventually("the outputs").until(() -> cluster.state().endOffset(new TopicPartition("out", 0)) > 0);
                    throw own;
                }))
                .isSameAs(own);
        assertThat(get(admin.describeTransactions(List.of("t")).description("t"))
                        .state())
                .isIn(TransactionState.PREPARE_ABORT, TransactionState.COMPLETE_ABORT);

        copy(loop, 8, 9);
        assertThat(outputs()).isEqualTo(values(0, 9));
    }

    @Test
    void theRecordsBeforeOneThatAlwaysFailsAreCommitted() {
        start();
        produce(0, 8);
        var loop = loop();

        eventually("the records before the bad one")
                .ignoreException(ArithmeticException.class)
                .until(() -> {
                    loop.transact(POLL, (records, outputs) -> {
                        COPY.process(records, outputs);
                        if (records.stream().anyMatch(record -> record.value().equals("5"))) {
                            throw new ArithmeticException();
                        }
                    });
                    return cluster.state().offsets("g").containsKey(IN)
                            && cluster.state().offsets("g").get(IN).offset() >= 4;
                });

        copy(loop, 8, 9);
        assertThat(outputs()).isEqualTo(values(0, 9));
    }

    @Test
    void anOutputOfAnotherThreadFailsTheTransactionAndALateOneIsRefused() {
        start();
        produce(0, 1);
        var loop = loop();
        AtomicReference<LoopOutputs<String, String>> kept = new AtomicReference<>();
        ProducerRecord<String, String> output = new ProducerRecord<>("out", "x");

        loop.transact(FOR_EVER, (records, outputs) -> kept.set(outputs)).orElseThrow();

        produce(1, 2);
        TxnResult<Committed> result = loop.transact(FOR_EVER, (records, outputs) -> {
            assertThat(CompletableFuture.runAsync(() -> outputs.send(output), OWN_THREAD))
                    .failsWithin(Duration.ofMinutes(1));
            assertThatThrownBy(() -> loop.transact(POLL, COPY)).hasMessageContaining("Another call");
            assertThatThrownBy(loop::close).hasMessageContaining("cannot close");
        });

        assertThat(result.action()).contains(Action.STOP);
        assertThatThrownBy(() -> kept.get().send(output)).hasMessageContaining("only until the code");
        assertThat(cluster.state().offsets("g").get(IN).offset()).isEqualTo(1);
    }

    @ParameterizedTest
    @CsvSource({
        "enable.auto.commit, true",
        "isolation.level, read_uncommitted",
        "group.id, other",
        "value.deserializer, any",
        "auto.offset.reset, newest"
    })
    void aPropertyThatBreaksTheGuaranteeIsRefusedByName(String name, String value) {
        start();

        assertThatThrownBy(() -> consume(builder(settings("t")).consumerProperty(name, value)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(name);
    }

    @ParameterizedTest
    @CsvSource({"classic", "consumer"})
    void withLatestARestartSkipsNoRecordThatArrivedAfterTheFirstStart(String protocol) {
        start();
        produce(100, 103);
        var builder = builder(settings("t"))
                .consumerProperty("auto.offset.reset", "latest")
                .consumerProperty("group.protocol", protocol);
        var first = consume(builder);
        cluster.faults().on(ApiKey.END_TXN).once().answerWith(Errors.PRODUCER_FENCED);
        runUntil(first, COPY, () -> cluster.state().offsets("g").containsKey(IN));
        first.close();

        produce(0, 3);
        copy(consume(builder), 3, 4);

        assertThat(outputs()).isEqualTo(values(0, 4));
    }

    @Test
    void aRecordThatCannotBeReadStopsTheLoopButAnOutageOfItsRegistryDoesNot() {
        start();
        produce(0, 6);
        AtomicBoolean isDown = new AtomicBoolean(true);
        Deserializer<String> values = (topic, bytes) -> {
            String value = new StringDeserializer().deserialize(topic, bytes);
            if (value.equals("2") && isDown.getAndSet(false)) {
                throw new SerializationException(new ConnectException("registry"));
            }
            return value.equals("4") ? String.valueOf(Integer.parseInt("four")) : value;
        };
        var loop = closeAfterTest(
                builder(settings("t")).consume("g", List.of("in"), StringDeserializer::new, () -> values));

        runUntil(loop, COPY, () -> errors.stream().anyMatch(error -> error.action() == Action.STOP));

        TxnError stop = errors.get(errors.size() - 1);
        assertThat(stop.recordLevel()).isTrue();
        assertThat(stop.message()).contains("in-0 at offset 4", "the deserializer");
        eventually("the records before it").until(() -> outputs().equals(values(0, 4)));
    }

    @Test
    void aRecordWhoseSchemaIsUnavailableHoldsOnlyItsPartition() {
        start(threeNodes(), "in:1", "other:1", "out:1");
        cluster.produce("other", "k", "unknown schema");
        Deserializer<String> values = (topic, bytes) -> {
            if (topic.equals("other")) {
                throw new SerializationException(new ConnectException("registry"));
            }
            return new StringDeserializer().deserialize(topic, bytes);
        };
        var loop = closeAfterTest(
                builder(settings("t")).consume("g", List.of("in", "other"), StringDeserializer::new, () -> values));
        runUntil(loop, COPY, () -> !errors.isEmpty());

        copy(loop, 0, 5);

        assertThat(outputs()).isEqualTo(values(0, 5));
        assertThat(errors)
                .allMatch(error ->
                        error.action() == Action.RETRY_CALL && !error.message().contains("seek"));
    }

    @Test
    void workThatOutlastsTheTransactionTimeoutGetsFewerRecords() {
        start();
        produce(0, 8);
        var loop = consume(builder(settings("t").transactionTimeout(Duration.ofSeconds(1))));

        runUntil(
                loop,
                (records, outputs) -> {
                    COPY.process(records, outputs);
                    if (records.size() > 2) {
                        awaitTimeout();
                    }
                },
                () -> outputs().contains("7"));

        assertThat(errors).isNotEmpty();
        assertThat(outputs()).isEqualTo(values(0, 8));
    }

    @Test
    void aSingleRecordThatOutlastsTheTransactionTimeoutStopsTheLoop() {
        start();
        produce(0, 1);
        var loop = consume(builder(settings("t").transactionTimeout(Duration.ofMillis(700))));

        runUntil(
                loop,
                (records, outputs) -> {
                    COPY.process(records, outputs);
                    awaitTimeout();
                },
                () -> errors.stream().anyMatch(error -> error.action() == Action.STOP));

        assertThat(errors.get(errors.size() - 1).message())
                .contains("offset 0 of in-0", "increase transaction.timeout.ms");
        assertThat(outputs()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "consumer"})
    void workThatOutlastsThePollIntervalIsRepeated(String protocol) {
        start(threeNodes().nodeProperty("group.consumer.heartbeat.interval.ms", 100));
        var builder = builder(settings("t"))
                .consumerProperty("group.protocol", protocol)
                .consumerProperty("max.poll.interval.ms", 1000);
        var loop =
                consume(protocol.equals("classic") ? builder.consumerProperty("heartbeat.interval.ms", 100) : builder);
        produce(0, 4);
        AtomicBoolean wasSlow = new AtomicBoolean();

        runUntil(
                loop,
                (records, outputs) -> {
                    COPY.process(records, outputs);
                    if (!wasSlow.getAndSet(true)) {
                        eventually("the member leaves")
                                .until(() -> cluster.state().groups().stream().allMatch(group -> group.members() == 0));
                    }
                },
                () -> outputs().contains("3"));

        assertThat(errors).isNotEmpty();
        assertThat(outputs()).isEqualTo(values(0, 4));
    }

    private void awaitTimeout() {
        eventually("the transaction").until(() -> state() == TransactionState.ONGOING);
        eventually("its timeout").until(() -> state() != TransactionState.ONGOING);
    }

    private TransactionState state() {
        return get(admin.describeTransactions(List.of("t")).description("t")).state();
    }

    @Test
    void anotherThreadWakesACallAndCloseLeavesTheGroup() {
        start();
        var loop = loop();
        copy(loop, 0, 1);

        var waiting = CompletableFuture.supplyAsync(() -> loop.transact(FOR_EVER, COPY), OWN_THREAD);
        loop.wakeup();
        assertThat(waiting.join().orElseThrow().inputs()).isZero();

        cluster.requests().clear();
        waiting = CompletableFuture.supplyAsync(() -> loop.transact(FOR_EVER, COPY), OWN_THREAD);
        cluster.requests().on(ApiKey.FETCH).await(3);
        loop.close();

        assertThat(waiting.join().isSuccess()).isTrue();
        assertThat(get(admin.describeConsumerGroups(List.of("g")).all())
                        .get("g")
                        .members())
                .isEmpty();
        assertThatThrownBy(() -> loop.transact(POLL, COPY)).hasMessage("The loop is closed");
    }

    @Test
    void aWakeupEndsTheWaitForAProducer() {
        start();
        var loop = consume(builder(settings("t").callTimeout(Duration.ofHours(1))));
        FaultRule init =
                cluster.faults().on(ApiKey.INIT_PRODUCER_ID).everyTime().dropBeforeHandling();

        var waiting = CompletableFuture.supplyAsync(() -> loop.transact(FOR_EVER, COPY), OWN_THREAD);
        init.awaitHit();
        loop.wakeup();

        assertThat(waiting.join().orElseThrow().inputs()).isZero();
        init.remove();
        copy(loop, 0, 1);
    }

    @Test
    void anInterruptEndsACarelessLoop() {
        start();
        var loop = loop();
        copy(loop, 0, 1);

        Thread.currentThread().interrupt();
        assertThatThrownBy(() -> loop.transact(FOR_EVER, COPY)).isInstanceOf(InterruptException.class);
        assertThat(Thread.interrupted()).isTrue();

        copy(loop, 1, 2);
        assertThat(outputs()).isEqualTo(values(0, 2));
    }

    @Test
    void manyOutputPartitionsGetAProducerWithSmallerBatches() {
        start(threeNodes(), "in:1", "out:80");
        var loop = loop();

        copy(loop, 0, 1);
        copy(loop, 1, 2);
        copy(loop, 2, 3);

        assertThat(cluster.requests().on(ApiKey.INIT_PRODUCER_ID).answered().list().stream()
                        .filter(init -> init.answer().orElseThrow().toString().contains("errorCode=0")))
                .hasSize(2);
        assertThat(outputs()).containsExactlyInAnyOrderElementsOf(values(0, 3));
    }
}
