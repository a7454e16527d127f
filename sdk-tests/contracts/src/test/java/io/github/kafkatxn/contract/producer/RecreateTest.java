package io.github.kafkatxn.contract.producer;

import static io.github.kafkatxn.contract.support.Calls.OWN_THREAD;
import static io.github.kafkatxn.contract.support.Calls.error;
import static io.github.kafkatxn.contract.support.Calls.retry;
import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProducerFixture;
import io.github.kafkatxn.metrics.TransactionMetrics;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnResult;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** {@code recreate()} replaces the client of one producer object. The fixture checks that no client stays open. */
@OnCluster(REFERENCE)
class RecreateTest extends ProducerFixture {
    @Test
    void itEndsTheOpenTransactionAndReturnsTheSameProducer() {
        String out = topic("out");
        var producer = ready(settings());
        var open = beginWithRecord(producer, out, "aborted");

        assertThat(recreate(producer)).isSameAs(producer);

        assertThat(open.commit().action()).contains(Action.RECREATE);
        commitRecord(producer, out, "committed");
        assertThat(cluster().records(out))
                .singleElement()
                .matches(record -> record.value().equals("committed"));
    }

    @Test
    void aProgramThatClosesTheOldProducerStopsWithTheReason() {
        var producer = ready(settings());
        var next = recreate(producer);
        producer.close();

        TxnError error = error(next.beginTransaction());

        assertThat(error.action()).isEqualTo(Action.STOP);
        assertThat(error.message()).contains("returns the same producer", "delete that call of close()");
        assertThat(next.recreate().action()).contains(Action.STOP);
    }

    /** It closes a client that it has not used, if its own code fails between recreate() and the next transaction. */
    @Test
    void aProgramThatClosesItsProducerBeforeEachRecreateContinues() {
        var producer = ready(settings());
        for (int i = 0; i < 2; i++) {
            producer.close();
            recreate(producer);
        }

        assertCanCommit(producer);
    }

    /** An idle import does this before each run. With pauses, the time would nearly double in each round. */
    @Test
    @Timeout(60)
    void aClientThatIsStillReadyIsReplacedWithoutAPause() {
        var producer = ready(settings());

        for (int run = 0; run < 25; run++) {
            recreate(producer).beginTransaction().orElseThrow().close();
        }

        assertCanCommit(producer);
    }

    /** Without a pause, two instances with one id would fence each other before either commits. */
    @Test
    void aClientThatIsFencedBeforeItsFirstCommitIsReplacedAfterAPause() {
        String out = topic("out");
        var producer = ready(settings());
        cluster()
                .faults()
                .on(ApiKey.END_TXN)
                .transactionalId(producer.settings().transactionalId())
                .everyTime()
                .answerWith(Errors.PRODUCER_FENCED);

        eventually("a pause").until(() -> {
            assertThat(beginWithRecord(producer, out, "fenced").commit().action())
                    .contains(Action.RECREATE);
            return pausesInRecreate(producer);
        });
    }

    /** A short pause can escape this method, but each one makes the next ones longer. */
    private boolean pausesInRecreate(TransactionalProducer<String, String> producer) throws InterruptedException {
        Thread replacer = Thread.ofPlatform().start(() -> recreate(producer));
        boolean paused = false;
        while (!replacer.join(Duration.ofMillis(1))) {
            paused |= replacer.getState() == Thread.State.TIMED_WAITING
                    && Stream.of(replacer.getStackTrace())
                            .anyMatch(call -> call.getClassName().endsWith(".CurrentClient")
                                    && call.getMethodName().equals("pause"));
        }
        return paused;
    }

    @Test
    void aWatchdogMayCloseTheProducerDirectlyAfterRecreate() {
        var producer = recreate(ready(settings()));
        CompletableFuture.runAsync(producer::close, OWN_THREAD).join();

        assertThat(producer.beginTransaction().action()).contains(Action.RECREATE);
        assertCanCommit(recreate(producer));
    }

    @Test
    void whileAWatchdogRecreatesTheOwnerIsNotStopped() {
        var producer = ready(settings());
        var init = cluster().faults().on(ApiKey.INIT_PRODUCER_ID).hold();
        var watchdog = CompletableFuture.supplyAsync(producer::recreate, OWN_THREAD);
        init.awaitHit();

        assertThat(producer.beginTransaction().action()).contains(Action.RECREATE);
        init.release();

        assertCanCommit(recreate(producer));
        assertThat(watchdog.join().isSuccess()).isTrue();
    }

    @Test
    void aCloseDuringRecreateClosesTheNewClientAndTheCallCanBeRepeated() {
        var producer = ready(settings());
        var init = cluster().faults().on(ApiKey.INIT_PRODUCER_ID).hold();
        var recreated = CompletableFuture.supplyAsync(producer::recreate, OWN_THREAD);
        init.awaitHit();

        var _ = producer.close(Duration.ofSeconds(1));

        assertThat(recreated.join().action()).contains(Action.RETRY_CALL);
        init.release();
        assertThat(producer.beginTransaction().action()).contains(Action.RECREATE);
        assertCanCommit(recreate(producer));
    }

    @Test
    void aCloseWhileRecreateClosesTheOldClientIsNotLost() {
        var closing = new CompletableFuture<Void>();
        var closed = new CompletableFuture<Void>();
        var producer = closeAfterTest(
                TransactionalProducer.create(settings().build(), StringSerializer::new, () -> new StringSerializer() {
                    @Override
                    public void close() {
                        closing.complete(null);
                        closed.join();
                    }
                }));
        retry(producer::init).orElseThrow();
        var recreated = CompletableFuture.supplyAsync(producer::recreate, OWN_THREAD);
        closing.join();

        var _ = producer.close(Duration.ofMillis(1));
        closed.complete(null);

        assertThat(recreated.join().action()).contains(Action.RETRY_CALL);
        assertThat(producer.beginTransaction().action()).contains(Action.RECREATE);
    }

    @Test
    void aWatchdogDoesNotHideAnIgnoredFailure() {
        var producer = ready(settings());
        var transaction = beginWithRecord(producer, topic("out"), "lost");
        cluster().faults().on(ApiKey.END_TXN).answerWith(Errors.PRODUCER_FENCED);
        var _ = transaction.commit();

        CompletableFuture.runAsync(() -> recreate(producer), OWN_THREAD).join();

        assertThat(error(producer.beginTransaction()).description()).contains("has ignored");
        CompletableFuture.runAsync(() -> recreate(producer), OWN_THREAD).join();
        assertCanCommit(producer);
    }

    @Test
    void anOwnerThatRecreatesKnowsOfTheFailure() {
        var producer = ready(settings());
        var transaction = beginWithRecord(producer, topic("out"), "repeated");
        cluster().faults().on(ApiKey.END_TXN).answerWith(Errors.PRODUCER_FENCED);
        assertThat(transaction.commit()).isInstanceOf(TxnResult.ApplicationRecoverable.class);

        assertCanCommit(recreate(producer));
    }

    @Test
    void afterAFailureTheProducerAsksForRecreateAgain() {
        var producer = ready(settings());
        cluster().faults().on(ApiKey.INIT_PRODUCER_ID).answerWith(Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
        assertThat(producer.recreate().action()).contains(Action.STOP);

        assertThat(error(producer.beginTransaction()).nextStep())
                .startsWith("call recreate()")
                .doesNotContain("seek", "rewind", "takeBack");
        assertCanCommit(recreate(producer));
    }

    @Test
    void theMetersCountEachSuccess() {
        var registry = new SimpleMeterRegistry();
        try (var metrics = TransactionMetrics.create(registry)) {
            var producer = ready(settings().listener(metrics));
            cluster().faults().on(ApiKey.INIT_PRODUCER_ID).answerWith(Errors.PRODUCER_FENCED);

            assertCanCommit(recreate(producer));

            assertThat(registry.get("kafka.txn.producers.recreated").counter().count())
                    .isOne();
            assertThat(registry.find("kafka.txn.lag").meters()).isEmpty();
        }
    }
}
