package io.github.kafkatxn.processor.internal.core;

import java.time.Duration;

/**
 * Decides how many bytes a producer may send before it must flush. This amount is a <i>step</i>. The flush shows
 * whether a broker throttles the producer. Without steps, a quota could delay a large transaction beyond its timeout.
 *
 * <p>A broker accepts a burst of about ten seconds' worth of a quota, and then delays all requests. So a step is only a
 * part of the bytes that the brokers have accepted within ten seconds. A transaction takes as many steps as it needs,
 * until a broker throttles. From then on, it has only one step. The step of a lane that is never throttled only grows,
 * so soon no transaction needs a second one.
 */
final class QuotaEstimate {
    private static final long FIRST_BYTES = 128 << 10;
    private static final long FEWEST_BYTES = 16 << 10;
    private static final long WINDOW = Duration.ofSeconds(10).toNanos();
    private static final int STEPS_IN_WINDOW = 4;

    /**
     * While a broker throttles, a transaction sends only {@link #recentBytes} divided by this number. Transactions must
     * be that small because throttle delays add up: each transaction above the quota counts until it leaves the
     * broker's quota window.
     */
    private static final int THROTTLED_STEPS_IN_WINDOW = 32;

    /**
     * A throttle delay of at most this length may come from a quota on request time, rather than a quota on bytes. The
     * transactions then grow again, because smaller ones would only need more requests.
     */
    private static final Duration SHORT_THROTTLE = Duration.ofSeconds(1);

    /**
     * Under a quota on request time, a transaction grows to at most this many bytes, which fill one produce request.
     * The broker would delay each further request too.
     */
    private static final long FULL_REQUEST = 1 << 20;

    /**
     * About how many bytes the brokers have acknowledged in the last {@link #WINDOW}. Older bytes fade out
     * exponentially. The next field says when the sum was last updated.
     */
    private double recentBytes;

    private long recentBytesAt;
    private long throttledUntil = Times.AT_ONCE;
    private long step = FIRST_BYTES;

    /**
     * The brokers have acknowledged these bytes. Adapts how many the producer may send before its next flush.
     *
     * @param throttle the longest recent delay of the producer because of a quota
     */
    void acknowledged(long bytes, Duration throttle, long now) {
        double weight = recentBytes == 0 ? 0 : Math.exp((recentBytesAt - now) / (double) WINDOW);
        recentBytes = weight * recentBytes + bytes;
        recentBytesAt = now;
        long small = Math.max(FEWEST_BYTES, (long) recentBytes / THROTTLED_STEPS_IN_WINDOW);
        if (!throttle.isZero()) {
            boolean grows = isThrottled(now) && throttle.compareTo(SHORT_THROTTLE) <= 0;
            step = grows ? Math.max(small, Math.min(FULL_REQUEST, 2 * step)) : small;
            throttledUntil = now + WINDOW;
        } else if (!isThrottled(now)) {
            // Without throttling, the bytes allowed between flushes grow to a quarter of the recent bytes, or to 1.25
            // times this flush. The second term is for slow commits: they send so few bytes in ten seconds that the
            // first term would never grow.
            step = Math.max(step, Math.max(bytes + bytes / STEPS_IN_WINDOW, (long) recentBytes / STEPS_IN_WINDOW));
        }
    }

    boolean isThrottled(long now) {
        return now < throttledUntil;
    }

    long step() {
        return step;
    }
}
