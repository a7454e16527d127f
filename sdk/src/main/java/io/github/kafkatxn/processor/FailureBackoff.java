package io.github.kafkatxn.processor;

import io.github.kafkatxn.internal.client.Causes;
import io.github.kafkatxn.internal.client.ClientCreationException;
import io.github.kafkatxn.internal.error.ErrorBuilder;
import io.github.kafkatxn.internal.wire.RefusedMember;
import io.github.kafkatxn.processor.StopReason.Kind;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.ErrorCategory;
import io.github.kafkatxn.result.ErrorClassifier;
import io.github.kafkatxn.result.ErrorClassifier.Condition;
import io.github.kafkatxn.result.Operation;
import io.github.kafkatxn.result.TxnError;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides how long a lane waits after a failure of the Kafka cluster, and when the processor stops instead.
 * Thread-safe.
 */
final class FailureBackoff {
    private static final Logger LOG = LoggerFactory.getLogger(Processor.class);
    private static final long FIRST_MILLIS = 20;
    private static final long LONGEST_MILLIS = 2_000;

    private static final Duration WRONG_TYPE_INTERVAL = Duration.ofSeconds(15);

    private final Lane lane;

    /** Shared by all lanes, and guarded by itself. */
    private final AccessRefusals refusals;

    private final WarningLimiter warnings = new WarningLimiter();
    private boolean hasSucceeded;
    private int failures;
    private long firstFailure;
    private long lastFailure;
    private long wrongTypeAt = System.nanoTime() - WRONG_TYPE_INTERVAL.toNanos();

    FailureBackoff(Lane lane, AccessRefusals refusals) {
        this.refusals = refusals;
        this.lane = lane;
    }

    /**
     * Chooses how long to wait after a failure of the Kafka cluster. Stops the processor if a person has to change
     * something.
     *
     * @return how long to wait before the next attempt; zero if the processor stops
     */
    private Duration backoffAfter(TxnError error) {
        if (isPermanent(error)) {
            lane.stop(StopReason.of(error));
            return Duration.ZERO;
        }
        return nextBackoff(error);
    }

    private Duration nextBackoff(TxnError error) {
        String problem = configurationProblem(error);
        if (problem != null) {
            lane.stop(StopReason.of(Kind.CONFIGURATION, problem, error.cause()));
            return Duration.ZERO;
        }
        Duration pause = next();
        if (failingFor().compareTo(lane.settings.giveUpAfter) > 0) {
            if (AccessRefusals.isRefusal(error.cause())) {
                lane.stop(StopReason.of(error));
                return Duration.ZERO;
            }
            String suspect = error.cause() instanceof ClientCreationException
                    ? "the plugins of the client and the files that its properties name"
                    : "the brokers and any other system that this error names";
            lane.stop(StopReason.of(
                    Kind.GAVE_UP,
                    "The processor could not start or commit for longer than giveUpAfter=" + lane.settings.giveUpAfter
                            + ": "
                            + StopReason.withoutPeriod(error.description())
                            + ". Check " + suspect + ", then start the processor again",
                    error.cause()));
            return Duration.ZERO;
        }
        return pause;
    }

    /** {@return what a person must change, if an error only looks temporary; otherwise null} */
    private @Nullable String configurationProblem(TxnError error) {
        Throwable cause = error.cause();
        if (cause instanceof GroupIdNotFoundException
                && String.valueOf(cause.getMessage()).matches(".* is not a (share|consumer) group.*")
                && isRepeatedWrongType()) {
            return "The group id " + lane.settings.groupId + " belongs to a group of another type. Use another group"
                    + " id. A group with another id does not continue at the offsets of this group";
        }
        Throwable linkage = Causes.find(cause, LinkageError.class::isInstance);
        return linkage == null
                ? null
                : "A Kafka client cannot load a class or a native library: " + StopReason.withoutPeriod(linkage)
                        + ". Check the class path. Compression also needs a writable java.io.tmpdir";
    }

    /** A broker also returns this error once if it has converted the group back to the classic protocol. */
    private synchronized boolean isRepeatedWrongType() {
        long before = wrongTypeAt;
        wrongTypeAt = System.nanoTime();
        return wrongTypeAt - before < WRONG_TYPE_INTERVAL.toNanos();
    }

    /**
     * An error that the classifier does not know, such as UNKNOWN_SERVER_ERROR, is often temporary. A new client may
     * work.
     */
    private synchronized boolean isPermanent(TxnError error) {
        if (error.cause() instanceof ClientCreationException) {
            // If the same settings have worked before, the cause is probably temporary, such as a replaced key store.
            return !hasSucceeded;
        }
        return error.action() == Action.STOP && (isMisconfigured(error) || !(error.cause() instanceof KafkaException));
    }

    /** {@return whether a person has to change something; false for a refusal that may still end by itself} */
    boolean isMisconfigured(TxnError error) {
        synchronized (refusals) {
            return error.category() == ErrorCategory.INVALID_CONFIGURATION
                    && !refusals.tolerate(error.cause(), System.nanoTime());
        }
    }

    /**
     * If the brokers have refused a consumer, waits until they would accept a new one, or the processor stops.
     *
     * @param failure why the lane has closed the consumer
     * @param memberId empty if the consumer has not joined the group
     */
    void awaitAccess(KafkaException failure, String memberId) throws InterruptedException {
        if (!AccessRefusals.isRefusal(failure)) {
            return;
        }
        Settings settings = lane.settings;
        RefusedMember member = new RefusedMember(
                settings.consumerProperties(lane.number), settings.shareGroup, settings.routes.keySet(), memberId);
        Optional<KafkaException> refusal;
        do {
            refusal = member.leaveAndCheckAccess();
        } while (refusal.isPresent()
                && waitBeforeRetry(ErrorClassifier.classify(Operation.POLL, refusal.get(), Condition.USABLE)));
    }

    /**
     * Like {@link #backoffAfter}, but also waits.
     *
     * @return false if the processor stops
     */
    boolean waitBeforeRetry(TxnError error) throws InterruptedException {
        return waitAfter(error, backoffAfter(error));
    }

    /** Like {@link #waitBeforeRetry}. For an error after which only a new client can work. */
    void waitBeforeNewClient(TxnError error) throws InterruptedException {
        waitAfter(error, nextBackoff(error));
    }

    private boolean waitAfter(TxnError error, Duration pause) throws InterruptedException {
        if (!lane.stop.isRequested()) {
            if (warnings.allows(error.cause().toString())) {
                LOG.warn("{}: trying again. Reason: {}", lane, error.description());
            } else {
                LOG.debug("{}: trying again in {} ms. Reason: {}", lane, pause.toMillis(), error.description());
            }
        }
        return lane.stop.pause(pause);
    }

    /**
     * Reports a transaction that was not committed because of the Kafka cluster.
     *
     * @return how long to wait before its records are sent again
     */
    Duration beforeResend(TransactionContents batch, TxnError reason) {
        // In a consumer group, the offsets have shown an abort, unless the lane stops or has lost the partitions.
        boolean lost = batch.hasLostAllPartitions();
        boolean unknown = reason.inDoubt() && (lane.settings.shareGroup || lost || lane.isStopping());
        TxnError error =
                unknown ? reason : ErrorBuilder.from(reason).inDoubt(false).build();
        Duration pause = backoffAfter(error);
        if (lane.isStopping() && isPermanent(error)) {
            // No further attempt can succeed, so the stop must not wait for one.
            lane.commits.close();
        }
        if (!lane.stop.isRequested()) {
            String next;
            if (lane.settings.shareGroup && (lost || (unknown && lane.guarantee() == Guarantee.EXACTLY_ONCE))) {
                next = "the group can deliver its records again";
            } else if (lost) {
                next = "the next owners of its partitions continue at the committed offsets";
            } else {
                next = (batch.records.isEmpty() || batch.batchOutputsDiscarded ? "trying" : "sending its outputs")
                        + " again in " + pause.toMillis() + " ms";
            }
            LOG.warn(
                    "{}: a transaction with {}{} {}. Reason: {}",
                    lane,
                    batch.records.isEmpty()
                            ? "only offsets"
                            : batch.records.size() + " input record" + (batch.records.size() == 1 ? "" : "s"),
                    batch.topics.isEmpty() ? "" : " and outputs for " + batch.topics,
                    (unknown ? "may have been committed; " : "was not committed; ") + next,
                    error.description());
        }
        lane.notifyListeners(listener -> listener.onTransactionRetry(lane.number, error, batch.records.size()));
        return pause;
    }

    /** {@return how long to wait before the next attempt; longer after each failure in a row} */
    private synchronized Duration next() {
        long now = System.nanoTime();
        if (failures == 0 || now - lastFailure > maxGapWithinOutage().toNanos()) {
            failures = 0;
            firstFailure = now;
        }
        lastFailure = now;
        long millis = Math.min(LONGEST_MILLIS, FIRST_MILLIS << Math.min(failures++, 10));
        return Duration.ofMillis(ThreadLocalRandom.current().nextLong(millis / 2, millis + 1));
    }

    /** {@return a duration that is longer than any attempt takes} Failures further apart belong to separate outages. */
    private Duration maxGapWithinOutage() {
        return Duration.ofMinutes(10).plus(lane.settings.producer.callTimeout().multipliedBy(10));
    }

    /** {@return the time since the first of the failures in a row, without idle time} */
    private synchronized Duration failingFor() {
        return failures == 0 ? Duration.ZERO : Duration.ofNanos(System.nanoTime() - firstFailure);
    }

    /**
     * The lane has had nothing to commit since this time. Such time does not count towards {@code giveUpAfter}, because
     * failures also end without a commit, for example if another member takes over the partition. But it counts while a
     * producer cannot connect: a member of a share group loses its records if the brokers are unavailable.
     */
    synchronized void idleSince(long nanoTime) {
        if (failures > 0 && nanoTime - lastFailure > 0 && lane.hasConnectedProducers()) {
            firstFailure += System.nanoTime() - nanoTime;
        }
    }

    /** The lane has connected and checked the cluster. */
    void started() {
        succeeded();
        synchronized (refusals) {
            refusals.started(System.nanoTime());
        }
    }

    /** The lane has committed a transaction. */
    void committed(TransactionContents batch) {
        succeeded();
        if (!batch.records.isEmpty()) {
            synchronized (refusals) {
                refusals.committedRecords();
            }
        }
    }

    /** Resets the backoff, because the cluster works again. */
    synchronized void succeeded() {
        hasSucceeded = true;
        failures = 0;
        warnings.reset();
    }
}
