package io.github.kafkatxn.metrics;

import io.github.kafkatxn.processor.ProcessorListener.Settlement;
import io.github.kafkatxn.producer.TransactionListener.OffsetsPath;
import io.github.kafkatxn.producer.TransactionListener.Outcome;
import io.github.kafkatxn.result.Operation;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.DistributionSummary;
import io.micrometer.core.instrument.Timer;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;

/**
 * The meters that each producer can change. The constructor registers all of them.
 *
 * <p>The names and tags of the meters are documented in the Javadoc of {@code TransactionMetrics}. The meters are
 * registered before the first event, so all values of a tag must be known then. A tag with the same value for all
 * meters, such as the instance, needs no change: users call {@code TransactionMetrics.create(registry, tags)}. For a
 * new tag, add a test to {@code TransactionMetricsTest}. Check the queries of the dashboard and the alerts in
 * {@code examples/spring-boot/deploy}. Each value of a tag is a meter that every user pays for. So
 * {@code TransactionMetricsTest} limits the number of meters; raise the limit by as many as you add.
 */
final class TransactionMeters {
    final TransactionCounters transactions;
    final PerConstant<Outcome, Timer> durations;
    final PerConstant<Outcome, DistributionSummary> records;
    /** Only the constructor adds entries. */
    final Map<Operation, Counter> retries = new EnumMap<>(Operation.class);

    final PerConstant<OffsetsPath, Counter> offsets;
    final Counter shareAcknowledgements;
    final Counter inDoubt;
    final Counter failedBatches;
    final PerConstant<Settlement, Counter> settled;
    final Counter recreatedProducers;

    private final MeterSet meters;

    TransactionMeters(MeterSet meters, OpenTransactions open) {
        this.meters = meters;
        meters.onlyGauge("kafka.txn.open.age", "Age of the oldest open transaction", open::oldestSeconds);
        transactions = new TransactionCounters(meters);
        durations = new PerConstant<>(
                Outcome.class,
                outcome -> meters.timer(
                        "kafka.txn.duration",
                        "Time from the start of a transaction to its end",
                        "outcome",
                        PerConstant.tagValue(outcome)));
        records = new PerConstant<>(
                Outcome.class,
                outcome -> meters.summary(
                        "kafka.txn.records",
                        "records",
                        "Records sent in a transaction",
                        "outcome",
                        PerConstant.tagValue(outcome)));
        for (Operation operation : EnumSet.complementOf(EnumSet.of(Operation.TRANSFORM))) {
            retries.put(operation, retries(meters, operation));
        }
        offsets = meters.counters(
                OffsetsPath.class, "path", "kafka.txn.offsets", "calls", "Offsets sent to transactions");
        shareAcknowledgements =
                meters.counter("kafka.txn.share.acknowledgements", "records", "Records acknowledged in transactions");
        inDoubt = meters.counter("kafka.txn.in.doubt", "transactions", "Commits whose outcome was unknown");
        failedBatches = meters.counter(
                "kafka.txn.failed.batches", "batches", "Calls of a pool that returned NotCommitted or InDoubt");
        settled = meters.counters(
                Settlement.class,
                "settlement",
                "kafka.txn.in.doubt.settled",
                "transactions",
                "Outcomes of commits that were in doubt");
        recreatedProducers = meters.counter(
                "kafka.txn.producers.recreated",
                "producers",
                "Producers replaced after a failure or a lost connection");
    }

    void remove() {
        meters.remove();
    }

    static Counter retries(MeterSet meters, Operation operation) {
        return meters.counter(
                "kafka.txn.retries",
                "calls",
                "Repeated calls of producers and transforms",
                "operation",
                operation.toString());
    }
}
