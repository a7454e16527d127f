package io.github.kafkatxn.processor.internal.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.processor.internal.core.failure.Verdict;
import io.github.kafkatxn.processor.internal.shell.Clock;
import io.github.kafkatxn.processor.internal.shell.LaneContext;
import io.github.kafkatxn.processor.internal.shell.SharedCore;
import io.github.kafkatxn.processor.internal.shell.SharedThrottle;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A single worker goes through a run of records without the lock of the core. */
@Timeout(60)
class RunTest extends CoreFixture {
    private static final Set<Thread.State> WAITING = Set.of(Thread.State.WAITING, Thread.State.TIMED_WAITING);

    private final SharedThrottle limit = new SharedThrottle(Double.POSITIVE_INFINITY);
    private final SharedCore shared;
    private final PartitionQueue queue;
    private final TransactionContents transaction;

    RunTest() {
        core = newCore(1, limit, Integer.MAX_VALUE, false);
        shared = new SharedCore(core, new Clock() {
            @Override
            public long nanos() {
                return now;
            }

            @Override
            public long epochMillis() {
                return now / 1_000_000;
            }
        });
        queue = assign();
        poll(queue, 1);
        transformAll();
        commit();
        poll(queue, 1);
        transformAll();
        transaction = begin();
        core.producers().nextStep(transaction, now);
    }

    @Test
    void theProducerReceivesTheRecordsBeforeASlowOne() throws InterruptedException {
        List<BufferedRecord> records = poll(queue, 10);

        Task slow = succeed(shared.workers.take(), 3);

        assertThat(slow.first).isSameAs(records.get(3));
        assertThat(records).as("before any thread has taken the lock").noneMatch(BufferedRecord::hasOutputs);
        assertThat(shared.producers.awaitStep(transaction)).isEqualTo(new SendStep.Send(records.subList(0, 3), false));
        assertThat(succeed(slow, 1).first).isSameAs(records.get(4));
    }

    static Stream<Consumer<RunTest>> interruptions() {
        return Stream.of(
                test -> test.shared.tell(core -> core.setPaused(true, test.now)),
                test -> test.shared.advanceTo(Phase.STOPPING),
                test -> test.shared.input.tell(core -> core.remove(List.of(test.queue))),
                test -> test.limit.holdUntil(test.now + millis(1_000)));
    }

    @ParameterizedTest
    @MethodSource("interruptions")
    void aPauseAStopALostPartitionOrARefusalEndsTheRunBeforeItsNextRecord(Consumer<RunTest> event) throws Exception {
        List<BufferedRecord> records = poll(queue, 10);
        Task running = succeed(shared.workers.take(), 3);

        event.accept(this);

        FutureTask<Task> next = new FutureTask<>(() -> succeed(running, 1));
        Thread worker = LaneContext.daemon("worker", next);
        while (!next.isDone() && !WAITING.contains(worker.getState())) {
            Thread.onSpinWait();
        }
        shared.advanceTo(Phase.CLOSED);
        assertThat(next.get()).isNull();
        assertThat(records).filteredOn(BufferedRecord::hasOutputs).isEqualTo(records.subList(0, 4));
    }

    @Test
    void aFailureInARunConcernsOnlyItsRecord() throws InterruptedException {
        List<BufferedRecord> records = poll(queue, 10);
        Task failing = succeed(shared.workers.take(), 3);

        Verdict again = new Verdict.TryAgain(Duration.ofMillis(2));
        shared.workers.tell(core -> core.failed(failing, again, Set.of(), now));
        Task running = succeed(shared.workers.take(), 2);
        now += millis(2);

        assertThat(running.first).isSameAs(records.get(6));
        assertThat(succeed(running, 1).first).as("the retry is due").isSameAs(records.get(3));
        assertThat(records).filteredOn(BufferedRecord::hasFailed).containsExactly(records.get(3));
    }

    @Test
    void aRunEndsWithTheTurnOfItsPartition() throws InterruptedException {
        poll(queue, 1_000);
        List<BufferedRecord> others = poll(assign(), 1_000);

        Task ofOther = succeed(shared.workers.take(), 250);
        assertThat(ofOther.first).isSameAs(others.get(0));
        now += millis(11);
        assertThat(succeed(ofOther, 1).first.queue).isSameAs(queue);
    }

    @Test
    void largeOutputsEndTheRun() {
        poll(queue, 10);
        Task task = core.workers().nextTask(now);
        Run run = core.workers().runFrom(task);

        Task second = run.next(task, outputs(40 << 20), now);

        assertThat(run.next(second, outputs(40 << 20), now)).isNull();
    }

    @Test
    void thereIsNoRunWhileTheProducerWaitsForASignal() {
        core.producers().handOver(transaction, now, now);
        poll(queue, 10);

        assertThat(core.workers().runFrom(core.workers().nextTask(now))).isNull();
    }

    @Test
    void eachRecordIsTransformedOnceWhileAnotherThreadEndsTheRuns() throws Exception {
        List<BufferedRecord> records = poll(queue, 100_000);
        FutureTask<List<BufferedRecord>> worker = new FutureTask<>(() -> {
            List<BufferedRecord> transformed = new ArrayList<>();
            for (Task task = shared.workers.take(); task != null; task = succeed(task, 1)) {
                transformed.add(task.first);
            }
            return transformed;
        });
        LaneContext.daemon("worker", worker);

        while (!worker.isDone() && !shared.status.ask(core -> core.hasOutputs(records.get(records.size() - 1)))) {
            Thread.onSpinWait();
        }
        shared.advanceTo(Phase.CLOSED);

        assertThat(worker.get()).isEqualTo(records);
        assertThat(records).allMatch(BufferedRecord::hasOutputs);
    }

    @Test
    void aRunDoesNotOvertakeTheFailedRecordOfAKey() throws InterruptedException {
        byte[] key = {1};
        poll(queue, 1, key, null);
        failNext(new Verdict.TryAgain(Duration.ofHours(1), true), 0);
        poll(queue, 1);
        poll(queue, 1, key, null);
        List<BufferedRecord> withoutKey = poll(queue, 1);

        assertThat(succeed(shared.workers.take(), 1).records()).isEqualTo(withoutKey);
    }

    @Test
    void theLastTaskOfARunCountsAsRunningUntilItEnds() {
        poll(queue, 2);
        Task first = core.workers().nextTask(now);
        Run run = core.workers().runFrom(first);
        Task last = run.next(first, outputs(1), now);
        assertThat(run.next(last, outputs(1), now)).isNull();

        core.workers().endRun(run, last);
        assertThat(queue.backlog.isRunning()).isTrue();
        assertThat(core.workers().nextTask(now)).isNull();
        assertThat(core.scheduler.isIdle()).isFalse();

        core.workers().transformed(last, outputs(1));
        assertThat(queue.backlog.isRunning()).isFalse();
    }

    /** {@return the task after this many successes} */
    private Task succeed(Task first, int count) throws InterruptedException {
        Task task = first;
        for (int i = 0; i < count; i++) {
            task = shared.workers.takeAfter(task, outputs(1));
        }
        return task;
    }
}
