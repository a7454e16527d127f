package io.github.kafkatxn.processor.internal.core;

import io.github.kafkatxn.processor.internal.core.failure.Verdict;
import java.time.Duration;
import java.util.Collections;
import java.util.List;

/**
 * Lengthens the delay before the third and later attempts of a record while no other record succeeds. Another system
 * may be down for a moment, and quick attempts would then make a good record a dead letter. If the record becomes one
 * anyway, the longer wait has not helped. So the next failed records get the normal delays, until a record succeeds.
 */
final class RetryDelays {
    private static final Duration LONG_WAIT = Duration.ofMillis(300);

    private boolean waitsLong = true;
    private boolean longWaitDidNotHelp;

    /**
     * Whether the last retry delay had to be used unchanged, for example because the application has chosen it.
     * Normally, if a record becomes a dead letter despite lengthened delays, this class stops lengthening them. It must
     * not do so if this field is true, because the longer delay was then not tried.
     */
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
