package io.github.kafkatxn.spring;

import static io.github.kafkatxn.spring.TestApplications.awaitState;
import static io.github.kafkatxn.spring.TestApplications.eventually;
import static io.github.kafkatxn.spring.TestApplications.health;
import static io.github.kafkatxn.spring.TestApplications.payments;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.processor.ProcessorListener;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.spring.ProcessorStatus.State;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.springframework.boot.health.contributor.Status;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;

/** Starts, stops, pauses and failures, and how health reports them. */
@Execution(ExecutionMode.CONCURRENT) // Each test has its own topics and group, and mostly waits.
abstract class LifecycleContract {
    @AutoClose
    private final ShopFixture shop;

    LifecycleContract(Map<String, Object> connection) {
        shop = new ShopFixture(connection);
    }

    @Test
    @Tag("client-side")
    void aProcessorThatWasStartedByHandStartsAgainWithItsContext() {
        shop.application(shop.pay)
                .withPropertyValues("kafka-txn.processors.payments.auto-startup=false")
                .run(context -> {
                    context.stop();
                    context.start();
                    assertThat(payments(context).state()).isEqualTo(State.STOPPED);
                    payments(context).restart();

                    context.stop();
                    context.start();

                    assertThat(payments(context).state()).isIn(State.STARTING, State.RUNNING);
                    payments(context).pause();
                    context.stop();
                    context.start();
                    assertThat(payments(context).state()).isEqualTo(State.STOPPED);
                });
    }

    @Test
    @Tag("client-side")
    void aRestartedContextContinuesWithTheSameMeters() {
        MeterRegistry meters = new SimpleMeterRegistry();
        shop.application(shop.pay).withBean(MeterRegistry.class, () -> meters).run(context -> {
            shop.produce(shop.orders, "1");
            shop.awaitValues(shop.payments, "paid 1");

            context.stop();
            assertThat(payments(context).state()).isEqualTo(State.STOPPED);
            assertThatThrownBy(payments(context)::restart).hasMessageContaining("context is not running");
            shop.produce(shop.orders, "2");
            context.start();

            shop.awaitValues(shop.payments, "paid 1", "paid 2");
            eventually()
                    .until(
                            meters.get("kafka.txn.processed")
                                    .tag("processor", "payments")
                                    .counter()::count,
                            count -> count == 2);
        });
    }

    @Test
    @Tag("client-side")
    void aRestartStartsNoProcessorAfterTheShutdownHasBegun() {
        CountDownLatch transforming = new CountDownLatch(1);
        CountDownLatch closing = new CountDownLatch(1);
        ProcessorDefinition slow = processor -> processor.on(shop.orders, (order, outputs) -> {
            transforming.countDown();
            closing.await();
        });

        shop.application(slow).run(context -> {
            shop.produce(shop.orders, "1");
            assertThat(transforming.await(60, TimeUnit.SECONDS)).isTrue();
            FutureTask<Boolean> restart = new FutureTask<>(payments(context)::restart, true);
            new Thread(restart).start();
            awaitState(context, State.STOPPED);

            context.publishEvent(new ContextClosedEvent(context.getSourceApplicationContext()));
            closing.countDown();

            assertThatThrownBy(restart::get).hasMessageContaining("context is not running");
            assertThat(payments(context).status().state()).isEqualTo(State.STOPPED);
        });
    }

    @Test
    void theShutdownCommitsARunningTransform() {
        CountDownLatch transforming = new CountDownLatch(1);
        CountDownLatch stopping = new CountDownLatch(1);
        ProcessorDefinition slow = processor -> processor
                // A stop does not repeat a transaction that has timed out on a slow machine.
                .producerProperty("transaction.timeout.ms", 60_000)
                .producerProperty("max.block.ms", 30_000)
                .on(shop.orders, (order, outputs) -> {
                    transforming.countDown();
                    stopping.await();
                    outputs.send(shop.payments, order.key(), "paid late");
                })
                .listener(new ProcessorListener() {
                    @Override
                    public void onStopping(StopReason reason) {
                        stopping.countDown();
                    }
                });

        shop.application(slow).run(context -> {
            shop.produce(shop.orders, "1");
            assertThat(transforming.await(60, TimeUnit.SECONDS)).isTrue();
        });

        shop.awaitValues(shop.payments, "paid late");
    }

    @Test
    @Tag("client-side")
    void aFailedProcessorIsDownUntilItsRestart() {
        AtomicBoolean broken = new AtomicBoolean(true);
        shop.application(failsWhile(broken, new RejectedRecordException("unknown currency")))
                .run(context -> {
                    shop.produce(shop.orders, "1");
                    awaitState(context, State.FAILED);
                    assertThat(health(context).getStatus()).isEqualTo(Status.DOWN);
                    assertThat(health(context).getDetails().get("stopReason"))
                            .asString()
                            .contains("POISON_RECORD", "unknown currency");
                    assertThatThrownBy(payments(context)::resume).hasMessageContaining("FAILED; restart it");

                    broken.set(false);
                    payments(context).restart();

                    shop.awaitValues(shop.payments, "paid 1");
                    assertThat(health(context).getStatus()).isEqualTo(Status.UP);
                });
    }

    @Test
    @Tag("client-side")
    void healthShowsAnOutageAndStaysUp() {
        AtomicBoolean broken = new AtomicBoolean(true);
        shop.application(
                        failsWhile(broken, new IllegalStateException("the bank is closed", new Exception("a holiday"))))
                .withPropertyValues("kafka-txn.processors.payments.outage-exceptions=java.lang.IllegalStateException")
                .run(context -> {
                    shop.produce(shop.orders, "1");
                    eventually()
                            .untilAsserted(() -> assertThat(
                                            health(context).getDetails().get("outage"))
                                    .asString()
                                    .contains("the bank is closed", "a holiday"));
                    assertThat(health(context).getStatus()).isEqualTo(Status.UP);

                    // The pause must not lose the record that waits for its next attempt.
                    payments(context).pause();
                    broken.set(false);
                    payments(context).resume();

                    eventually()
                            .untilAsserted(() -> assertThat(health(context).getDetails())
                                    .containsKey("lastCommit")
                                    .doesNotContainKey("outage"));
                });
    }

    /** The second partition has a committed offset and no new records, so it must not add to the lag. */
    @Test
    @Tag("client-side")
    void aPausedProcessorKeepsItsPartitionsAndReportsItsLag() {
        Topic<String, String> quiet = shop.topic("quiet");
        shop.create(quiet);
        shop.application(processor -> shop.pay.define(processor.on(quiet, (record, outputs) -> {})))
                .run(context -> {
                    ManagedProcessor processor = payments(context);
                    shop.produce(quiet, "old");
                    eventually()
                            .untilAsserted(() ->
                                    assertThat(processor.status().positions()).containsEntry(quiet.name() + "-0", 1L));
                    processor.restart();

                    processor.pause();
                    shop.produce(shop.orders, "1");

                    eventually().untilAsserted(() -> {
                        assertThat(health(context).getDetails())
                                .containsEntry("lag", 1L)
                                .containsEntry("state", State.PAUSED);
                        assertThat(processor.status().positions()).containsEntry(shop.orders.name() + "-0", 0L);
                    });
                    assertThat(shop.values(shop.payments)).isEmpty();
                    processor.resume();
                    shop.awaitValues(shop.payments, "paid 1");
                });
    }

    @Test
    void aShareProcessorConfiguresItsGroupAndPausesAndResumes() throws Exception {
        shop.produce(shop.orders, "0");
        shop.create(shop.topic("dead"));
        shop.application(shop.pay)
                .withPropertyValues(
                        "kafka-txn.processors.payments.share-group=true",
                        "kafka-txn.processors.payments.dead-letter-topic=" + shop.topic("dead"),
                        "kafka-txn.processors.payments.at-least-once=true",
                        "kafka-txn.processors.payments.configure-group=true",
                        "spring.kafka.consumer.auto-offset-reset=earliest")
                .run(context -> {
                    shop.awaitValues(shop.payments, "paid 0");
                    payments(context).pause();
                    assertThat(payments(context).state()).isEqualTo(State.PAUSED);

                    payments(context).resume();
                    shop.produce(shop.orders, "1");

                    shop.awaitValues(shop.payments, "paid 0", "paid 1");
                });
    }

    @Test
    void aShareProcessorCreatesItsLedgerAndNeedsNoAtLeastOnce() throws Exception {
        shop.produce(shop.orders, "0");
        shop.application(shop.pay)
                .withPropertyValues(
                        "kafka-txn.processors.payments.share-group=true",
                        "kafka-txn.processors.payments.dead-letter-topic=" + shop.topic("dead"),
                        "kafka-txn.processors.payments.ledger-topic-prefix=ledger-",
                        "kafka-txn.processors.payments.create-topics=true",
                        "kafka-txn.processors.payments.configure-group=true")
                .run(context -> {
                    shop.awaitValues(shop.payments, "paid 0");
                    assertThat(payments(context).state()).isEqualTo(State.RUNNING);
                });
    }

    @Test
    void aProcessorWithAMissingTopicIsNotReadyUntilTheTopicExists() {
        Topic<String, String> late = shop.topic("late");
        shop.application(shop.pay)
                .withPropertyValues("kafka-txn.processors.payments.dead-letter-topic=" + late.name())
                .run(context -> {
                    assertThat(health(context).getStatus()).isEqualTo(Status.OUT_OF_SERVICE);
                    assertThat(health(context).getDetails().get("preflight"))
                            .asString()
                            .contains("The dead-letter topic " + late.name() + " does not exist");

                    shop.create(late);

                    awaitState(context, State.RUNNING);
                });
    }

    @Test
    @Tag("client-side")
    void outageExceptionsKeepThePredicateOfTheDefinition() {
        ProcessorDefinition closed = failsWhile(new AtomicBoolean(true), new IllegalStateException("closed"));
        shop.application(processor -> closed.define(processor.outage(IllegalStateException.class::isInstance)))
                .withPropertyValues("kafka-txn.processors.payments.outage-exceptions=java.lang.ArithmeticException")
                .run(context -> {
                    shop.produce(shop.orders, "1");
                    eventually()
                            .until(
                                    payments(context)::status,
                                    status -> status.outage() != null || status.state() == State.FAILED);
                    assertThat(payments(context).state()).isEqualTo(State.RUNNING);
                });
    }

    /** The steps of the migration guide. */
    @Test
    void aProcessorContinuesWhereATransactionalListenerHasStopped() throws Exception {
        var application = shop.application(shop.pay)
                .withPropertyValues(
                        "spring.kafka.consumer.group-id=" + shop.name,
                        "spring.kafka.consumer.auto-offset-reset=earliest",
                        "spring.kafka.producer.transaction-id-prefix=" + shop.name + "-",
                        "kafka-txn.processors.payments.group-id=" + shop.name);
        shop.produce(shop.orders, "1");
        application
                .withPropertyValues("kafka-txn.processors.payments.auto-startup=false", "shop=" + shop.name)
                .withUserConfiguration(OldListener.class)
                .run(context -> shop.awaitValues(shop.payments, "listener 1"));
        shop.produce(shop.orders, "2");

        application.run(context -> shop.awaitValues(shop.payments, "listener 1", "paid 2"));
    }

    record OldListener(KafkaTemplate<String, String> template) {
        @KafkaListener(topics = "${shop}-orders")
        void onOrder(ConsumerRecord<String, String> order) {
            template.send(order.topic().replace("orders", "payments"), order.key(), "listener " + order.value())
                    .join();
        }
    }

    private ProcessorDefinition failsWhile(AtomicBoolean broken, RuntimeException failure) {
        return processor -> processor.on(shop.orders, (order, outputs) -> {
            if (broken.get()) {
                throw failure;
            }
            outputs.send(shop.payments, order.key(), "paid " + order.value());
        });
    }
}
