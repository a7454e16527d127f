package io.github.kafkatxn.processor;

import io.github.kafkatxn.internal.client.Causes;
import io.github.kafkatxn.internal.client.RecordSize;
import io.github.kafkatxn.internal.serde.TopicSerdes.SerdeException;
import io.github.kafkatxn.processor.OutputTopics.MissingTopicException;
import io.github.kafkatxn.processor.OutputTopics.NoAnswerException;
import io.github.kafkatxn.processor.StopReason.Kind;
import io.github.kafkatxn.processor.TransformWorker.WrappedThrowable;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides what happens to a record whose transform has failed: another attempt, a dead letter, or a stop of the
 * processor. Thread-safe.
 */
final class FailedRecordTracker {
    private static final Logger LOG = LoggerFactory.getLogger(Processor.class);

    private static final Duration FIRST_RETRY = Duration.ofMillis(10);
    private static final Duration LONGEST_RETRY = Duration.ofSeconds(1);

    /**
     * The shortest wait before a third or later attempt, unless {@link #skipLongWait} is set. It lets another system
     * recover from a short failure.
     */
    private static final Duration LONG_WAIT = Duration.ofMillis(300);

    private static final Duration FIRST_OUTAGE_RETRY = Duration.ofMillis(50);
    private static final Duration LONGEST_OUTAGE_RETRY = Duration.ofSeconds(2);

    /** Above the default of maxAttempts, so that a record that becomes a dead letter causes only one warning. */
    private static final int ATTEMPTS_BEFORE_WARNING = 5;

    /** The memory of one stack frame. A dead letter keeps its exception until the commit. */
    private static final int FRAME_BYTES = 100;

    private final Lane lane;
    private final Settings settings;
    private final TransformQueue transforms;
    private final WarningLimiter retryWarnings = new WarningLimiter();
    private final WarningLimiter predicateWarnings = new WarningLimiter();
    private final WarningLimiter batchWarnings = new WarningLimiter();

    /** Number of records that wait because of an outage. */
    private int stoppedByOutage;

    private final OutageLog outageLog;
    private long outageSince;
    private boolean closed;

    /** Failed records need no long wait: another record has succeeded, or the last long wait did not help. */
    private volatile boolean skipLongWait;

    /** The last dead letter was written after a long wait, so the wait did not help. */
    private volatile boolean longWaitDidNotHelp;

    FailedRecordTracker(Lane lane) {
        this.lane = lane;
        this.settings = lane.settings;
        this.transforms = lane.transforms;
        this.outageLog = new OutageLog(lane);
    }

    /**
     * Handles a failed transform, or an output that a broker has rejected.
     *
     * @param record the input
     * @param failure the exception
     * @param unreadable whether the record could not be deserialized
     * @return true if the record has a dead letter as its output now; false if it waits for another attempt, or the
     *     processor stops
     */
    boolean failed(BufferedRecord record, Throwable failure, boolean unreadable) {
        Throwable thrown = WrappedThrowable.unwrap(failure);
        if (lane.isStopping()) {
            // The application may have closed what the transform needs, for example its connection pool. After the next
            // start, the record is processed again.
            LOG.info("{}: {} has failed during the stop, and stays unprocessed: {}", lane, record, thrown.toString());
            retryLater(record, LONGEST_RETRY, false);
            return false;
        }
        if (!record.wasInterrupted && Causes.find(thrown, InterruptedException.class::isInstance) != null) {
            record.wasInterrupted = true;
            transforms.retryLater(record, Duration.ZERO, false);
            return false;
        }
        boolean rejected = !(thrown instanceof OutageException)
                && Causes.find(thrown, RejectedRecordException.class::isInstance) != null;
        Throwable outage = rejected ? null : Causes.find(thrown, this::isOutage);
        if (outage != null) {
            waitForEndOfOutage(record, outage, thrown);
            return false;
        }
        Optional<String> misconfigured = Causes.of(thrown)
                .flatMap(cause -> Stream.ofNullable(configurationProblem(cause, rejected, record)))
                .findFirst();
        if (misconfigured.isPresent()) {
            lane.stop(StopReason.of(Kind.CONFIGURATION, misconfigured.get(), thrown));
            return false;
        }
        // For example, Future.get() wraps the Error of a broken deployment, which would fail every record.
        Throwable error = Causes.find(thrown, FailedRecordTracker::isLinkageOrMemoryError);
        if (error != null && !rejected) {
            lane.stop(StopReason.unexpected("the transform for " + record, error));
            return false;
        }
        record.failedAttempts++;
        // A deserializer that reads from elsewhere, such as a schema registry, may succeed the next time.
        boolean unreadableBytes = unreadable && Causes.find(thrown, IOException.class::isInstance) == null;
        if (!rejected && !unreadableBytes && record.failedAttempts < settings.maxAttempts) {
            logRetry(record, thrown);
            lane.notifyListeners(listener ->
                    listener.onTransformRetry(lane.number, record.queue.partition, record.input.offset(), thrown));
            retryLater(record, retryDelay(record), false);
            return false;
        }
        String mistake = rejected ? null : ApplicationMistakes.describe(thrown);
        if (mistake != null) {
            lane.stop(StopReason.of(Kind.CONFIGURATION, mistake + ". Input: " + record, thrown));
            return false;
        }
        return giveUp(record, thrown);
    }

    /** {@return what a person must change, if this exception would fail every record; otherwise null} */
    private static @Nullable String configurationProblem(Throwable cause, boolean rejected, BufferedRecord record) {
        String message = StopReason.withoutPeriod(cause.getMessage());
        if (cause instanceof SerdeException) {
            return message + ". Input: " + record;
        }
        return !rejected && isAccessDenied(cause)
                ? message + ". Correct the credentials or the permissions of the serde or the transform. Input: "
                        + record
                : null;
    }

    private static boolean isLinkageOrMemoryError(Throwable cause) {
        return cause instanceof LinkageError || cause instanceof OutOfMemoryError;
    }

    private static boolean isAccessDenied(Throwable cause) {
        return cause instanceof AuthenticationException || cause instanceof AuthorizationException;
    }

    /** {@return whether an exception shows an outage, missing permissions or a mistake in the application} */
    boolean isNotCausedByRecord(Throwable thrown) {
        Predicate<Throwable> affectsAllRecords = cause -> isOutage(cause)
                || cause instanceof SerdeException
                || isAccessDenied(cause)
                || isLinkageOrMemoryError(cause);
        return Causes.of(thrown).anyMatch(affectsAllRecords) || ApplicationMistakes.describe(thrown) != null;
    }

    /** Warns if the record delays its partition for a noticeable time. */
    private void logRetry(BufferedRecord record, Throwable thrown) {
        String message = "{}: the transform for {} has failed (attempt {} of {}); trying again";
        boolean slow = thrown instanceof TransformTimeoutException || record.failedAttempts >= ATTEMPTS_BEFORE_WARNING;
        if (slow && retryWarnings.allows(message)) {
            LOG.warn(message, lane, record, record.failedAttempts, settings.maxAttempts, thrown);
        } else {
            LOG.debug(message, lane, record, record.failedAttempts, settings.maxAttempts, thrown);
        }
    }

    /**
     * If other records succeed, the cause is probably the failed record itself, so its attempts follow each other
     * quickly. If no record succeeds, another system may have failed for a moment, so the last attempts wait longer. If
     * the record still becomes a dead letter, the next failed records do not wait longer.
     */
    private Duration retryDelay(BufferedRecord record) {
        if (record.failedAttempts == 1) {
            skipLongWait = longWaitDidNotHelp;
        }
        Duration delay = growing(FIRST_RETRY, 4, record.failedAttempts - 1, LONGEST_RETRY);
        boolean wait = record.failedAttempts > 1 && !skipLongWait && delay.compareTo(LONG_WAIT) < 0;
        return wait ? LONG_WAIT : delay;
    }

    /**
     * Calls the transform again for a record, because a broker has rejected its output, or the outputs of its batch
     * need too much time. Stops the processor if the rejected output was a dead letter.
     */
    void refused(BufferedRecord record, Throwable refusal) {
        if (record.deadLetter != null) {
            // The lane must not send it again, because the stop would wait for it.
            record.transformed = false;
            boolean deleted = refusal instanceof MissingTopicException;
            String advice = refusal instanceof RecordTooLargeException
                    ? ". Increase " + settings.sizeLimit.property()
                            + " of the producers and max.message.bytes of the topic"
                    : ". Change the configuration of the topic, or use another one";
            lane.stop(StopReason.of(
                    deleted ? Kind.CONFIGURATION : Kind.POISON_RECORD,
                    "The dead letter of " + record + " cannot be written to " + settings.deadLetterTopic + ": "
                            + (deleted
                                    ? "the topic does not exist. Create it again"
                                    : StopReason.withoutPeriod(refusal) + advice),
                    record.deadLetter));
            return;
        }
        if (record.queue.route.databaseTransform() != null) {
            record.transformed = false;
            lane.stop(StopReason.of(
                    Kind.CONFIGURATION,
                    "A broker has rejected an output of " + record + ": " + StopReason.withoutPeriod(refusal)
                            + ". The database has committed the changes of this record, so it cannot become a dead letter."
                            + " Make the topics "
                            + record.outputs.stream()
                                    .map(ProducerRecord::topic)
                                    .distinct()
                                    .toList() + " accept the outputs. The next start sends them from the database"));
            return;
        }
        List<BufferedRecord> batch = record.batch;
        if (batch != null) {
            batchFailed(batch, refusal);
            batch.forEach(each -> {
                each.continued = false;
                each.transformed = false;
            });
            record.batch = null;
            // The record can become part of another batch, in which only the last record has outputs.
            record.outputs = List.of();
            record.countOutputs(0);
            transforms.putBack(batch);
            return;
        }
        record.transformed = false;
        if (failed(record, refusal, false)) {
            record.transformed = true;
        }
    }

    /** Marks the records of a failed batch, so that the lane retries them one by one. */
    void batchFailed(List<BufferedRecord> batch, Throwable failure) {
        Throwable thrown = WrappedThrowable.unwrap(failure);
        String message =
                "{}: could not process a batch of {} records that starts at {}; trying them one by one. Reason: {}";
        if (lane.isStopping()) {
            LOG.info(
                    "{}: the batch that starts at {} has failed during the stop, and stays unprocessed: {}",
                    lane,
                    batch.get(0),
                    thrown.toString());
        } else if (batchWarnings.allows(
                List.of(thrown.getClass(), batch.get(0).queue.partition.topic()))) {
            LOG.warn(message, lane, batch.size(), batch.get(0), thrown.toString(), thrown);
        } else {
            LOG.debug(message, lane, batch.size(), batch.get(0), thrown.toString());
        }
        batch.forEach(record -> record.alone = true);
    }

    /**
     * Logs why a database transaction of several records was rolled back. This failure does not count as an attempt.
     */
    void sharedTransactionFailed(List<BufferedRecord> suspects, Throwable thrown) {
        String message =
                "{}: {} has failed; the processor rolls back a database transaction of several records, and tries again";
        Object what = suspects.size() == 1
                ? "the transform for " + suspects.get(0)
                : "the database commit of the records up to " + suspects.get(suspects.size() - 1);
        if (thrown instanceof TransformTimeoutException && retryWarnings.allows(message)) {
            LOG.warn(message, lane, what, thrown);
        } else {
            LOG.debug(message, lane, what, thrown);
        }
    }

    /** The transform has returned normally. */
    void succeeded(BufferedRecord record) {
        if (!skipLongWait || longWaitDidNotHelp) {
            skipLongWait = true;
            longWaitDidNotHelp = false;
        }
        outageWaitEnded(record);
    }

    /** This record no longer waits for the end of an outage: it was processed, or this member no longer owns it. */
    void outageWaitEnded(BufferedRecord record) {
        if (record.outageAttempts > 0) {
            record.outageAttempts = 0;
            outageLog.waitEnded(record);
            outageWaitEnded(1);
        }
    }

    /** Reports that the wait of a record has ended. */
    void reportWaitEnded(BufferedRecord record) {
        if (record.failedAttempts > 0 || record.outageAttempts > 0) {
            reportWaiting();
        }
    }

    /** Reports the end of an outage when the lane stops, even if the other system is still unavailable. */
    synchronized void close() {
        closed = true;
        reportWaiting();
        if (stoppedByOutage > 0) {
            outageWaitEnded(stoppedByOutage);
        }
    }

    /** A record must not be transformed: it becomes a dead letter, or the processor stops. */
    void reject(BufferedRecord record, Exception reason) {
        if (giveUp(record, reason)) {
            lane.commits.transformed(record);
        }
    }

    private boolean giveUp(BufferedRecord record, Throwable thrown) {
        outageWaitEnded(record);
        longWaitDidNotHelp |= !skipLongWait;
        if (settings.deadLetterTopic == null) {
            lane.stop(StopReason.of(
                    Kind.POISON_RECORD,
                    record + " cannot be processed (failed attempts: " + record.failedAttempts + "): "
                            + StopReason.withoutPeriod(thrown)
                            + (thrown instanceof TransformTimeoutException
                                    ? ". If the transform waits for another system, give the client of that system a timeout below"
                                            + " transformTimeout. Otherwise increase transformTimeout"
                                    : ". Correct the transform or the serde")
                            + ", or set deadLetterTopic (Spring Boot: kafka-txn.processors.<bean>.dead-letter-topic)",
                    thrown));
            return false;
        }
        LOG.warn(
                "{}: {} cannot be processed (failed attempts: {}); writing a dead letter to {}",
                lane,
                record,
                record.failedAttempts,
                settings.deadLetterTopic,
                thrown);
        record.deadLetter = thrown;
        ProducerRecord<byte[], byte[]> deadLetter = DeadLetter.of(settings, record, thrown);
        record.outputs = List.of(deadLetter);
        int frames = Causes.of(thrown)
                .mapToInt(cause -> cause.getStackTrace().length)
                .sum();
        record.countOutputs(RecordSize.of(deadLetter) + frames * FRAME_BYTES);
        return true;
    }

    private synchronized void waitForEndOfOutage(BufferedRecord record, Throwable cause, Throwable thrown) {
        outageLog.failed(record, cause, thrown);
        if (record.outageAttempts++ == 0 && stoppedByOutage++ == 0) {
            outageSince = System.nanoTime();
            lane.notifyListeners(listener -> listener.onOutageStarted(lane.number, cause));
        }
        long now = System.nanoTime();
        boolean first = record.outageAttempts == 1;
        boolean missingTopic = cause instanceof MissingTopicException;
        record.waitingSince = first ? now : record.waitingSince;
        record.missingTopic = first ? null : record.missingTopic;
        if (cause instanceof MissingTopicException missing && isNewWait(record.missingTopic, missing.topic)) {
            record.missingTopic = missing.topic;
            record.waitingForTopicSince = now;
        }
        boolean givesUp = transforms.waitedSince(record.waitingSince).compareTo(settings.giveUpAfter) > 0;
        if (missingTopic
                && (givesUp || ClusterCheck.isTooLate(transforms.waitedSince(record.waitingForTopicSince), settings))) {
            lane.stop(StopReason.of(Kind.CONFIGURATION, cause.getMessage() + ". Input: " + record + "."));
            return;
        }
        if (givesUp) {
            lane.stop(StopReason.of(
                    Kind.GAVE_UP,
                    record + " has waited for the end of an outage for longer than giveUpAfter=" + settings.giveUpAfter
                            + ": " + StopReason.withoutPeriod(cause)
                            + ". Repair the other system, then start the processor again",
                    cause));
            return;
        }
        Duration delay = growing(FIRST_OUTAGE_RETRY, 2, record.outageAttempts - 1, LONGEST_OUTAGE_RETRY);
        // Without jitter, parallel records would return together, and exceed a concurrency limit again.
        retryLater(
                record,
                Duration.ofNanos(ThreadLocalRandom.current().nextLong(delay.toNanos() / 2, delay.toNanos())),
                true);
    }

    /**
     * {@return whether the wait for a missing topic begins now} If the record has waited for another topic before, a
     * new wait begins only if the earlier topic exists now.
     */
    private boolean isNewWait(@Nullable String earlier, String topic) {
        return earlier == null || (!earlier.equals(topic) && lane.outputTopics.exists(earlier));
    }

    /** Like {@link TransformQueue#retryLater}, but also reports the number of waiting records. */
    void retryLater(BufferedRecord record, Duration delay, boolean outage) {
        transforms.retryLater(record, delay, outage);
        reportWaiting();
    }

    /** Synchronized, so that listeners receive the numbers in the right order. */
    private synchronized void reportWaiting() {
        int waiting = closed ? 0 : transforms.waitingRecords();
        lane.notifyListeners(listener -> listener.onWaitingRecords(lane.number, waiting));
    }

    private synchronized void outageWaitEnded(int records) {
        stoppedByOutage -= records;
        if (stoppedByOutage == 0) {
            Duration duration = Duration.ofNanos(System.nanoTime() - outageSince);
            outageLog.ended(duration);
            lane.notifyListeners(listener -> listener.onOutageEnded(lane.number, duration));
        }
    }

    boolean isOutage(Throwable exception) {
        return exception instanceof MissingTopicException
                || exception instanceof NoAnswerException
                || exception instanceof OutageException
                || settings.outages.stream().anyMatch(predicate -> matches(predicate, exception));
    }

    private boolean matches(Predicate<Throwable> outage, Throwable exception) {
        try {
            return outage.test(exception);
        } catch (Exception e) {
            if (predicateWarnings.allows("predicate")) {
                LOG.warn(
                        "{}: a predicate of outage(...) has thrown an exception; treating its result as false",
                        lane,
                        e);
            }
            return false;
        }
    }

    private static Duration growing(Duration first, int factor, int times, Duration longest) {
        double millis = (double) first.toMillis() * Math.pow(factor, Math.min(times, 30));
        return millis > (double) longest.toMillis() ? longest : Duration.ofMillis((long) millis);
    }
}
