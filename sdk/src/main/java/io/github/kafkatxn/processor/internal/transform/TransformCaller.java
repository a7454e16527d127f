package io.github.kafkatxn.processor.internal.transform;

import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.processor.TransformTimeoutException;
import io.github.kafkatxn.processor.internal.core.BufferedRecord;
import io.github.kafkatxn.processor.internal.core.History;
import io.github.kafkatxn.processor.internal.core.Result;
import io.github.kafkatxn.processor.internal.core.failure.Fate;
import io.github.kafkatxn.processor.internal.core.failure.Verdict;
import io.github.kafkatxn.processor.internal.rules.FailureRules;
import io.github.kafkatxn.processor.internal.settings.TopicTransform;
import io.github.kafkatxn.processor.internal.shell.LaneContext;
import io.github.kafkatxn.processor.internal.shell.LogContext;
import io.github.kafkatxn.processor.internal.transform.WorkerStatus.Call;
import io.github.kafkatxn.tracing.RecordHook.Scope;
import io.github.kafkatxn.tracing.internal.ContextHeaders;
import io.github.kafkatxn.tracing.internal.Hooks;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.jspecify.annotations.Nullable;

/** Calls the serdes and the transforms of the application for one worker. */
final class TransformCaller implements AutoCloseable {

    /**
     * The result of one call of a transform.
     *
     * @param result complete if there is no failure
     * @param failure why the attempt has failed, or null
     * @param unreadable whether a deserializer has caused the failure
     * @param refusedOutput whether a serializer or the check of an output has caused it
     * @param needed false if the lane has interrupted the attempt, because it stops or has lost the record
     * @param context the headers of the hooks for the dead letter, if this failure causes one
     */
    record Attempt(
            Result result,
            @Nullable Exception failure,
            boolean unreadable,
            boolean refusedOutput,
            boolean needed,
            ContextHeaders context) {
        Attempt with(ContextHeaders context) {
            return new Attempt(result, failure, unreadable, refusedOutput, needed, context);
        }
    }

    private final TopicSerdes inputSerdes;
    private final TopicSerdes outputSerdes;

    private final LaneContext lane;
    private final WorkerStatus status;
    private final FailureRules rules;
    private final OutputChecks checks;

    TransformCaller(LaneContext lane, WorkerStatus status, FailureRules rules, OutputChecks checks) {
        this.lane = lane;
        this.status = status;
        this.rules = rules;
        this.checks = checks;
        Map<String, Object> consumer = lane.settings.deserializerProperties;
        Map<String, Object> producer = lane.settings.producer.properties();
        this.inputSerdes = new TopicSerdes(lane.settings.owner, consumer, producer);
        this.outputSerdes = new TopicSerdes(lane.settings.owner, producer, consumer);
    }

    /** Runs one attempt in the scope of the hooks. The MDC of this thread names the first record afterwards too. */
    Attempt attempt(TopicTransform<?, ?> route, List<BufferedRecord> records, History history, long now) {
        LogContext.set(records.get(0));
        Hooks hooks = lane.settings.hooks;
        if (hooks.isEmpty()) {
            return call(route, records, history, now);
        }
        List<ConsumerRecord<byte[], byte[]>> inputs = new ArrayList<>(records.size());
        records.forEach(record -> inputs.add(record.original()));
        Scope scope = hooks.beginAttempt(lane.settings.groupId, inputs);
        // A hook may have left the interrupt flag set, which would fail the transform or end this worker.
        status.clearInterrupt();
        try {
            Attempt attempt = call(route, records, history, now);
            if (attempt.failure() == null) {
                return attempt;
            }
            Throwable thrown = WrappedThrowable.unwrap(attempt.failure());
            scope.onFailure(thrown);
            // The scope cannot stay open until the dead letter exists, because a database transaction ends before that.
            if (attempt.needed()
                    && records.size() == 1
                    && rules.judge(records.get(0), history, thrown, attempt.unreadable())
                            instanceof Verdict.GiveUp giveUp) {
                Fate.Failed fate = lane.settings.places.next(records.get(0), history, giveUp);
                return attempt.with(hooks.capture(lane.settings.topicOf(fate)));
            }
            return attempt;
        } catch (RuntimeException | Error e) {
            scope.onFailure(e);
            throw e;
        } finally {
            scope.close();
            status.clearInterrupt();
        }
    }

    /** Deserializes the input and calls the application. Only during this call may the lane interrupt the worker. */
    private <K, V> Attempt call(TopicTransform<K, V> route, List<BufferedRecord> records, History history, long now) {
        BufferedRecord last = records.get(records.size() - 1);
        CollectedOutputs outputs = new CollectedOutputs(lane, outputSerdes, checks, last, records.size() > 1);
        Exception thrown = null;
        boolean unreadable = true;
        status.beginCall(last, now);
        try {
            if (last.origin != null && last.origin.problem() != null) {
                throw new RejectedRecordException(last.origin.problem());
            }
            TopicSerdes.OfTopic<K, V> serde = inputSerdes.of(route.topic());
            if (route.transform() != null) {
                ConsumerRecord<K, V> input = serde.read(last.original());
                unreadable = false;
                route.transform().transform(input, outputs);
            } else {
                List<ConsumerRecord<K, V>> input = new ArrayList<>();
                for (BufferedRecord record : records) {
                    input.add(serde.read(record.original()));
                }
                unreadable = false;
                Objects.requireNonNull(route.batchTransform()).transform(input, outputs);
            }
        } catch (Throwable e) {
            thrown = asException(e);
        }
        Call end = status.endCall();
        // A library may have left the flag set, which must not affect the next record.
        boolean interrupted = status.clearInterrupt();
        Throwable missing = outputs.close();
        if (missing instanceof Error error) {
            throw error;
        }
        if (missing != null) {
            thrown = asException(thrown == null ? missing : rules.decisive(missing, thrown));
        }
        if (end == Call.TOO_SLOW) {
            // A deserializer may have waited for another system, such as a schema registry.
            unreadable = false;
            Exception late = new TransformTimeoutException(lane.settings.transformTimeout);
            late.addSuppressed(thrown == null ? new InterruptedException() : thrown);
            thrown = late;
        } else if (interrupted && thrown == null && lane.settings.threadFactory != null && !history.wasInterrupted()) {
            // The application that provides the threadFactory may have interrupted the transform, which has then
            // omitted some outputs.
            thrown = new InterruptedException("the transform has returned with the interrupt flag set");
        }
        boolean refusedOutput = thrown != null && outputs.hasRefused(thrown);
        if (thrown == null && end != Call.NOT_NEEDED && checks.needsCheck(last)) {
            thrown = status.awaitBroker(() -> violation(last, outputs));
            refusedOutput = thrown != null;
        }
        return new Attempt(
                new Result(outputs.records(), outputs.bytes(), Fate.PROCESSED),
                thrown,
                unreadable,
                refusedOutput,
                end != Call.NOT_NEEDED,
                ContextHeaders.NONE);
    }

    private @Nullable RuntimeException violation(BufferedRecord input, CollectedOutputs outputs) {
        RuntimeException violation = checks.violation(input, outputs.records());
        if (!(violation instanceof RecordTooLargeException) || lane.settings.hooks.isEmpty()) {
            return violation;
        }
        outputs.omitContextIfTooLarge(
                output -> checks.violation(input, List.of(output)) instanceof RecordTooLargeException);
        return checks.violation(input, outputs.records());
    }

    /** Rethrows an {@link Error}. */
    private static Exception asException(Throwable thrown) {
        if (thrown instanceof Error error) {
            throw error;
        }
        return thrown instanceof Exception exception ? exception : new WrappedThrowable(thrown);
    }

    @Override
    public void close() {
        try {
            outputSerdes.close();
        } finally {
            inputSerdes.close();
        }
    }
}
