package io.github.kafkatxn.processor.internal.simulation;

import io.github.kafkatxn.processor.internal.core.BufferedRecord;
import io.github.kafkatxn.processor.internal.core.CommitFact;
import io.github.kafkatxn.processor.internal.core.CommitFact.Failed;
import io.github.kafkatxn.processor.internal.core.CommitStep;
import io.github.kafkatxn.processor.internal.core.CommitStep.CheckLimits;
import io.github.kafkatxn.processor.internal.core.CommitStep.CountPartitions;
import io.github.kafkatxn.processor.internal.core.CommitStep.ReportOutputs;
import io.github.kafkatxn.processor.internal.core.FailedOutput;
import io.github.kafkatxn.processor.internal.core.LaneCore;
import io.github.kafkatxn.processor.internal.core.OutputFinding;
import io.github.kafkatxn.processor.internal.core.Packing;
import io.github.kafkatxn.processor.internal.core.SendStep;
import io.github.kafkatxn.processor.internal.core.TransactionContents;
import io.github.kafkatxn.result.Operation;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.errors.RecordTooLargeException;

/** The outputs of one transaction on their way to the topics, which reject some of them. */
final class SimulatedOutputs {
    private static final Failed INVALID = SimulatedClient.failed(Operation.SEND, new InvalidRecordException("invalid"));
    private static final Failed TOO_LARGE =
            SimulatedClient.failed(Operation.SEND, new RecordTooLargeException("too large"));

    private record InFlight(BufferedRecord record, ProducerRecord<byte[], byte[]> output, long arrivesAt) {}

    private final ArrayDeque<InFlight> inFlight = new ArrayDeque<>();
    private final List<FailedOutput> failed = new ArrayList<>();
    private final World world;
    private final ModelBroker broker;
    private final LaneCore core;
    private final Ledger ledger;
    private final TransactionContents contents;
    private List<BufferedRecord> checked = List.of();
    private boolean flushesEach;
    private BufferedRecord tooLarge;
    private BufferedRecord lastDelivered;
    private boolean wasDeleted;

    SimulatedOutputs(World world, ModelBroker broker, LaneCore core, Ledger ledger, TransactionContents contents) {
        this.world = world;
        this.broker = broker;
        this.core = core;
        this.ledger = ledger;
        this.contents = contents;
    }

    void add(SendStep.Send send) {
        flushesEach = send.flushEach();
        for (BufferedRecord record : send.records()) {
            for (ProducerRecord<byte[], byte[]> output : record.result().outputs()) {
                inFlight.add(new InFlight(record, output, world.now + flushNanos() + world.nanosPerOutput));
            }
        }
    }

    /** {@return how long the brokers still need for the outputs that were sent} */
    long flushNanos() {
        return inFlight.isEmpty() ? 0 : Math.max(0, inFlight.getLast().arrivesAt() - world.now);
    }

    boolean isFlushed() {
        return inFlight.isEmpty();
    }

    boolean mustFlush() {
        return flushesEach && !isFlushed();
    }

    /** Delivers some outputs. Returns the failure, or null. */
    Failed deliver(SimulatedClient client) {
        Failed failure = client.deliveryFailure();
        if (failure != null) {
            inFlight.forEach(each -> fail(each, failure.error().cause()));
            return failure;
        }
        Promise.PROGRESS.check(
                flushNanos() <= world.settings.callTimeout().toNanos(), "slow outputs time out", inFlight.size());
        if (flushNanos() > 0) {
            return null;
        }
        for (int i = world.oneOf(2, 1_000); i > 0 && !inFlight.isEmpty(); i--) {
            InFlight next = inFlight.remove();
            Promise.FAIR_DEAD_LETTERS.check(
                    contents.packing == Packing.ORDINARY
                            || (next.record().result().hasFailed()
                                    && contents.records().size() == 1),
                    "shares the producer of a large dead letter",
                    next.record());
            if (isTooLarge(next.output())) {
                tooLarge = next.record();
                fail(next, TOO_LARGE.error().cause());
                return TOO_LARGE;
            }
            if (isInvalid(next.output())) {
                refuseRecordBatch(next);
                return INVALID;
            }
            client.write(next.output());
            lastDelivered = next.record();
        }
        return null;
    }

    /** The good outputs of the same record batch fail too, and the producer may report one of them first. */
    private void refuseRecordBatch(InFlight invalid) {
        inFlight.stream()
                .filter(each -> !flushesEach
                        && each.output().topic().equals(invalid.output().topic()))
                .limit(world.oneOf(0, 1, 5))
                .forEach(each -> fail(each, INVALID.error().cause()));
        fail(invalid, INVALID.error().cause());
    }

    private void fail(InFlight output, Throwable cause) {
        failed.add(new FailedOutput(output.record(), output.output().topic(), (Exception) cause));
    }

    CommitFact.Undelivered undelivered() {
        BufferedRecord sentAlone =
                flushesEach && !failed.isEmpty() ? failed.get(0).input() : null;
        return new CommitFact.Undelivered(failed, sentAlone, sentAlone != null && sentAlone == lastDelivered);
    }

    /** An operator may be creating an output topic again. That would stop a lane with a database. */
    CommitFact.PartitionCounts countPartitions(CountPartitions step) {
        Map<String, Integer> counts = new HashMap<>();
        for (String topic : step.topics()) {
            boolean deleted =
                    topic.equals("b") && world.shape.transform() != World.Transform.DATABASE && world.fault(5);
            wasDeleted |= deleted;
            if (deleted || world.chance(50)) {
                counts.put(topic, deleted ? 0 : broker.logs.size());
            }
        }
        return new CommitFact.PartitionCounts(counts);
    }

    /** The limits of a topic show only some kinds of invalid outputs. */
    CommitFact.Violations checkLimits(CheckLimits step) {
        Map<BufferedRecord, Throwable> violations = new LinkedHashMap<>();
        if (step.topics().contains("a") && world.chance(50)) {
            step.records().stream()
                    .filter(record -> record.result().outputs().stream().anyMatch(this::isInvalid))
                    .forEach(record -> violations.put(record, INVALID.error().cause()));
        }
        return new CommitFact.Violations(violations);
    }

    /** Checks the records whose outputs the core has just discarded, when it has chosen this step. */
    void noteDiscarded(CommitStep step) {
        if (step instanceof CheckLimits check) {
            checked = check.records();
        }
        List<OutputFinding> findings = step instanceof ReportOutputs report ? report.findings() : List.of();
        for (BufferedRecord record :
                Stream.concat(contents.records().stream(), checked.stream()).toList()) {
            Ledger.Held held = ledger.records.get(record);
            if (held.result != null && !core.status().hasOutputs(record)) {
                world.note("outputs discarded", record);
                Promise.FAIR_DEAD_LETTERS.check(
                        held.entry.nature == ModelBroker.Nature.HAS_AN_INVALID_OUTPUT
                                || record == tooLarge
                                || wasDeleted
                                || findings.stream()
                                        .anyMatch(finding -> finding instanceof OutputFinding.SplitBatch batch
                                                && batch.records().contains(record)),
                        "is blamed for the output of another record",
                        record);
                ledger.setResult(record, null);
            }
        }
    }

    private boolean isTooLarge(ProducerRecord<byte[], byte[]> output) {
        ModelBroker.Entry entry = broker.inputOf(output);
        return output.topic().equals(World.DEAD_LETTERS)
                ? contents.packing.compareTo(entry.letterFits) < 0
                : entry.tooLargeFor.contains(output.topic());
    }

    private boolean isInvalid(ProducerRecord<byte[], byte[]> output) {
        return output.topic().equals("a") && broker.inputOf(output).nature == ModelBroker.Nature.HAS_AN_INVALID_OUTPUT;
    }
}
