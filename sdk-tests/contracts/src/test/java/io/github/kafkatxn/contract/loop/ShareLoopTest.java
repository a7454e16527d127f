package io.github.kafkatxn.contract.loop;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.ReferenceClusterTarget.threeNodes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.cluster.ShareRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.internal.time.Deadline;
import io.github.kafkatxn.loop.LoopBuilder;
import io.github.kafkatxn.loop.ShareOutputs;
import io.github.kafkatxn.loop.TransactionalLoop;
import io.github.kafkatxn.loop.Work;
import io.github.kafkatxn.processor.OutageException;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.InvalidRecordStateException;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The loop in a share group, on brokers with KIP-1289. */
class ShareLoopTest extends LoopFixture {
    private static final int JOBS = 20;

    private final List<Short> deliveries = new ArrayList<>();

    private final Work<String, String, ShareOutputs<String, String>, RuntimeException> work =
            (jobs, outputs) -> jobs.forEach(job -> send(job, outputs));

    @ParameterizedTest
    @CsvSource({"END_TXN, TRANSACTION_ABORTABLE", "PRODUCE, TRANSACTION_ABORTABLE", "END_TXN, PRODUCER_FENCED"})
    void aFailedTransactionWritesEachJobOnce(ApiKey api, Errors error) {
        startWithJobs();
        var loop = shareLoop();

        cluster.faults().on(api).fromClients().onCall(3).answerWith(error);
        runUntil(loop, work, () -> outputs().size() >= JOBS);

        assertEachJobOnce(loop);
        assertThat(errors).hasSize(1);
        if (!errors.get(0).inDoubt()) {
            assertThat(deliveries).hasSizeGreaterThan(JOBS).containsOnly((short) 1);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aCommitWithoutItsResponseIsNotRepeated(boolean isInDoubt) {
        startWithJobs();
        var loop = shareLoop();
        var fault = isInDoubt
                ? hideCommit()
                : cluster.faults().on(ApiKey.END_TXN).once().closeAfterHandling();

        runUntil(loop, work, () -> outputs().size() >= JOBS);

        assertThat(fault.hits()).isOne();
        assertEachJobOnce(loop);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anExceptionLosesNoJobAndItsChangesOfAJobAreGone(boolean restarts) {
        startWithJobs();
        AtomicBoolean hasThrown = new AtomicBoolean();
        Work<String, String, ShareOutputs<String, String>, RuntimeException> throwsOnce = (jobs, outputs) -> {
            for (var job : jobs) {
                assertThat(job.headers()).isEmpty();
                job.headers().add("seen", new byte[0]);
                send(job, outputs);
                if (job.value().equals("12") && !hasThrown.getAndSet(true)) {
                    throw new ArithmeticException();
                }
            }
        };
        var first = shareLoop();

        assertThatThrownBy(() -> runUntil(first, throwsOnce, () -> false)).isInstanceOf(ArithmeticException.class);
        if (restarts) {
            first.close();
        }
        var loop = restarts ? shareLoop() : first;
        runUntil(loop, throwsOnce, () -> outputs().size() >= JOBS);

        assertEachJobOnce(loop);
    }

    /** The application catches the exception and continues, or the platform restarts it. */
    @ParameterizedTest
    @Tag("exhaustive")
    @ValueSource(booleans = {true, false})
    void aJobThatAlwaysFailsDoesNotTakeItsNeighboursAlong(boolean restarts) {
        startWithShortLocks();
        Work<String, String, ShareOutputs<String, String>, RuntimeException> oneBad = (jobs, outputs) -> {
            work.process(jobs, outputs);
            if (jobs.stream().anyMatch(job -> job.value().equals("12"))) {
                throw new ArithmeticException();
            }
        };
        var loop = shareLoop();

        while (outputs().size() < JOBS - 1) {
            try {
                runUntil(loop, oneBad, () -> outputs().size() >= JOBS - 1);
            } catch (ArithmeticException e) {
                if (restarts) {
                    loop.close();
                    loop = shareLoop();
                }
            }
        }

        assertThat(outputs()).doesNotHaveDuplicates().doesNotContain("12");
    }

    @Test
    @Tag("exhaustive")
    void aRecreatedInputGetsANewConsumer() {
        startWithJobs();
        var loop = shareLoop();
        runUntil(loop, work, () -> outputs().size() >= JOBS);

        recreateInput(1);
        produce(JOBS, 2 * JOBS);
        runUntil(loop, work, () -> fetchingMembers() > 1);
        runUntil(loop, work, () -> outputs().size() >= 2 * JOBS);

        assertThat(outputs()).containsExactlyInAnyOrderElementsOf(values(0, 2 * JOBS));
    }

    /** The failure lasts one and a half lock durations. */
    @ParameterizedTest
    @Tag("exhaustive")
    @ValueSource(strings = {"output", "commit", "other system"})
    void aLongFailureOfAnotherSystemUsesUpNoDelivery(String failing) {
        start(threeNodes().shareVersion(3).nodeProperty("group.share.record.lock.duration.ms", 6000));
        produce(0, JOBS);
        var loop = shareLoop();
        runUntil(loop, work, () -> outputs().size() >= 3);
        Optional<FaultRule> fault = switch (failing) {
            case "output" ->
                Optional.of(cluster.faults()
                        .on(ApiKey.PRODUCE)
                        .topic("out")
                        .everyTime()
                        .answerWith(Errors.NOT_ENOUGH_REPLICAS));
            case "commit" ->
                Optional.of(cluster.faults()
                        .on(ApiKey.END_TXN)
                        .where(EndTxnRequestData.class, EndTxnRequestData::committed)
                        .everyTime()
                        .answerWith(Errors.TRANSACTION_ABORTABLE));
            default -> Optional.empty();
        };

        for (Deadline outage = Deadline.in(Duration.ofSeconds(9)); !outage.hasPassed(); ) {
            try {
                step(loop, (jobs, outputs) -> {
                    work.process(jobs, outputs);
                    if (fault.isEmpty()) {
                        throw new OutageException("the bank is away");
                    }
                });
            } catch (OutageException e) {
                // The jobs come again.
            }
        }
        fault.ifPresent(FaultRule::remove);

        runUntil(loop, work, () -> outputs().size() >= JOBS);
        assertEachJobOnce(loop);
        assertThat(deliveries).hasSizeGreaterThan(JOBS).containsOnly((short) 1);
    }

    @Test
    @Tag("exhaustive")
    void anOutageWhoseCallsOutlastTheLocksStopsTheLoopBeforeTheBrokerDropsAJob() {
        startWithShortLocks();
        var loop = shareLoop();
        runUntil(loop, work, () -> outputs().size() >= 3);
        List<Integer> sizes = new ArrayList<>();

        try (CapturedLog log = new CapturedLog()) {
            eventually("the stop")
                    .ignoreException(OutageException.class)
                    .until(() -> sizes.size() > 3
                            || step(loop, (jobs, outputs) -> {
                                        sizes.add(jobs.size());
                                        eventually("the timeout of the call")
                                                .until(Deadline.in(Duration.ofSeconds(2))::hasPassed);
                                        throw new OutageException("no connection is available");
                                    })
                                    .action()
                                    .equals(Optional.of(Action.STOP)));

            assertThat(log.lines("acquires records singly")).hasSize(1);
        }
        assertThat(sizes).hasSize(3).endsWith(1, 1);
        assertThat(errors.get(errors.size() - 1).message()).contains("lock.duration.ms=2000", "Restarts", "of in-0");
        var restarted = shareLoop();
        runUntil(restarted, work, () -> outputs().size() >= JOBS);
        assertEachJobOnce(restarted);
    }

    @Test
    void aJobThatWaitsForAnotherSystemDoesNotHoldTheOthers() {
        startWithJobs();
        var loop = shareLoop();

        eventually("the other jobs").ignoreException(OutageException.class).until(() -> {
            step(loop, (jobs, outputs) -> {
                work.process(jobs, outputs);
                if (jobs.stream().anyMatch(job -> job.offset() == 0)) {
                    throw new OutageException("the host of this tenant is away");
                }
            });
            return outputs().size() >= JOBS - 1;
        });

        assertEachJobOnce(loop);
        assertThat(deliveries).containsOnly((short) 1);
    }

    @Test
    void aRefusedOutputStopsTheLoopAndNamesItsJob() {
        startWithJobs();

        runUntil(
                shareLoop(),
                (jobs, outputs) -> jobs.forEach(job -> outputs.send(
                        job, new ProducerRecord<>("out", job.offset() == 9 ? "x".repeat(2 << 20) : job.value()))),
                () -> errors.stream().anyMatch(error -> error.action() == Action.STOP));

        assertThat(errors.get(errors.size() - 1).message()).contains("offset 9 of in-0");
        assertThat(outputs()).doesNotHaveDuplicates().containsAll(values(0, 9));
    }

    @Test
    void aReturnWithTheInterruptFlagAcceptsNoJob() {
        startWithJobs();
        var loop = shareLoop();

        assertThatThrownBy(() -> loop.transact(
                        Duration.ofMinutes(1),
                        (jobs, outputs) -> Thread.currentThread().interrupt()))
                .isInstanceOf(InterruptException.class);

        assertThat(Thread.interrupted()).isTrue();
        runUntil(loop, work, () -> outputs().size() >= JOBS);
        assertEachJobOnce(loop);
    }

    @Test
    void anOutputAfterTheCodeHasReturnedStopsTheLoop() {
        startWithJobs();
        var loop = shareLoop();
        List<Runnable> late = new ArrayList<>();
        runUntil(loop, (jobs, outputs) -> late.add(() -> send(jobs.get(0), outputs)), () -> !late.isEmpty());

        assertThatThrownBy(late.get(0)::run).hasMessageContaining("only until the code");

        assertThat(step(loop, work).action()).contains(Action.STOP);
    }

    @Test
    void aJobIsReleasedOrRejectedOnlyWithoutOutputs() {
        startWithJobs();

        runUntil(
                shareLoop(),
                (jobs, outputs) -> jobs.forEach(job -> {
                    if (job.value().equals("3")) {
                        outputs.reject(job);
                        assertThatThrownBy(() -> send(job, outputs)).hasMessageContaining("is rejected");
                    } else if (job.value().equals("5") && job.deliveryCount().orElseThrow() == 1) {
                        outputs.release(job);
                        assertThatThrownBy(() -> send(job, outputs)).hasMessageContaining("is released");
                    } else {
                        send(job, outputs);
                        assertThatThrownBy(() -> outputs.release(job))
                                .hasMessageContaining("offset " + job.offset() + " of in-0 already has outputs");
                        assertThatThrownBy(() -> send(new ConsumerRecord<>("in", 0, 0, "", ""), outputs))
                                .hasMessageContaining("not an input of this transaction");
                    }
                }),
                () -> outputs().size() >= JOBS - 1);

        assertThat(outputs()).doesNotHaveDuplicates().contains("5").doesNotContain("3");
    }

    @Test
    void jobsWhoseLocksHaveExpiredComeAgainInSmallerTransactions() {
        startWithShortLocks();
        var loop = shareLoop();
        AtomicBoolean wasSlow = new AtomicBoolean();

        runUntil(
                loop,
                (jobs, outputs) -> {
                    work.process(jobs, outputs);
                    if (jobs.size() > 1 && !wasSlow.getAndSet(true)) {
                        eventually("the end of the locks")
                                .until(() ->
                                        records().stream().noneMatch(r -> r.state() == ShareRecord.State.ACQUIRED));
                    }
                },
                () -> outputs().size() >= JOBS);

        assertThat(errors).extracting(TxnError::cause).hasAtLeastOneElementOfType(InvalidRecordStateException.class);
        assertEachJobOnce(loop);
    }

    @Test
    void anUnreadableJobStopsTheLoopAfterTheOthersOfItsPoll() {
        startWithJobs();
        Deserializer<String> values = (topic, bytes) -> {
            String value = new StringDeserializer().deserialize(topic, bytes);
            return value.equals("1") ? String.valueOf(Integer.parseInt("one")) : value;
        };
        var loop = closeAfterTest(builder(settings("t"))
                .configureGroup()
                .consumeShareGroup("g", List.of("in"), StringDeserializer::new, () -> values));

        runUntil(loop, work, () -> !errors.isEmpty());

        assertThat(errors.get(0).action()).isEqualTo(Action.STOP);
        assertThat(errors.get(0).message()).contains("offset 1 of in-0");
        eventually("the outputs").until(() -> outputs().contains("0"));
        assertThat(records()).noneMatch(job -> job.offset() > 1 && job.deliveryCount() > 0 && !isDone(job));
    }

    @Test
    void configureGroupMakesTheLoopReadOldJobsAndSkipAbortedOnes() {
        start(threeNodes().shareVersion(3));
        try (var producer =
                TransactionalProducer.create(settings("up").build(), StringSerializer::new, StringSerializer::new)) {
            try (var aborted = producer.init().orElseThrow().beginTransaction().orElseThrow()) {
                var _ = aborted.send(new ProducerRecord<>("in", "aborted"));
                aborted.flush().orElseThrow();
            }
        }
        produce(0, JOBS);
        var loop = shareLoop();

        runUntil(loop, work, () -> outputs().size() >= JOBS);

        assertEachJobOnce(loop);
    }

    @Test
    void onReleasedBrokersTheLoopStopsBeforeItAcquiresAJob() {
        start();
        produce(0, 1);

        TxnResult<?> result = step(shareLoop(), work);

        assertThat(result).isInstanceOf(TxnResult.InvalidConfiguration.class);
        assertThat(errors.get(0).action()).isEqualTo(Action.STOP);
        assertThat(errors.get(0).message()).contains("KIP-1289", "ShareProcessor with a ledger");
        assertThat(cluster.requests().on(ApiKey.SHARE_FETCH).count()).isZero();
    }

    private void startWithShortLocks() {
        start(threeNodes().shareVersion(3).nodeProperty("group.share.record.lock.duration.ms", 2000));
        produce(0, JOBS);
    }

    private void startWithJobs() {
        start(threeNodes().shareVersion(3));
        produce(0, JOBS);
    }

    private TransactionalLoop<String, String, ShareOutputs<String, String>> shareLoop() {
        return consumeShareGroup(builder(settings("t")).configureGroup());
    }

    private TransactionalLoop<String, String, ShareOutputs<String, String>> consumeShareGroup(
            LoopBuilder<String, String> builder) {
        return closeAfterTest(
                builder.consumeShareGroup("g", List.of("in"), StringDeserializer::new, StringDeserializer::new));
    }

    private void send(ConsumerRecord<String, String> job, ShareOutputs<String, String> outputs) {
        outputs.send(job, new ProducerRecord<>("out", job.key(), job.value()));
        deliveries.add(job.deliveryCount().orElseThrow());
    }

    private List<ShareRecord> records() {
        return cluster.shareRecords("g", new TopicPartition("in", 0));
    }

    private long fetchingMembers() {
        return cluster.requests().on(ApiKey.SHARE_FETCH).list().stream()
                .map(fetch -> ((ShareFetchRequestData) fetch.request()).memberId())
                .distinct()
                .count();
    }

    private static boolean isDone(ShareRecord job) {
        return job.state() != ShareRecord.State.AVAILABLE && job.state() != ShareRecord.State.ACQUIRED;
    }

    /** Runs until the group has no job left, so that a repeated one would show. */
    private void assertEachJobOnce(TransactionalLoop<String, String, ShareOutputs<String, String>> loop) {
        runUntil(loop, work, () -> records().stream().allMatch(ShareLoopTest::isDone));
        assertThat(outputs()).containsExactlyInAnyOrderElementsOf(values(0, JOBS));
    }
}
