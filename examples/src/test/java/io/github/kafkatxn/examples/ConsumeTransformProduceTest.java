package io.github.kafkatxn.examples;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.result.TxnError;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** {@link ConsumeTransformProduce} with slow transforms and an unavailable coordinator. */
@WithKafka(properties = "group.consumer.session.timeout.ms=8000")
@Timeout(120)
class ConsumeTransformProduceTest {
    private static final String GROUP = "payments";

    private final BlockingQueue<TxnError> failures = new LinkedBlockingQueue<>();
    private final Semaphore askedWhetherRunning = new Semaphore(0);
    private volatile boolean running = true;

    @BeforeEach
    void addOrders(ReferenceCluster kafka) {
        kafka.createTopics("orders", "payments");
        for (String order : List.of("a", "b", "c", "d")) {
            kafka.produce("orders", null, order);
        }
    }

    @Test
    @Tag("exhaustive")
    void aBatchMayTakeLongerThanTheTransactionTimeout(ReferenceCluster kafka) throws InterruptedException {
        Thread loop = start(kafka, "slow", order -> sleep(3_000));

        kafka.awaitLagZero(GROUP);

        stop(loop);
        assertThat(failures).isEmpty();
        assertPaidOnce(kafka);
    }

    /** The consumer joins the group again in the background, while the transform still runs. */
    @Test
    @Tag("exhaustive")
    void anInstanceThatHasLostItsSessionDuringATransformCommitsNothing(ReferenceCluster kafka)
            throws InterruptedException {
        CountDownLatch transforming = new CountDownLatch(1);
        CountDownLatch joinedAgain = new CountDownLatch(1);
        Thread first = start(kafka, "first", order -> {
            transforming.countDown();
            await(joinedAgain);
        });
        await(transforming);
        FaultRule disconnected = kafka.faults()
                .on(ApiKey.CONSUMER_GROUP_HEARTBEAT)
                .clientId("first")
                .everyTime()
                .closeBeforeHandling();
        Thread second = start(kafka, "second", order -> {});
        kafka.awaitLagZero(GROUP);

        disconnected.remove();
        awaitHeartbeat(kafka, 0);
        kafka.requests().clear();
        awaitHeartbeat(kafka, 1);
        joinedAgain.countDown();

        assertThat(failures.poll(60, TimeUnit.SECONDS)).isNotNull();
        stop(first, second);
        assertPaidOnce(kafka);
    }

    @Test
    void theLoopWaitsForACoordinatorThatIsUnavailableDuringItsRecovery(ReferenceCluster kafka)
            throws InterruptedException {
        kafka.faults().on(ApiKey.TXN_OFFSET_COMMIT).once().answerWith(Errors.ILLEGAL_GENERATION);
        CountDownLatch transforming = new CountDownLatch(1);
        CountDownLatch unavailable = new CountDownLatch(1);
        Thread loop = start(kafka, "waiting", order -> {
            transforming.countDown();
            await(unavailable);
        });
        await(transforming);
        FaultRule loading =
                kafka.faults().on(ApiKey.OFFSET_FETCH).everyTime().answerWith(Errors.COORDINATOR_LOAD_IN_PROGRESS);
        unavailable.countDown();
        loading.awaitHit();
        // The loop now waits for the committed offsets. It asks whether to continue only after that call has timed out.
        askedWhetherRunning.drainPermits();
        assertThat(askedWhetherRunning.tryAcquire(60, TimeUnit.SECONDS)).isTrue();
        loading.remove();

        kafka.awaitLagZero(GROUP);

        stop(loop);
        assertPaidOnce(kafka);
    }

    /** Waits for a heartbeat of the first instance with at least this member epoch. A member joins with epoch 0. */
    private static void awaitHeartbeat(ReferenceCluster kafka, int epoch) {
        kafka.requests()
                .on(ApiKey.CONSUMER_GROUP_HEARTBEAT)
                .clientId("first")
                .where(
                        ConsumerGroupHeartbeatRequestData.class,
                        heartbeat -> epoch == 0 ? heartbeat.memberEpoch() == 0 : heartbeat.memberEpoch() >= epoch)
                .await();
    }

    private Thread start(ReferenceCluster kafka, String name, Consumer<ConsumerRecord<String, String>> work) {
        ConsumeTransformProduce loop = new ConsumeTransformProduce(
                Map.of(
                        "bootstrap.servers",
                        kafka.bootstrapServers(),
                        "group.id",
                        GROUP,
                        "group.protocol",
                        "consumer",
                        "default.api.timeout.ms",
                        3_000,
                        "client.id",
                        name),
                "orders",
                order -> {
                    work.accept(order);
                    return new ProducerRecord<>("payments", order.key(), order.value());
                },
                ProducerSettings.builder()
                        .bootstrapServers(kafka.bootstrapServers())
                        .transactionalId(name)
                        .transactionTimeout(Duration.ofSeconds(8))
                        .build(),
                failures::add,
                () -> {
                    askedWhetherRunning.release();
                    return running;
                });
        Thread thread = new Thread(loop::run, name);
        thread.start();
        return thread;
    }

    private void stop(Thread... loops) throws InterruptedException {
        running = false;
        for (Thread loop : loops) {
            loop.join();
        }
    }

    private static void assertPaidOnce(ReferenceCluster kafka) {
        assertThat(kafka.records("payments")).extracting(TopicRecord::value).containsExactly("a", "b", "c", "d");
    }

    private static void await(CountDownLatch latch) {
        try {
            assertThat(latch.await(60, TimeUnit.SECONDS)).isTrue();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    private static void sleep(int millis) {
        try {
            Thread.sleep(millis);
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }
}
