package io.github.kafkatxn.metrics;

import io.github.kafkatxn.processor.Guarantee;
import io.github.kafkatxn.processor.WaitReason;
import io.github.kafkatxn.result.ErrorCategory;
import io.github.kafkatxn.result.Operation;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Timer;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The meters that only processors and loops change, except for the {@link StatusGauges}. The constructor registers all
 * of them. {@link TransactionMeters} says how to add one.
 */
final class ProcessorMeters {
    final PerConstant<Guarantee, Counter> lanes;
    final Counter transformRetries;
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
    final Counter positionResets;
    final Counter skippedOffsets;
    final Counter possibleDuplicates;
    final Counter droppedRedeliveries;

    ProcessorMeters(MeterSet meters) {
        transformRetries = TransactionMeters.retries(meters, Operation.TRANSFORM);
        lanes = meters.counters(Guarantee.class, "guarantee", "kafka.txn.lanes.started", "lanes", "Started lanes");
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
        transactionRetries = meters.counters(
                ErrorCategory.class,
                "category",
                "kafka.txn.transaction.retries",
                "transactions",
                "Transactions that were not committed and are sent again");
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
}
