package io.github.kafkatxn.processor.internal.core;

import io.github.kafkatxn.processor.internal.core.failure.Verdict;
import java.time.Duration;
import java.util.Collections;
import java.util.List;

/**
 * Lengthens the delay before the third and later attempts of a record while no other record succeeds, because another
 * system may have failed for a moment. If the record still becomes a dead letter, the next failed records do not wait
 * longer.
 */
final class RetryDelays {
    private static final Duration LONG_WAIT = Duration.ofMillis(300);

    private boolean waitsLong = true;
    private boolean longWaitDidNotHelp;

    /** The last delay was exact, so a dead letter after it does not show that a long wait is useless. */
    private boolean exact;

    Duration after(int failedAttempts, Verdict.TryAgain again) {
        exact = again.exact();
        if (failedAttempts == 1) {
            waitsLong = !longWaitDidNotHelp;
            return again.delay();
        }
        return waitsLong && !exact ? Collections.max(List.of(again.delay(), LONG_WAIT)) : again.delay();
    }

    void finished(Result result) {
        if (!result.hasFailed()) {
            waitsLong = false;
            longWaitDidNotHelp = false;
        } else if (!exact) {
            longWaitDidNotHelp |= waitsLong;
        }
    }
}
