package io.github.kafkatxn.metrics;

import io.github.kafkatxn.processor.Guarantee;
import io.github.kafkatxn.processor.ProcessorListener.Settlement;
import io.github.kafkatxn.processor.WaitReason;
import io.github.kafkatxn.producer.TransactionListener.OffsetsPath;
import io.github.kafkatxn.producer.TransactionListener.Outcome;
import io.github.kafkatxn.result.ErrorCategory;
import io.github.kafkatxn.result.Operation;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.DistributionSummary;
import io.micrometer.core.instrument.Timer;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The meters in the table of {@link TransactionMetrics}. The constructor registers all of them, except for the
 * {@link StatusGauges}.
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
    final PerConstant<Operation, Counter> retries;
    final PerConstant<OffsetsPath, Counter> offsets;
    final Counter shareAcknowledgements;
    final Counter inDoubt;
    final Counter failedBatches;
    final PerConstant<Settlement, Counter> settled;
    final PerConstant<Guarantee, Counter> lanes;
    final Counter processed;
    final Counter deadLetters;
    final Counter movedRecords;

    /** Records that wait because of {@code maxDeadLettersInARow}, by lane. */
    final Map<Integer, Integer> suspended = new ConcurrentHashMap<>();

    /** Partitions that are not read, by reason and lane. Only the constructor adds reasons. */
    final Map<WaitReason, Map<Integer, Integer>> held = new EnumMap<>(WaitReason.class);

    /** Records that wait for their next attempt, by lane. */
    final Map<Integer, Integer> waiting = new ConcurrentHashMap<>();

    /** Offsets that are not committed yet, by lane. */
    final Map<Integer, Long> lag = new ConcurrentHashMap<>();

    final Counter outages;
    final AtomicInteger runningOutages = new AtomicInteger();
    final Timer outageDurations;
    final PerConstant<ErrorCategory, Counter> transactionRetries;
    final Counter recreatedProducers;
    final Counter positionResets;
    final Counter skippedOffsets;
    final Counter possibleDuplicates;
    final Counter droppedRedeliveries;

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
        retries = new PerConstant<>(
                Operation.class,
                operation -> meters.counter(
                        "kafka.txn.retries",
                        "calls",
                        "Repeated calls of producers and transforms",
                        "operation",
                        operation.toString()));
        offsets = counters(OffsetsPath.class, "path", "kafka.txn.offsets", "calls", "Offsets sent to transactions");
        shareAcknowledgements =
                meters.counter("kafka.txn.share.acknowledgements", "records", "Records acknowledged in transactions");
        inDoubt = meters.counter("kafka.txn.in.doubt", "transactions", "Commits whose outcome was unknown");
        failedBatches = meters.counter(
                "kafka.txn.failed.batches", "batches", "Calls of a pool that returned NotCommitted or InDoubt");
        settled = counters(
                Settlement.class,
                "settlement",
                "kafka.txn.in.doubt.settled",
                "transactions",
                "Outcomes of commits that were in doubt");
        lanes = counters(Guarantee.class, "guarantee", "kafka.txn.lanes.started", "lanes", "Started lanes");
        processed = meters.counter("kafka.txn.processed", "records", "Committed input records, excluding dead letters");
        deadLetters = meters.counter("kafka.txn.dead.letters", "records", "Committed dead letters");
        movedRecords = meters.counter("kafka.txn.moved.records", "records", "Committed moves to a retry topic");
        meters.gauge(
                "kafka.txn.suspended.records",
                "records",
                "Input records that wait because of maxDeadLettersInARow",
                () -> suspended.values().stream().mapToInt(count -> count).sum());
        for (WaitReason reason : List.of(
                WaitReason.PAUSED, WaitReason.NOT_AUTHORIZED, WaitReason.MISPLACED_RECORD, WaitReason.FORMER_GROUP)) {
            Map<Integer, Integer> byLane = new ConcurrentHashMap<>();
            held.put(reason, byLane);
            meters.gauge(
                    "kafka.txn.held.partitions",
                    "partitions",
                    "Assigned partitions that are not read",
                    () -> byLane.values().stream().mapToInt(count -> count).sum(),
                    "reason",
                    PerConstant.tagValue(reason));
        }
        meters.gauge(
                "kafka.txn.waiting.records",
                "records",
                "Input records that wait for their next attempt",
                () -> waiting.values().stream().mapToInt(count -> count).sum());
        meters.gauge(
                "kafka.txn.lag",
                "records",
                "Input records that are not committed yet",
                () -> lag.values().stream().mapToLong(count -> count).sum());
        outages = meters.counter(
                "kafka.txn.outages", "outages", "Outages of other systems that have started, counted by each lane");
        meters.gauge("kafka.txn.outages.running", "lanes", "Lanes that wait for another system", runningOutages::get);
        outageDurations = meters.timer("kafka.txn.outages.duration", "Duration of outages that have ended");
        transactionRetries = counters(
                ErrorCategory.class,
                "category",
                "kafka.txn.transaction.retries",
                "transactions",
                "Transactions that were not committed and are sent again");
        recreatedProducers = meters.counter(
                "kafka.txn.producers.recreated",
                "producers",
                "Producers replaced after a failure or a lost connection");
        positionResets = meters.counter(
                "kafka.txn.position.resets", "partitions", "Positions that no longer existed in the log");
        skippedOffsets =
                meters.counter("kafka.txn.skipped", "offsets", "Input offsets that the group has never processed");
        possibleDuplicates = meters.counter(
                "kafka.txn.possible.duplicates", "records", "Input records whose outputs may exist twice");
        droppedRedeliveries = meters.counter(
                "kafka.txn.dropped.redeliveries",
                "records",
                "Deliveries of finished records that a ledger has dropped");
    }

    void remove() {
        meters.remove();
    }

    /** {@return a counter for each constant, which is the value of a tag} */
    private <E extends Enum<E>> PerConstant<E, Counter> counters(
            Class<E> type, String tag, String name, String unit, String description) {
        return new PerConstant<>(
                type, constant -> meters.counter(name, unit, description, tag, PerConstant.tagValue(constant)));
    }
}
