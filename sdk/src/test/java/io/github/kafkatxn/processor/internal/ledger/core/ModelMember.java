package io.github.kafkatxn.processor.internal.ledger.core;

import static io.github.kafkatxn.processor.internal.ledger.core.ModelCluster.PARTITIONS;

import io.github.kafkatxn.processor.internal.ledger.core.ModelCluster.End;
import io.github.kafkatxn.processor.internal.ledger.core.ModelCluster.Ended;
import io.github.kafkatxn.processor.internal.ledger.core.ModelCluster.Entry;
import io.github.kafkatxn.processor.internal.ledger.core.ModelCluster.Fault;
import io.github.kafkatxn.processor.internal.ledger.core.ModelCluster.Input;
import io.github.kafkatxn.processor.internal.ledger.core.ModelCluster.Outcome;
import io.github.kafkatxn.processor.internal.ledger.core.ModelCluster.Partition;
import io.github.kafkatxn.processor.internal.ledger.core.ModelCluster.Txn;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

/**
 * A lane of the ledger's simulation. Each request is one step, and the steps of its threads interleave. It only carries
 * out what {@link TransactionClaims}, {@link UnsettledRecords} and {@link Disposal} decide, unless its {@link Variant}
 * breaks a rule. It polls while it holds records, so it can receive a record that it still has.
 */
final class ModelMember implements Views {
    private static final long STEP_NANOS = Duration.ofMillis(20).toNanos();
    private static final List<TopicPartition> INPUTS =
            List.of(new TopicPartition("in", 0), new TopicPartition("in", 1));

    /** One delivery of a record. */
    private static final class Delivery {
        final Input record;
        boolean lost;

        /** Its transform is slow, or waits for another attempt. */
        int heldUntil;

        /** The claim of its failed transaction. */
        Uuid ownClaim;

        Delivery(Input record) {
            this.record = record;
        }
    }

    /** The steps of a round of the thread that settles. */
    private enum Round {
        RECEIVE,
        READ,
        LOOK_UP,
        DECIDE,
        ASK_FOR_START_OFFSETS
    }

    private record Deletion(int partition, long before) {}

    boolean crashed;
    int pausedUntil;

    private final ModelCluster cluster;
    private final SplittableRandom random;
    private final Variant variant;
    private final LedgerView[] views = new LedgerView[PARTITIONS];
    private final List<Deletion> deletions = new ArrayList<>();
    private final Map<Input, Delivery> acquired = new HashMap<>();

    private final List<Delivery> arrivals = new ArrayList<>();
    private final UnsettledRecords<Delivery> unsettled = new UnsettledRecords<>(this);
    private Round round = Round.RECEIVE;

    /** The ends of the ledger partitions that this round must still read. */
    private final Map<Integer, Integer> ends = new LinkedHashMap<>();

    private final List<Delivery> ready = new ArrayList<>();
    private final List<Delivery> toAccept = new ArrayList<>();

    private List<Delivery> inTransaction = List.of();
    private TransactionClaims claims;

    /** The ledger offset of each claim of the transaction, and the partitions whose check needs more of the ledger. */
    private final Map<Integer, Long> written = new HashMap<>();

    private final List<Integer> unchecked = new ArrayList<>();

    /** The claims as the core has created them, where a variant has written others. */
    private final Map<Claim, Claim> originals = new HashMap<>();

    private Txn txn;
    private boolean mayCommit;
    private boolean suspectsRivals;

    ModelMember(ModelCluster cluster, Variant variant) {
        this.cluster = cluster;
        this.random = cluster.random;
        this.variant = variant;
    }

    boolean isPaused() {
        return !cluster.calm && pausedUntil > cluster.step;
    }

    boolean isIdle() {
        return txn == null && arrivals.isEmpty() && unsettled.isEmpty() && ready.isEmpty() && toAccept.isEmpty();
    }

    @Override
    public <T> Optional<T> withView(TopicPartition input, Function<LedgerView, T> use) {
        return Optional.ofNullable(views[input.partition()]).map(use);
    }

    void step() {
        switch (random.nextInt(8)) {
            case 0 -> maintain();
            case 1 -> pollOrAcknowledge();
            case 2, 3, 4 -> settle();
            default -> transact();
        }
    }

    private void maintain() {
        int partition = random.nextInt(PARTITIONS);
        LedgerView view = views[partition];
        if (view != null) {
            view.raiseFloor(cluster.reportedStartOffset(partition));
            if (view.cut() > cluster.partitions[partition].beginning) {
                deletions.add(new Deletion(partition, view.cut()));
            }
            if (!cluster.calm && random.nextInt(20) == 0) {
                // The partition seems idle.
                views[partition] = null;
            }
        }
        if (!deletions.isEmpty()) {
            Deletion deletion = deletions.remove(random.nextInt(deletions.size()));
            Partition trimmed = cluster.partitions[deletion.partition()];
            trimmed.beginning = Math.max(trimmed.beginning, (int) deletion.before());
        }
    }

    private void pollOrAcknowledge() {
        if (!toAccept.isEmpty()) {
            toAccept.forEach(delivery -> acknowledge(delivery, true));
            toAccept.clear();
        } else if (isIdle() || random.nextInt(4) == 0) {
            poll();
        }
    }

    private void poll() {
        List<Delivery> polled =
                cluster.acquire(this).stream().map(Delivery::new).toList();
        if (!polled.isEmpty() && !isIdle()) {
            cluster.events.add("poll beside held records");
        }
        for (Delivery delivery : polled) {
            delivery.heldUntil = cluster.happens(Fault.WAITING_RECORD, 10) ? cluster.step + random.nextInt(400) : 0;
            Delivery replaced = acquired.put(delivery.record, delivery);
            if (replaced != null) {
                cluster.events.add("held record delivered again");
                replaced.lost = true;
            }
        }
        suspectsRivals = polled.stream().anyMatch(delivery -> cluster.isRedelivered(delivery.record));
        // The look before the transform only saves work, so the protocol must be safe without it.
        if (variant == Variant.CHECK_ONLY_BEFORE_THE_CLAIM || (suspectsRivals && random.nextBoolean())) {
            settleLater(polled);
        } else {
            ready.addAll(polled);
        }
    }

    private void acknowledge(Delivery delivery, boolean accepts) {
        if (acquired.remove(delivery.record, delivery)) {
            cluster.acknowledge(this, delivery.record, accepts);
        }
    }

    private void settleLater(List<Delivery> deliveries) {
        (variant == Variant.NO_LEDGER ? ready : arrivals).addAll(deliveries);
    }

    /** One request of the reader with {@code read_uncommitted}. */
    private void read(int number) {
        Partition partition = cluster.partitions[number];
        LedgerView view = views[number];
        if (view == null || view.position() < partition.beginning) {
            if (view != null) {
                cluster.events.add("reader behind the cut");
            }
            boolean assumesComplete =
                    variant == Variant.DECIDE_WITH_AN_INCOMPLETE_VIEW || variant == Variant.FLOOR_ONLY_FROM_THE_BROKER;
            views[number] = new LedgerView(assumesComplete ? 0 : partition.beginning);
            views[number].advanceTo(partition.beginning);
            if (variant == Variant.FLOOR_ONLY_FROM_THE_BROKER) {
                views[number].raiseFloor(cluster.reportedStartOffset(number));
            }
        } else if (view.position() < partition.ledger.size()) {
            Entry entry = partition.ledger.get((int) view.position());
            Claim claim = originals.getOrDefault(entry.claim(), entry.claim());
            boolean own = entry.txn().owner == this;
            if (variant == Variant.IGNORE_OPEN_CLAIMS && !own && entry.txn().outcome == Outcome.OPEN) {
                view.advanceTo(view.position() + 1);
            } else if (variant == Variant.FLOOR_ONLY_FROM_THE_BROKER && !own) {
                view.read(view.position(), new Claim(claim.id(), claim.records(), 0, claim.cut()));
            } else {
                view.read(view.position(), claim);
            }
        }
    }

    /** One request of the reader with {@code read_committed}. */
    private void lookUp(int number, long from) {
        Partition partition = cluster.partitions[number];
        if (variant == Variant.ACCEPT_ON_ANY_CLAIM) {
            views[number].lookedUp(from, from + 1, Set.of(from));
        } else if (from < partition.beginning) {
            views[number] = null;
        } else if (from < cluster.lastStableOffset(number)) {
            long to = random.nextLong(from, cluster.lastStableOffset(number)) + 1;
            Set<Long> committed = new HashSet<>();
            for (long offset = from; offset < to; offset++) {
                if (partition.ledger.get((int) offset).txn().outcome == Outcome.COMMITTED) {
                    committed.add(offset);
                }
            }
            views[number].lookedUp(from, to, committed);
        }
    }

    private void settle() {
        switch (round) {
            case RECEIVE -> receive();
            case READ -> readToEnd();
            case LOOK_UP -> {
                unsettled.contested().forEach((input, from) -> lookUp(input.partition(), from));
                round = Round.DECIDE;
            }
            case DECIDE -> {
                dispose(unsettled.decided());
                round = unsettled.hasRecordsBelowFloor() ? Round.ASK_FOR_START_OFFSETS : Round.RECEIVE;
            }
            case ASK_FOR_START_OFFSETS -> {
                settleBelowFloor();
                round = Round.RECEIVE;
            }
        }
    }

    private void receive() {
        arrivals.forEach(each -> unsettled.add(each, INPUTS.get(each.record.partition()), each.record.offset(), now()));
        arrivals.clear();
        unsettled.removeIf(delivery -> delivery.lost);
        if (!unsettled.isEmpty()) {
            unsettled
                    .unread()
                    .forEach(input -> ends.put(input.partition(), cluster.partitions[input.partition()].ledger.size()));
            round = ends.isEmpty() ? Round.LOOK_UP : Round.READ;
        }
    }

    private void readToEnd() {
        int partition = ends.keySet().iterator().next();
        if (views[partition] == null || views[partition].position() < ends.get(partition)) {
            read(partition);
        } else {
            ends.remove(partition);
            unsettled.read(List.of(INPUTS.get(partition)));
            round = ends.isEmpty() ? Round.LOOK_UP : Round.READ;
        }
    }

    private void settleBelowFloor() {
        if (variant == Variant.IGNORE_THE_FLOOR || variant == Variant.ACCEPT_BELOW_THE_FLOOR) {
            Map<Delivery, Standing> below = unsettled.standings();
            below.values().removeIf(standing -> !(standing instanceof Standing.BelowFloor));
            unsettled.removeIf(below::containsKey);
            (variant == Variant.IGNORE_THE_FLOOR ? ready : toAccept).addAll(below.keySet());
            return;
        }
        Map<TopicPartition, Long> startOffsets = new HashMap<>();
        INPUTS.forEach(input -> startOffsets.put(input, (long) cluster.reportedStartOffset(input.partition())));
        var finished = unsettled.finished(startOffsets, now());
        if (finished.reset() != null) {
            throw new Ended(cluster.wasReset ? End.STOPPED : End.NEEDLESS_STOP);
        }
        if (finished.records().isEmpty()) {
            cluster.events.add("start offset below the floor");
        }
        dispose(finished.records());
    }

    private void dispose(Map<Delivery, Standing> settled) {
        unsettled.removeIf(settled::containsKey);
        settled.forEach((delivery, standing) -> {
            Disposal disposal = Disposal.of(standing, delivery.ownClaim);
            cluster.events.add(disposal.name());
            switch (disposal) {
                case TRANSFORM, SEND_AGAIN -> ready.add(delivery);
                case ACCEPT_AS_OWN, ACCEPT_AS_DUPLICATE -> toAccept.add(delivery);
                case RELEASE -> acknowledge(delivery, false);
            }
        });
    }

    private long now() {
        return cluster.step * STEP_NANOS;
    }

    private void transact() {
        if (txn == null) {
            begin();
        } else if (mayCommit) {
            commit();
        } else {
            List<Integer> unclaimed = txn.records.stream()
                    .map(Input::partition)
                    .filter(partition -> !written.containsKey(partition))
                    .toList();
            if (unclaimed.isEmpty()) {
                check();
            } else {
                claim(unclaimed.get(random.nextInt(unclaimed.size())));
            }
        }
    }

    private void begin() {
        ready.removeIf(delivery -> delivery.lost);
        inTransaction = ready.stream()
                .filter(delivery -> delivery.heldUntil <= cluster.step)
                .limit(random.nextBoolean() ? Long.MAX_VALUE : 1)
                .toList();
        if (!inTransaction.isEmpty()) {
            ready.removeAll(inTransaction);
            txn = new Txn(this, inTransaction.stream().map(each -> each.record).toList());
            cluster.running.add(txn);
            claims = new TransactionClaims(new Uuid(random.nextLong(), random.nextLong()));
            written.clear();
            unchecked.clear();
            mayCommit = variant == Variant.NO_LEDGER;
        }
    }

    private void claim(int partition) {
        if (txn.outcome != Outcome.OPEN) {
            fail();
            return;
        }
        OffsetRanges records = OffsetRanges.of(txn.records.stream()
                .filter(record -> record.partition() == partition)
                .mapToLong(Input::offset)
                .toArray());
        Claim claim = claims.add(INPUTS.get(partition), records, this);
        LedgerView view = views[partition];
        if (view != null
                && variant == (view.isComplete() ? Variant.CUT_ABOVE_THE_FLOOR : Variant.CUT_FROM_AN_INCOMPLETE_VIEW)) {
            long cut = view.isComplete() || view.size() == 0 ? view.position() : 0;
            Claim original = claim;
            claim = new Claim(claim.id(), records, claim.floor(), cut);
            originals.put(claim, original);
        }
        List<Entry> ledger = cluster.partitions[partition].ledger;
        written.put(partition, (long) ledger.size());
        unchecked.add(partition);
        ledger.add(new Entry(txn, claim));
        if (cluster.happens(Fault.LOST_CLAIM_RESPONSE, 2)) {
            fail();
        }
    }

    private void check() {
        boolean fences =
                variant == Variant.ONLY_REDELIVERIES_CHECK_AND_FENCE || variant == Variant.THE_SAME_WITHOUT_NEW_LEADERS;
        if (variant == Variant.CHECK_ONLY_BEFORE_THE_CLAIM || (fences && !suspectsRivals)) {
            mayCommit = true;
            return;
        }
        unchecked.removeIf(partition -> views[partition] != null
                && claims.check(INPUTS.get(partition), written.get(partition), views[partition]));
        if (!unchecked.isEmpty()) {
            cluster.events.add(ClaimCheck.UNREAD.name());
            read(unchecked.get(random.nextInt(unchecked.size())));
            return;
        }
        TransactionClaims.Refusal refusal = claims.refusal();
        ClaimCheck check = refusal == null ? ClaimCheck.CLEAR : refusal.check();
        cluster.events.add(check.name());
        if (refusal == null || (check == ClaimCheck.BELOW_FLOOR && variant == Variant.IGNORE_THE_FLOOR)) {
            mayCommit = true;
        } else if (check == ClaimCheck.CLAIMS_LOST) {
            throw new Ended(cluster.hasLostClaims ? End.STOPPED : End.NEEDLESS_STOP);
        } else if (check == ClaimCheck.RIVAL && opposes(refusal.input().partition(), fences)) {
            unchecked.add(refusal.input().partition());
        } else {
            fail();
        }
    }

    /** Lets a variant fence an open rival, or wait for it. Returns whether the transaction stays open. */
    private boolean opposes(int partition, boolean fences) {
        for (Input record : txn.records) {
            if (record.partition() == partition
                    && views[partition] != null
                    && views[partition].standing(record.offset()) instanceof Standing.Contested rival
                    && rival.ledgerOffset() < written.get(partition)) {
                if (fences) {
                    cluster.end(
                            cluster.partitions[partition]
                                    .ledger
                                    .get((int) rival.ledgerOffset())
                                    .txn(),
                            Outcome.ABORTED);
                } else if (variant == Variant.WAIT_IN_THE_TRANSACTION) {
                    lookUp(partition, rival.ledgerOffset());
                    return true;
                }
            }
        }
        return false;
    }

    private void commit() {
        boolean inDoubt = cluster.happens(Fault.COMMIT_IN_DOUBT, 5);
        if (!inDoubt || random.nextBoolean()) {
            cluster.end(txn, Outcome.COMMITTED);
        }
        if (inDoubt || txn.outcome == Outcome.ABORTED) {
            fail();
        } else {
            toAccept.addAll(inTransaction);
            txn = null;
        }
    }

    /** Aborts, or replaces the producer. Neither undoes a commit. */
    private void fail() {
        cluster.end(txn, Outcome.ABORTED);
        written.forEach((partition, offset) -> {
            if (variant == Variant.TRUST_THE_PRODUCER_ABOUT_ABORTS && views[partition] != null) {
                views[partition].lookedUp(offset, offset + 1, Set.of());
            }
        });
        suspectsRivals = true;
        inTransaction.forEach(delivery -> delivery.ownClaim = claims.id());
        settleLater(inTransaction);
        txn = null;
    }
}
