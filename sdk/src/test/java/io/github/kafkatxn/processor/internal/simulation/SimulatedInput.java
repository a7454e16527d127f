package io.github.kafkatxn.processor.internal.simulation;

import io.github.kafkatxn.processor.internal.core.Admission;
import io.github.kafkatxn.processor.internal.core.AdmissionDecision;
import io.github.kafkatxn.processor.internal.core.BufferedRecord;
import io.github.kafkatxn.processor.internal.core.LaneCore;
import io.github.kafkatxn.processor.internal.core.Reading;
import io.github.kafkatxn.processor.internal.core.Result;
import io.github.kafkatxn.processor.internal.rules.AbandonedTransactions;
import io.github.kafkatxn.processor.internal.simulation.Ledger.Assignment;
import io.github.kafkatxn.processor.internal.simulation.ModelBroker.Entry;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;

/** Acts as the thread of the lane: it polls, and follows the group. */
record SimulatedInput(World world, ModelCluster cluster, LaneCore core, Ledger ledger, SimulatedRenewals renewals) {
    void poll() {
        if (!cluster.group().members.containsKey(ledger.member) && !world.fault(90)) {
            world.note("joins again", ledger.lane);
            List.copyOf(ledger.owned).forEach(ledger::remove);
            ledger.member = cluster.group().join(ledger.lane);
        }
        if (ledger.stopping) {
            return;
        }
        ModelBroker.Log log = world.oneOf(cluster.broker().logs);
        if (world.shape.shareGroup()) {
            acquire(log);
            return;
        }
        renewals.step();
        Assignment assignment =
                ledger.owned.stream().filter(each -> each.log == log).findAny().orElse(null);
        if (assignment == null) {
            assign(log);
        } else if (!assignment.leaving) {
            prepare(assignment);
            fetch(assignment);
        } else if (!core.status().isWorkingOn(assignment.queue)) {
            world.note("released", assignment.queue);
            ledger.checkFinished(assignment);
            ledger.remove(assignment);
        }
    }

    void rebalance() {
        if (ledger.owned.isEmpty()) {
            return;
        }
        Assignment assignment = world.oneOf(ledger.owned);
        if (!world.shape.shareGroup() && world.chance(20)) {
            world.note("removed from the group, unnoticed", ledger.lane);
            cluster.group().remove(ledger.member);
        } else if (world.shape.shareGroup() || world.chance(50)) {
            world.note("lost", assignment.queue);
            if (world.shape.shareGroup()) {
                ledger.acquiredSinceLoss = 0;
                core.input().acquisitionLost();
            }
            ledger.remove(assignment);
        } else {
            world.note("revoked", assignment.queue);
            assignment.leaving = true;
            core.input().leave(List.of(assignment.queue));
        }
    }

    private void assign(ModelBroker.Log log) {
        if (cluster.group().hasOwner(log) || !cluster.group().members.containsKey(ledger.member)) {
            return;
        }
        abortAbandonedTransactions();
        if (!cluster.coordinator().isStable(log)) {
            return;
        }
        world.note("assigned to " + ledger.lane, log.partition);
        cluster.group().assign(log, ledger.member);
        Assignment assignment = ledger.assign(log);
        core.input().renewals().begin(assignment.queue, world.renewals, world.now);
        if (ledger.firstStart == null) {
            ledger.firstStart = cluster.broker().firstStart();
        }
        if (log.committed < 0 && assignment.queue.topicId != null) {
            if (log.isInput()) {
                checkLatest(log.partition.partition());
            }
            core.input().reading().search(assignment.queue);
            assignment.searching = true;
        }
    }

    /** Does what the core asks for before a poll. Each of these requests can fail. */
    private void prepare(Assignment assignment) {
        Reading reading = core.input().reading();
        String topic = assignment.log.partition.topic();
        OffsetAndMetadata rewind = reading.rewinds().get(assignment.queue);
        if (rewind != null && !world.fault(30)) {
            assignment.position = rewind.offset();
            reading.rewound(assignment.queue);
        }
        if (assignment.searching && !world.leaderless.contains(topic) && !world.fault(30)) {
            assignment.searching = false;
            assignment.position = 0;
            core.input().startAt(assignment.queue, 0, world.now);
        }
        if (reading.hasPosition(assignment.queue)
                && core.status().progress(assignment.queue).offset() < 0) {
            core.input().idleAt(assignment.queue, assignment.position);
        }
        if (assignment.queue.topicId == null && !world.undescribed.contains(topic)) {
            Promise.PROGRESS.check(reading.topicsToDescribe().contains(topic), "does not ask for the id of", topic);
            world.note("described", assignment.queue);
            ledger.remove(assignment);
        }
        ledger.holds.update(assignment);
    }

    /** The model reads each partition from its beginning, but checks where {@code latest} would begin. */
    private void checkLatest(int partition) {
        ModelBroker broker = cluster.broker();
        boolean skips = ledger.firstStart.startOffset(partition, -1, 0, 1) > 0;
        Promise.SAFE_OFFSETS.check(
                skips ? partition < broker.partitionsAtFirstCommit : partition >= broker.firstPartitions,
                skips ? "a running group skips the partition" : "the first start ignores latest for the partition",
                partition);
    }

    /** The model has no transaction timeout, so only this ends the transactions of a crashed lane. */
    private void abortAbandonedTransactions() {
        Map<String, String> members = cluster.group().members;
        for (String id : new AbandonedTransactions("group", ledger.lane)
                .find(cluster.coordinator().openIds(), members, ledger.member)) {
            Promise.NO_WASTED_WORK.check(
                    members.values().stream().noneMatch(id::startsWith), "fenced a member of the group", id);
            cluster.coordinator().fence(id);
        }
    }

    private void fetch(Assignment assignment) {
        ModelBroker.Log log = assignment.log;
        Reading reading = core.input().reading();
        // A poll can return records before the lane has paused their partition.
        boolean fetches =
                !reading.withoutFetches().contains(assignment.queue) || (!assignment.misplaced && world.fault(10));
        if (assignment.lost || !fetches || ledger.holds.isRefused(assignment.queue)) {
            return;
        }
        if (assignment.truncations != log.truncations) {
            if (!reading.hasPosition(assignment.queue)) {
                return;
            }
            reading.search(assignment.queue);
            world.note("out of range", assignment.queue);
            core.input().outOfRange(assignment.queue, assignment.position);
            assignment.truncations = log.truncations;
            assignment.position = log.processed;
            core.input().startAt(assignment.queue, assignment.position, world.now);
        }
        if (assignment.position == log.end
                || core.input().fullPartitions(world.now).contains(assignment.queue)) {
            return;
        }
        Admission admission = reading.admission(world.now);
        Admission.Admitted admitted =
                admission.add(nextRecords(assignment), record -> rule(log.entries.get(record.offset())));
        world.note("polled", admitted);
        admitted.records().forEach(ledger::read);
        assignment.misplaced = admitted.hold() != null;
        core.input().admit(admission, world.now);
        if (world.fault(2)) {
            // Aborted or compacted records have offsets too, so the lag can promise records that never come.
            core.input().behind(assignment.queue, 10_000);
        }
    }

    /** Acts as the consumer. Some offsets without an entry have a record of another group instead of a marker. */
    private Admission.Polled nextRecords(Assignment assignment) {
        ModelBroker.Log log = assignment.log;
        long to = Math.min(log.end, assignment.position + world.oneOf(1, 4, Ledger.LARGEST_POLL));
        List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
        for (; assignment.position < to; assignment.position++) {
            Entry entry = log.entries.get(assignment.position);
            if (entry != null) {
                records.add(entry.input);
            } else if (assignment.position % 3 == 0) {
                records.add(new ConsumerRecord<>(
                        log.partition.topic(), log.partition.partition(), assignment.position, null, null));
            }
        }
        int complete = world.fault(5) ? world.random.nextInt(records.size() + 1) : records.size();
        return new Admission.Polled(assignment.queue, records, complete, new OffsetAndMetadata(to));
    }

    private static AdmissionDecision rule(Entry entry) {
        if (entry == null) {
            return AdmissionDecision.SKIP;
        }
        return entry.isMisplaced
                ? new AdmissionDecision.Misplaced("misplaced")
                : new AdmissionDecision.Take(entry.origin());
    }

    private void acquire(ModelBroker.Log log) {
        if (ledger.paused || ledger.owned.size() > world.maxAcquired) {
            return;
        }
        int size = core.input().acquisitionSize(world.now);
        Promise.PROGRESS.check(size >= world.settings.workers(), "acquires too few records for its workers", size);
        Promise.FAIR_DEAD_LETTERS.check(
                size <= Math.max(world.settings.workers(), 2 * ledger.acquiredSinceLoss),
                "acquires more than twice as many offsets as it has received since the last loss",
                size);
        List<BufferedRecord> ready = new ArrayList<>();
        for (Entry entry : log.entries.values().stream()
                .filter(cluster.coordinator()::isAvailable)
                // An older broker delivers whole record batches.
                .limit(world.chance(50) ? Ledger.LARGEST_POLL : Math.min(size, Ledger.LARGEST_POLL))
                .toList()) {
            BufferedRecord record = new BufferedRecord(ledger.assign(log).queue, entry.input, entry.origin());
            ledger.read(record);
            if (entry.nature != ModelBroker.Nature.GOOD && world.chance(20)) {
                world.note("delivered too often", record);
                Result letter = SimulatedWorker.deadLetter(entry);
                ledger.setResult(record, letter);
                core.input().polledDeadLetter(record, letter, world.now);
            } else {
                world.note("acquired", record);
                ready.add(record);
            }
        }
        if (!ready.isEmpty()) {
            // The broker counts offsets, and a marker can precede the first record.
            long first = ready.get(0).input.offset();
            ledger.acquiredSinceLoss += (int) (ready.get(ready.size() - 1).input.offset() - first + 2);
            ledger.hasAcquired = true;
            core.input().acquired(ready, world.now);
        }
    }
}
