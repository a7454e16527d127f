package io.github.kafkatxn.processor.internal.rules;

import io.github.kafkatxn.internal.config.ClientCreationException;
import io.github.kafkatxn.internal.failure.AccessRefusals;
import io.github.kafkatxn.internal.group.PermanentFailures;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.StopReason.Kind;
import io.github.kafkatxn.processor.internal.core.CoreSettings;
import io.github.kafkatxn.processor.internal.core.failure.StopReasons;
import io.github.kafkatxn.result.TxnError;
import java.time.Duration;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Decides how long a lane waits after a failure of the Kafka cluster, and when the processor stops instead. Failed
 * commits and failed polls count together. Not thread-safe.
 */
public final class ClusterFailures {
    private static final long FIRST_MILLIS = 20;
    private static final long LONGEST_MILLIS = 2_000;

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

    private final PermanentFailures permanentFailures;
    private final Duration giveUpAfter;

    /** Longer than any attempt takes. Failures further apart belong to separate outages. */
    private final long longestGap;

    private final RandomGenerator random;

    private int failures;
    private long firstFailure;
    private long lastFailure;

    public ClusterFailures(String group, CoreSettings settings, RandomGenerator random) {
        this.permanentFailures = new PermanentFailures(group);
        this.giveUpAfter = settings.giveUpAfter();
        this.longestGap = Duration.ofMinutes(10)
                .plus(settings.callTimeout().multipliedBy(10))
                .toNanos();
        this.random = random;
    }

    /** See {@link PermanentFailures#isPermanent}. */
    public boolean isPermanent(TxnError error, Predicate<TxnError> misconfigured) {
        return permanentFailures.isPermanent(error, misconfigured);
    }

    /** Counts a failure. The pause grows with each failure in a row. */
    public Next after(TxnError error, boolean permanent, long now) {
        if (permanent) {
            return Next.stop(StopReasons.of(error));
        }
        String problem = permanentFailures.hiddenProblem(error.cause(), now);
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
        permanentFailures.succeeded();
        failures = 0;
    }
}
