package io.github.kafkatxn.contract.promise;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.internal.admin.ClusterAdmin;
import io.github.kafkatxn.internal.config.ClientSettings;
import io.github.kafkatxn.internal.topic.PartitionEnds;
import io.github.kafkatxn.metrics.TransactionMetrics;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.function.IntConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The meters and the log show that an application has failed or is stuck. */
@OnCluster(REFERENCE)
class OperatorSignalsTest extends PromiseFixture {
    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();

    @AutoClose
    private final TransactionMetrics metrics = TransactionMetrics.create(registry);

    @ParameterizedTest
    @EnumSource(names = {"PROCESSOR", "RECORD_LOOP"})
    void onlyARejectionWithACauseLogsAStackTrace(ApplicationKind kind) {
        Topics topics = topics(1);
        feed(topics, 0, 2);
        try (var log = new CapturedLog()) {
            start(withLongTimeouts(withDefaults(kind, topics)).on(topics.input(), (record, outputs) -> {
                throw record.offset() == 0
                        ? new RejectedRecordException("on purpose")
                        : new RejectedRecordException("after a failure", new NumberFormatException("ten"));
            }));
            probe().awaitCommittedOffset(topics.group(), topics.partition(0), 2);

            assertThat(log.lines("on purpose"))
                    .isNotEmpty()
                    .allMatch(line -> line.contains("it becomes a dead letter in"));
            assertThat(log.lines("Caused by: java.lang.NumberFormatException")).isNotEmpty();
        }
    }

    @ParameterizedTest
    @ExceptPoll
    void theGaugesFollowAFailureARestartAndCodeThatHangs(ApplicationKind kind) {
        Topics topics = topics(1);
        CountDownLatch answer = new CountDownLatch(1);
        Setup setup = withLongTimeouts(withDefaults(kind, topics))
                .listener(metrics)
                .on(topics.input(), (record, outputs) -> hold(answer));
        FaultRule refusal = cluster()
                .faults()
                .on(ApiKey.INIT_PRODUCER_ID)
                .everyTime()
                .answerWith(Errors.INVALID_TRANSACTION_TIMEOUT);
        Application failed = start(setup);
        awaitState("failed");
        failed.close();
        awaitState("failed");
        refusal.remove();

        FaultRule slow =
                cluster().faults().on(ApiKey.INIT_PRODUCER_ID).everyTime().hold();
        Application restarted = start(setup);
        slow.awaitHit();
        awaitState("starting");
        slow.remove();
        awaitState("running");

        feed(topics, 0, 1);
        whileRunning(restarted, () -> stuckAge() > 0);
        answer.countDown();
        eventually("the end of the wait").until(() -> stuckAge() == 0);
        restarted.close();
        awaitState("stopped");
    }

    /** All kinds run at once, because the warning takes 30 seconds. */
    @Test
    @Tag("nightly")
    void eachKindWarnsAboutAnOpenTransactionBehindACommittedOne() throws Exception {
        Topics topics = topics(1);
        try (var log = new CapturedLog();
                var upstream = openTransaction("shop", topics.in())) {
            upstream.commitTransaction();
            upstream.beginTransaction();
            upstream.send(new ProducerRecord<>(topics.in(), "open")).get();
            for (ApplicationKind kind : ApplicationKind.exceptPoll()) {
                start(new Setup(kind, target().clientConfig(), kind.name())
                        .listener(metrics)
                        .on(topics.input(), (record, outputs) -> {}));
            }

            for (ApplicationKind kind : ApplicationKind.exceptPoll()) {
                eventually("the warning of " + kind)
                        .atMost(Duration.ofMinutes(2))
                        .untilAsserted(() -> assertThat(
                                        log.lines(topics.partition(0) + " at offset 2 (transactional id shop)"))
                                .anyMatch(line -> line.contains(kind.name())));
            }
            assertThat(stuckAge()).isPositive();
            upstream.abortTransaction();
            eventually("the end of the wait").until(() -> stuckAge() == 0);
        }
    }

    @Test
    void onlyATransactionThatStaysOpenGetsAWarningAndOnlyOneInAMinute() {
        Topics topics = topics(1);
        TopicPartition partition = topics.partition(0);
        List<String> log = new CopyOnWriteArrayList<>();
        try (var admin = ClusterAdmin.open(ClientSettings.of(target().adminConfig()));
                var upstream = openTransaction("upstream", topics.in())) {
            var ends = new PartitionEnds(admin, log::add);
            IntConsumer idleAtSecond = second -> ends.idleAt(
                    Map.of(partition, 0L), Duration.ofSeconds(second).toNanos());
            ends.put(partition, 1);
            List.of(0, 2).forEach(idleAtSecond::accept);
            eventually("the transaction")
                    .until(() -> ends.transactionAt(partition, 0).isPresent());

            // Only the seconds 100 and 161 cause a warning.
            List.of(29, 100, 102, 159, 161).forEach(idleAtSecond::accept);
            eventually("two warnings").until(() -> log.size() >= 2);
            upstream.commitTransaction();
            eventually("the marker")
                    .until(() -> !probe().committedRecords(topics.in()).isEmpty());
            idleAtSecond.accept(300);
            eventually("its end").until(() -> ends.transactionAt(partition, 0).isEmpty());
        }

        assertThat(log)
                .hasSize(2)
                .allSatisfy(line -> assertThat(line)
                        .contains(partition + " at offset 0 (transactional id upstream)", "forceTerminateTransaction"));
    }

    private void awaitState(String state) {
        eventually(state)
                .untilAsserted(() -> assertThat(
                                registry.find("kafka.txn.processor.state").gauges())
                        .filteredOn(gauge -> gauge.value() == 1)
                        .extracting(gauge -> gauge.getId().getTag("state"))
                        .containsExactly(state));
    }

    private double stuckAge() {
        return registry.get("kafka.txn.stuck.age").timeGauge().value();
    }
}
