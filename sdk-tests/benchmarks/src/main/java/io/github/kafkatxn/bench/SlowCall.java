package io.github.kafkatxn.bench;

import org.apache.kafka.common.errors.InterruptException;

/** The part of a transform that waits for another system, such as a database. */
final class SlowCall {
    private static final int MILLIS = 5;

    private SlowCall() {}

    static void make() {
        try {
            Thread.sleep(MILLIS);
        } catch (InterruptedException e) {
            throw new InterruptException(e);
        }
    }
}
