package io.github.kafkatxn.processor.internal.transform;

import io.github.kafkatxn.internal.record.OwnedRecord;
import io.github.kafkatxn.processor.internal.core.BufferedRecord;
import io.github.kafkatxn.processor.internal.core.History;
import io.github.kafkatxn.processor.internal.core.PartitionQueue;
import io.github.kafkatxn.processor.internal.core.failure.StopReasons;
import io.github.kafkatxn.processor.internal.core.failure.Verdict;
import io.github.kafkatxn.processor.internal.rules.FailureRules;
import io.github.kafkatxn.processor.internal.settings.Settings;
import io.github.kafkatxn.processor.internal.shell.Clock;
import io.github.kafkatxn.processor.internal.shell.DeadLetter;
import io.github.kafkatxn.processor.internal.shell.LaneContext;
import io.github.kafkatxn.processor.internal.shell.LogContext;
import io.github.kafkatxn.processor.internal.shell.StopSignal;
import io.github.kafkatxn.processor.internal.transform.InlineResult.Next;
import io.github.kafkatxn.tracing.internal.ContextHeaders;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Runs single attempts on the thread of a loop, with the serdes, the hooks, the {@link FailureRules} and the dead
 * letters of a processor. A loop has no guard, which could tell a bad record from a broken deployment. So an unknown
 * exception of the transform never causes a letter. Not thread-safe.
 */
public final class InlineWorker implements AutoCloseable {
    private final Map<TopicPartition, PartitionQueue> queues = new HashMap<>();
    private final LaneContext lane;
    private final TransformCaller caller;

    /** These rules assume a dead-letter topic, so that their verdict shows whether the record is to blame. */
    private final FailureRules rules;

    private final FailureRules withoutRepeats;
    private @Nullable PartitionQueue lastQueue;

    /** Any thread can call {@code onLateOutput}, with the exception that the late call throws. */
    public InlineWorker(Settings settings, Consumer<Throwable> onLateOutput) {
        Clock clock = Clock.system();
        this.lane = new LaneContext(
                settings,
                0,
                clock,
                new StopSignal(settings.shutdownTimeout, clock),
                (reason, phase) -> onLateOutput.accept(reason.cause().orElseThrow()));
        FailureRules configured = ApplicationRules.of(lane);
        this.rules = new FailureRules(configured.maxAttempts(), true, configured.outages());
        this.withoutRepeats = new FailureRules(1, true, configured.outages());
        this.caller = new TransformCaller(lane, WorkerStatus.ofApplicationThread(clock), configured, OutputChecks.NONE);
    }

    /** Leaves the interrupt flag as it is. The MDC names the record until {@link LogContext#clear}. */
    public InlineResult attempt(ConsumerRecord<byte[], byte[]> input, History history) {
        BufferedRecord record = buffered(input);
        var attempt = caller.attempt(lane.settings.route(record), List.of(record), history, 0);
        Exception failure = attempt.failure();
        if (failure == null) {
            return new InlineResult(
                    Next.SEND_OUTPUTS, attempt.result().outputs(), null, true, Duration.ZERO, history, "");
        }
        Throwable thrown = WrappedThrowable.unwrap(failure);
        boolean ofSerde = attempt.unreadable() || attempt.refusedOutput();
        Verdict verdict = (ofSerde ? rules : withoutRepeats).judge(record, history, thrown, attempt.unreadable());
        Failed failed = new Failed(record, thrown, !attempt.unreadable(), history.after(verdict));
        boolean isUnknown = !ofSerde
                && verdict instanceof Verdict.GiveUp giveUp
                && giveUp.reason() == Verdict.GiveUp.Reason.ATTEMPTS;
        return isUnknown || Thread.currentThread().isInterrupted()
                ? failed.then(Next.THROW, Duration.ZERO)
                : follow(verdict, failed, attempt.context());
    }

    /** Judges a record whose outputs a broker has refused in a transaction without other records. */
    public InlineResult refused(ConsumerRecord<byte[], byte[]> input, InlineResult sent, Throwable refusal) {
        BufferedRecord record = buffered(input);
        Verdict verdict = rules.judge(record, sent.history(), refusal, false);
        Failed failed = new Failed(record, refusal, false, sent.history().after(verdict));
        return sent.next() == Next.SEND_LETTER
                ? failed.stop("Make the topic " + lane.settings.deadLetterTopic
                        + " accept the dead letter of this record; a large letter needs a higher max.request.size and max.message.bytes. The record has failed with "
                        + StopReasons.withoutPeriod(sent.cause()))
                : follow(verdict, failed, ContextHeaders.NONE);
    }

    private record Failed(BufferedRecord record, Throwable thrown, boolean hasRun, History history) {
        InlineResult then(Next next, Duration delay) {
            return new InlineResult(next, List.of(), thrown, hasRun, delay, history, "");
        }

        InlineResult stop(String problem) {
            return new InlineResult(Next.STOP, List.of(), thrown, hasRun, Duration.ZERO, history, problem);
        }
    }

    private InlineResult follow(Verdict verdict, Failed failed, ContextHeaders context) {
        if (verdict instanceof Verdict.Stop stop) {
            return failed.stop(stop.reason().message());
        }
        if (verdict instanceof Verdict.Outage outage) {
            return failed.then(outage.ofAllRecords() ? Next.WAIT_WITH_ALL : Next.WAIT, outage.retryAfter());
        }
        if (verdict instanceof Verdict.TryAgain again) {
            return failed.then(Next.REPEAT, again.delay());
        }
        if (!(verdict instanceof Verdict.GiveUp giveUp)) {
            return failed.then(Next.THROW, Duration.ZERO);
        }
        if (lane.settings.deadLetterTopic == null) {
            return failed.stop("Correct the transform or the serde, or set deadLetterTopic");
        }
        ProducerRecord<byte[], byte[]> letter = DeadLetter.create(
                        lane, failed.record, giveUp.failedAttempts(), giveUp.cause(), context, true)
                .outputs()
                .get(0);

        return new InlineResult(
                Next.SEND_LETTER,
                List.of(OwnedRecord.of(letter)),
                failed.thrown,
                failed.hasRun,
                Duration.ZERO,
                failed.history,
                "");
    }

    private BufferedRecord buffered(ConsumerRecord<byte[], byte[]> input) {
        PartitionQueue queue = lastQueue;
        if (queue == null
                || queue.partition.partition() != input.partition()
                || !queue.partition.topic().equals(input.topic())) {
            queue = queues.computeIfAbsent(
                    new TopicPartition(input.topic(), input.partition()),
                    partition -> new PartitionQueue(partition, null, lane.settings.rules(partition.topic())));
            lastQueue = queue;
        }
        return new BufferedRecord(queue, input);
    }

    @Override
    public void close() {
        caller.close();
    }
}
