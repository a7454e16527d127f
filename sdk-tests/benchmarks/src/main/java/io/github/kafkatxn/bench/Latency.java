package io.github.kafkatxn.bench;

import java.util.Arrays;
import java.util.Locale;

/**
 * The time from sending a record until a read_committed consumer received its copy, and the processor time of the
 * broker and the clients. Without records, the delays and the markers are NaN.
 *
 * @param p50 median, in milliseconds
 * @param p99 99th percentile, in milliseconds
 * @param brokerCpu processor time that the broker used for the records of one second, in milliseconds
 * @param clientCpu the same for the threads that have started with the copy, or later
 * @param markers transaction markers in the output for each record; aborted records also count
 */
record Latency(double p50, double p99, double brokerCpu, double clientCpu, double markers) {

    static Latency of(long[] nanos, double brokerCpu, double clientCpu, double markers) {
        return new Latency(percentileMillis(nanos, 50), percentileMillis(nanos, 99), brokerCpu, clientCpu, markers);
    }

    /** {@return this percentile of the times, in milliseconds} */
    static double percentileMillis(long[] nanos, int percent) {
        long[] sorted = nanos.clone();
        Arrays.sort(sorted);
        return sorted.length == 0 ? Double.NaN : sorted[sorted.length * percent / 100] / 1e6;
    }

    @Override
    public String toString() {
        return String.format(
                Locale.ROOT,
                "p50 %.1f ms, p99 %.1f ms, broker CPU %.0f ms/s, %.2f markers per record",
                p50,
                p99,
                brokerCpu,
                markers);
    }
}
