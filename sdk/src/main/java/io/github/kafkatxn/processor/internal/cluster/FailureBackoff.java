package io.github.kafkatxn.processor.internal.cluster;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.github.kafkatxn.internal.engine.RefusedMember;
import io.github.kafkatxn.internal.failure.AccessRefusals;
import io.github.kafkatxn.internal.failure.WarningLimiter;
import io.github.kafkatxn.internal.group.PermanentFailures;
import io.github.kafkatxn.processor.internal.core.TransactionContents;
import io.github.kafkatxn.processor.internal.rules.ClusterFailures;
import io.github.kafkatxn.processor.internal.settings.Settings;
import io.github.kafkatxn.processor.internal.shell.LaneContext;
import io.github.kafkatxn.processor.internal.shell.ProcessorLog;
import io.github.kafkatxn.result.ErrorClassifier;
import io.github.kafkatxn.result.ErrorClassifier.Condition;
import io.github.kafkatxn.result.Operation;
import io.github.kafkatxn.result.TxnError;
import java.time.Duration;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.KafkaException;
import org.slf4j.Logger;

/** Carries out the decisions of {@link ClusterFailures}: it logs, waits, or stops the processor. Thread-safe. */
public final class FailureBackoff {
    private static final Logger LOG = ProcessorLog.LOGGER;

    /** Shared by all lanes. */
    @GuardedBy("itself")
    private final AccessRefusals refusals;

    private final WarningLimiter warnings = new WarningLimiter();

    @GuardedBy("this")
    private final ClusterFailures failures;

    private final LaneContext lane;
    private final BooleanSupplier producersConnected;

    public FailureBackoff(LaneContext lane, AccessRefusals refusals, BooleanSupplier producersConnected) {
        this.lane = lane;
        this.producersConnected = producersConnected;
        this.refusals = refusals;
        this.failures = new ClusterFailures(lane.settings.groupId, lane.settings.core(), new SplittableRandom());
    }

    /**
     * Chooses how long to wait after a failure of the Kafka cluster. Stops the processor if a person has to change
     * something.
     *
     * @return how long to wait before the next attempt; zero if the processor stops
     */
    public Duration backoffAfter(TxnError error) {
        return pauseAfter(error, isPermanent(error));
    }

    private Duration pauseAfter(TxnError error, boolean permanent) {
        ClusterFailures.Next next;
        synchronized (this) {
            next = failures.after(error, permanent, lane.now());
        }
        if (next.stop() != null) {
            lane.stop(next.stop());
        }
        return next.pause();
    }

    /** {@return whether no further attempt can succeed} */
    public synchronized boolean isPermanent(TxnError error) {
        return failures.isPermanent(error, this::isMisconfigured);
    }

    /** {@return whether a person has to change something; false for a refusal that may still end by itself} */
    public boolean isMisconfigured(TxnError error) {
        synchronized (refusals) {
            return PermanentFailures.isMisconfigured(error, refusals, lane.now());
        }
    }

    /**
     * If the brokers have refused a consumer, waits until they would accept a new one, or the processor stops.
     *
     * @param failure why the lane has closed the consumer
     * @param memberId empty if the consumer has not joined the group
     */
    public void awaitAccess(KafkaException failure, String memberId) throws InterruptedException {
        if (!AccessRefusals.isRefusal(failure)) {
            return;
        }
        Settings settings = lane.settings;
        RefusedMember member = new RefusedMember(
                settings.consumer(lane.number), settings.shareGroup, settings.inputs.subscription(), memberId);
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
    public boolean waitBeforeRetry(TxnError error) throws InterruptedException {
        return waitAfter(error, backoffAfter(error));
    }

    /** Like {@link #waitBeforeRetry}. For an error after which only a new client can work. */
    public boolean waitBeforeNewClient(TxnError error) throws InterruptedException {
        return waitAfter(error, pauseAfter(error, false));
    }

    private boolean waitAfter(TxnError error, Duration pause) throws InterruptedException {
        if (!lane.stop.isRequested()) {
            if (warnings.allows(error.cause().toString(), lane.now())) {
                LOG.warn("{}: trying again. Reason: {}", lane, error.description());
            } else {
                LOG.debug("{}: trying again in {} ms. Reason: {}", lane, pause.toMillis(), error.description());
            }
        }
        return lane.stop.pause(pause);
    }

    /**
     * The lane has had nothing to commit since this time. That time still counts towards {@code giveUpAfter} while a
     * producer cannot connect: a member of a share group loses its records if the brokers are unavailable.
     */
    public synchronized void idleSince(long nanoTime) {
        if (producersConnected.getAsBoolean()) {
            failures.idle(nanoTime, lane.now());
        }
    }

    /** The lane has connected and checked the cluster. */
    public void started() {
        succeeded();
        synchronized (refusals) {
            refusals.started(lane.now());
        }
    }

    /** The lane has committed a transaction. */
    public void committed(TransactionContents contents) {
        succeeded();
        if (!contents.records().isEmpty()) {
            synchronized (refusals) {
                refusals.committedRecords();
            }
        }
    }

    /** Resets the backoff, because the cluster works again. */
    public synchronized void succeeded() {
        failures.succeeded();
        warnings.reset();
    }
}
