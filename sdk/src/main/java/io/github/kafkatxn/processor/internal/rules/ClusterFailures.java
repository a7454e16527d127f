package io.github.kafkatxn.processor.internal.rules;

import io.github.kafkatxn.internal.config.ClientCreationException;
import io.github.kafkatxn.internal.failure.AccessRefusals;
import io.github.kafkatxn.internal.failure.Causes;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.StopReason.Kind;
import io.github.kafkatxn.processor.internal.core.CoreSettings;
import io.github.kafkatxn.processor.internal.core.failure.StopReasons;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import java.time.Duration;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.jspecify.annotations.Nullable;

/**
 * Decides how long a lane waits after a failure of the Kafka cluster, and when the processor stops instead. Failed
 * commits and failed polls count together. Not thread-safe.
 */
public final class ClusterFailures {
    private static final long FIRST_MILLIS = 20;
    private static final long LONGEST_MILLIS = 2_000;
    private static final long WRONG_TYPE_INTERVAL = Duration.ofSeconds(15).toNanos();

    /**
     * What follows a failure.
     *
     * @param pause before the next attempt; zero if the processor stops
     * @param stop why the processor must stop, or null
     */
    public record Next(Duration pause, @Nullable StopReason stop) {
        private static Next stop(StopReason reason) {
            return new Next(Duration.ZERO, reason);
        }
    }

    private final String group;
    private final Duration giveUpAfter;

    /** Longer than any attempt takes. Failures further apart belong to separate outages. */
    private final long longestGap;

    private final RandomGenerator random;
    private boolean hasSucceeded;
    private int failures;
    private long firstFailure;
    private long lastFailure;
    private long wrongTypeAt = -WRONG_TYPE_INTERVAL;

    public ClusterFailures(String group, CoreSettings settings, RandomGenerator random) {
        this.group = group;
        this.giveUpAfter = settings.giveUpAfter();
        this.longestGap = Duration.ofMinutes(10)
                .plus(settings.callTimeout().multipliedBy(10))
                .toNanos();
        this.random = random;
    }

    /**
     * {@return whether no further attempt can succeed} An error that the classifier does not know, such as
     * UNKNOWN_SERVER_ERROR, is often temporary. A new client may work.
     *
     * @param misconfigured whether a person has to change a setting or a permission
     */
    public boolean isPermanent(TxnError error, Predicate<TxnError> misconfigured) {
        if (error.cause() instanceof ClientCreationException) {
            // If the same settings have worked before, the cause is probably temporary, such as a replaced key store.
            return !hasSucceeded;
        }
        return error.action() == Action.STOP
                && (misconfigured.test(error) || !(error.cause() instanceof KafkaException));
    }

    /** Counts a failure. The pause grows with each failure in a row. */
    public Next after(TxnError error, boolean permanent, long now) {
        if (permanent) {
            return Next.stop(StopReasons.of(error));
        }
        String problem = configurationProblem(error.cause(), now);
        if (problem != null) {
            return Next.stop(StopReasons.of(Kind.CONFIGURATION, problem, error.cause()));
        }
        if (failures == 0 || now - lastFailure > longestGap) {
            failures = 0;
            firstFailure = now;
        }
        lastFailure = now;
        long millis = Math.min(LONGEST_MILLIS, FIRST_MILLIS << Math.min(failures++, 10));
        return now - firstFailure > giveUpAfter.toNanos()
                ? Next.stop(gaveUp(error))
                : new Next(Duration.ofMillis(random.nextLong(millis / 2, millis + 1)), null);
    }

    private StopReason gaveUp(TxnError error) {
        if (AccessRefusals.isRefusal(error.cause())) {
            return StopReasons.of(error);
        }
        String suspect = error.cause() instanceof ClientCreationException
                ? "the plugins of the client and the files that its properties name"
                : "the brokers and any other system that this error names";
        return StopReasons.of(
                Kind.GAVE_UP,
                "The processor could not start or commit for longer than giveUpAfter=" + giveUpAfter + ": "
                        + StopReasons.withoutPeriod(error.description()) + ". Check " + suspect
                        + ", then start the processor again",
                error.cause());
    }

    /** {@return what a person must change, if an error only looks temporary; otherwise null} */
    private @Nullable String configurationProblem(Throwable cause, long now) {
        if (cause instanceof GroupIdNotFoundException
                && String.valueOf(cause.getMessage()).matches(".* is not a (share|consumer) group.*")
                && isRepeatedWrongType(now)) {
            return "The group id " + group + " belongs to a group of another type. Use another group"
                    + " id. A group with another id does not continue at the offsets of this group";
        }
        Throwable linkage = Causes.find(cause, LinkageError.class::isInstance);
        return linkage == null
                ? null
                : "A Kafka client cannot load a class or a native library: " + StopReasons.withoutPeriod(linkage)
                        + ". Check the class path. Compression also needs a writable java.io.tmpdir";
    }

    /** A broker also returns this error once if it has converted the group back to the classic protocol. */
    private boolean isRepeatedWrongType(long now) {
        long before = wrongTypeAt;
        wrongTypeAt = now;
        return now - before < WRONG_TYPE_INTERVAL;
    }

    /**
     * The lane has had nothing to commit since this time. Such time does not count towards {@code giveUpAfter}, because
     * failures also end without a commit, for example if another member takes over the partition.
     */
    public void idle(long since, long now) {
        if (failures > 0 && since > lastFailure) {
            firstFailure += now - since;
        }
    }

    /** The cluster works again. */
    public void succeeded() {
        hasSucceeded = true;
        failures = 0;
    }
}
