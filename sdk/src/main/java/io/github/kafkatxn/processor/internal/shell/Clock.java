package io.github.kafkatxn.processor.internal.shell;

/** The only source of time for the engine. Thread-safe. */
public interface Clock {
    /** {@return nanoseconds that are positive and never decrease} So times can be compared directly. */
    long nanos();

    /** {@return the time of day, to compare with the timestamps of records} */
    long epochMillis();

    static Clock system() {
        long origin = System.nanoTime() - 1;
        return new Clock() {
            @Override
            public long nanos() {
                return System.nanoTime() - origin;
            }

            @Override
            public long epochMillis() {
                return System.currentTimeMillis();
            }
        };
    }
}
