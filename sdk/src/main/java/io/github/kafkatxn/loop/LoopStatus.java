package io.github.kafkatxn.loop;

import io.github.kafkatxn.loop.internal.LettersInARow;
import io.github.kafkatxn.loop.internal.SuspectRecords;
import io.github.kafkatxn.processor.PartitionStatus;
import io.github.kafkatxn.processor.PartitionStatus.Wait;
import io.github.kafkatxn.processor.WaitReason;
import io.github.kafkatxn.processor.internal.status.StatusSource;
import io.github.kafkatxn.processor.internal.status.StatusSource.State;
import io.github.kafkatxn.result.TxnError;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Shows other threads how far the partitions of a loop are, and what they wait for. Also has the pause. Thread-safe.
 */
final class LoopStatus {
    private static final long SLOW = Duration.ofSeconds(1).toNanos();

    private record Failing(String failure, Instant since) {}

    private final LoopReports reports;
    private volatile List<PartitionStatus> partitions = List.of();
    private volatile @Nullable Instant pausedSince;
    private volatile State state = State.STARTING;

    /** The loop sets both for each record, the time first. So a reader never takes a record for slower than it is. */
    private final AtomicLong runningSince = new AtomicLong();

    private final AtomicReference<@Nullable ConsumerRecord<?, ?>> running = new AtomicReference<>();
    private volatile @Nullable Failing failing;

    LoopStatus(LoopReports reports) {
        this.reports = reports;
    }

    /** Lets the meters read this status. */
    void attach(String groupId) {
        reports.attach(new StatusSource(groupId, this::state, this::get));
    }

    void started() {
        state = State.RUNNING;
    }

    void ended(boolean failed) {
        state = failed ? State.FAILED : State.STOPPED;
    }

    private State state() {
        State now = state;
        return isPaused() && (now == State.STARTING || now == State.RUNNING) ? State.PAUSED : now;
    }

    synchronized void setPaused(boolean paused) {
        if (paused != isPaused()) {
            pausedSince = paused ? Instant.now() : null;
        }
    }

    boolean isPaused() {
        return pausedSince != null;
    }

    /** Only for the thread of the loop, like the next four methods. */
    void publish(List<PartitionStatus> now) {
        partitions = now;
        long lag = 0;
        int suspended = 0;
        for (PartitionStatus partition : now) {
            Wait wait = partition.waiting();
            lag += Math.max(0, partition.lag());
            suspended += wait != null && wait.reason() == WaitReason.TOO_MANY_DEAD_LETTERS ? 1 : 0;
        }
        reports.lag(lag);
        reports.suspended(suspended);
    }

    /** The application's code receives this record, or a list that begins with it. */
    void codeBegins(ConsumerRecord<?, ?> record, long now) {
        runningSince.setRelease(now);
        running.setRelease(record);
    }

    void codeEnded() {
        running.setRelease(null);
    }

    void clusterFailed(TxnError error) {
        Failing before = failing;
        failing = new Failing(error.description(), before == null ? Instant.now() : before.since);
    }

    /** The loop has committed, or it reaches the brokers and has nothing to commit. */
    void succeeded(boolean committed) {
        if (failing != null
                && (committed || partitions.stream().allMatch(each -> each.lag() == 0 || each.waiting() != null))) {
            failing = null;
        }
    }

    List<PartitionStatus> get() {
        return partitions.stream()
                .map(each -> new PartitionStatus(each.partition(), each.position(), each.lag(), waitOf(each)))
                .sorted(Comparator.comparing(
                                (PartitionStatus each) -> each.partition().topic())
                        .thenComparingInt(each -> each.partition().partition()))
                .toList();
    }

    private @Nullable Wait waitOf(PartitionStatus status) {
        Instant paused = pausedSince;
        if (paused != null) {
            return new Wait(status.position(), WaitReason.PAUSED, paused, "", null);
        }
        if (status.waiting() != null) {
            return status.waiting();
        }
        ConsumerRecord<?, ?> record = running.get();
        long since = runningSince.get();
        if (record != null
                && System.nanoTime() - since > SLOW
                && status.partition().equals(new TopicPartition(record.topic(), record.partition()))) {
            return new Wait(record.offset(), WaitReason.SLOW_TRANSFORM, instantOf(since), "", null);
        }
        Failing cluster = failing;
        return cluster == null
                ? null
                : new Wait(status.position(), WaitReason.COMMIT, cluster.since, cluster.failure, null);
    }

    static Wait waitOf(SuspectRecords suspicion, long position) {
        Throwable failure = suspicion.cause().failure();
        return new Wait(
                Math.max(position, suspicion.from()),
                reasonOf(failure),
                instantOf(suspicion.since()),
                String.valueOf(failure instanceof LettersInARow.LimitException ? failure.getCause() : failure),
                null);
    }

    private static WaitReason reasonOf(Throwable failure) {
        if (failure instanceof LettersInARow.LimitException) {
            return WaitReason.TOO_MANY_DEAD_LETTERS;
        }
        return LoopErrors.isOutage(failure) ? WaitReason.OUTAGE : WaitReason.RETRY;
    }

    static Instant instantOf(long nanoTime) {
        return Instant.now().minusNanos(System.nanoTime() - nanoTime);
    }
}
