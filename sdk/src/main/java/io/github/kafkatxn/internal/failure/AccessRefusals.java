package io.github.kafkatxn.internal.failure;

import java.time.Duration;
import java.util.OptionalLong;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.AuthorizationException;

/**
 * Decides whether a refused login or a missing permission is an outage, or a reason to stop. Brokers refuse a correct
 * client for a short time while credentials rotate, ACLs are replaced, or a token service is unavailable.
 *
 * <p>A loop has one instance. All lanes of a processor share one, because they use the same credentials. Not
 * thread-safe.
 */
public final class AccessRefusals {
    private static final Duration LONGEST_OUTAGE = Duration.ofMinutes(5);

    /**
     * A refused lane tries again within seconds, so this time without a refusal shows that the processor has access.
     */
    private static final long QUIET_NANOS = Duration.ofSeconds(30).toNanos();

    private final long limitNanos;
    private OptionalLong start = OptionalLong.empty();
    private boolean hasCommitted;
    private long firstRefusal;
    private OptionalLong lastRefusal = OptionalLong.empty();

    public AccessRefusals(Duration giveUpAfter) {
        this.limitNanos = Math.min(LONGEST_OUTAGE.toNanos(), giveUpAfter.toNanos());
    }

    /** {@return whether a failure of a Kafka client is a refused login or a missing permission} */
    public static boolean isRefusal(Throwable failure) {
        return Causes.of(failure)
                .anyMatch(cause -> cause instanceof AuthenticationException || cause instanceof AuthorizationException);
    }

    private static boolean isRefusedLogin(Throwable failure) {
        return Causes.of(failure).anyMatch(AuthenticationException.class::isInstance);
    }

    /** A lane or a loop has connected, so the credentials are correct. */
    public void started(long now) {
        start = OptionalLong.of(start.orElse(now));
    }

    /** A lane has committed input records, so the permissions are correct. A commit of offsets alone shows less. */
    public void committedRecords() {
        hasCommitted = true;
    }

    /**
     * Notes a failure of a Kafka client.
     *
     * @return true if it is a refusal, and the processor waits for its end
     */
    public boolean tolerate(Throwable failure, long now) {
        if (!isRefusal(failure) || start.isEmpty()) {
            return false;
        }
        boolean inTime = note(now);
        return inTime && (isRefusedLogin(failure) || hasCommitted || firstRefusal - start.getAsLong() > QUIET_NANOS);
    }

    /** {@return whether the refusals have not lasted too long} */
    private boolean note(long now) {
        if (lastRefusal.isEmpty() || now - lastRefusal.getAsLong() > QUIET_NANOS) {
            firstRefusal = now;
        }
        lastRefusal = OptionalLong.of(now);
        return now - firstRefusal <= limitNanos;
    }
}
