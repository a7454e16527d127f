package io.github.kafkatxn.processor;

import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.result.Operation;
import io.github.kafkatxn.result.TxnError;
import java.time.Duration;
import org.apache.kafka.common.errors.InvalidTxnTimeoutException;
import org.apache.kafka.common.errors.TimeoutException;

/**
 * Measures the transactions of one {@link CommitLoop}, and gives its next producer longer timeouts while the brokers
 * are slow. Only the thread of that loop uses it.
 */
final class ProducerTimeouts {
    /** After this many fast commits in a row, a producer returns to the configured timeouts. */
    private static final int FAST_COMMITS = 50;

    private final ProducerSettings configured;
    private ProducerSettings settings;
    private Duration longestTransaction = Duration.ofMinutes(1);
    private int factor = 1;
    private long begun;
    private long fastCommits;

    ProducerTimeouts(ProducerSettings configured) {
        this.configured = configured;
        this.settings = configured;
    }

    /** {@return the configured settings, with the current timeouts} */
    ProducerSettings settings() {
        return settings;
    }

    void transactionBegins() {
        begun = System.nanoTime();
    }

    void transactionEnded(boolean committed) {
        boolean fast =
                System.nanoTime() - begun < configured.transactionTimeout().toNanos() / 2;
        fastCommits = committed && fast ? fastCommits + 1 : 0;
    }

    /** {@return whether half of the transaction timeout has passed} */
    boolean isOld() {
        return System.nanoTime() - begun > settings.transactionTimeout().toNanos() / 2;
    }

    /** {@return whether the transaction timeout has passed} */
    boolean isExpired() {
        return System.nanoTime() - begun >= settings.transactionTimeout().toNanos();
    }

    /** {@return whether the brokers may need more time than a transaction has} */
    boolean isSlow(TxnError reason) {
        boolean undelivered = reason.operation() == Operation.SEND && reason.cause() instanceof TimeoutException;
        return undelivered || isOld();
    }

    /**
     * Doubles the transaction timeout and the call timeout, up to a transaction timeout of one minute.
     *
     * @return false if the timeouts cannot grow
     */
    boolean increase() {
        boolean possible = settings.transactionTimeout().multipliedBy(2).compareTo(longestTransaction) <= 0;
        if (possible) {
            useFactor(2 * factor);
        }
        return possible;
    }

    /** {@return whether it has restored the configured timeouts, because the brokers are fast again} */
    boolean restoreIfFast() {
        boolean fastAgain = factor > 1 && fastCommits >= FAST_COMMITS;
        if (fastAgain) {
            useFactor(1);
        }
        return fastAgain;
    }

    /**
     * Reverts the last {@link #increase} if it has exceeded {@code transaction.max.timeout.ms} of the brokers. The
     * timeouts then never grow that far again.
     *
     * @return whether that was the cause of the error
     */
    boolean decreaseIfRejected(TxnError initFailure) {
        boolean rejected = factor > 1 && initFailure.cause() instanceof InvalidTxnTimeoutException;
        if (rejected) {
            useFactor(factor / 2);
            longestTransaction = settings.transactionTimeout();
        }
        return rejected;
    }

    private void useFactor(int newFactor) {
        factor = newFactor;
        settings = configured.toBuilder()
                .transactionTimeout(configured.transactionTimeout().multipliedBy(factor))
                .callTimeout(Duration.ofMillis(Math.min(
                        Integer.MAX_VALUE, factor * configured.callTimeout().toMillis())))
                .build();
    }
}
