package io.github.kafkatxn.processor.internal.ledger.core;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;

/** The brokers of the ledger's simulation: share partitions, their ledger partitions, and transactions. */
final class ModelCluster {
    static final int PARTITIONS = 2;
    static final int RECORDS = 6;

    /** How a run ends. */
    enum End {
        FINISHED,
        /** The processor has stopped after a mistake of an operator. */
        STOPPED,
        NEEDLESS_STOP,
        DUPLICATE,
        LOSS,
        STUCK
    }

    static final class Ended extends RuntimeException {
        private static final long serialVersionUID = 1L;

        final End end;

        Ended(End end) {
            super(end.name(), null, false, false);
            this.end = end;
        }
    }

    /** Each run has its own rate for each fault. */
    enum Fault {
        EXPIRED_LOCK,
        CRASH,
        PAUSE,
        WAITING_RECORD,
        TRANSACTION_TIMEOUT,
        NEW_LEADER,
        COMMIT_IN_DOUBT,
        LOST_ACKNOWLEDGEMENT,
        LOST_CLAIM_RESPONSE,
        DELIVERY_LIMIT,
        RESET,
        DELETED_CLAIMS
    }

    record Input(int partition, int offset) {}

    enum Outcome {
        OPEN,
        COMMITTED,
        ABORTED
    }

    static final class Txn {
        final ModelMember owner;
        final List<Input> records;
        final boolean[] markers = new boolean[PARTITIONS];
        Outcome outcome = Outcome.OPEN;

        Txn(ModelMember owner, List<Input> records) {
            this.owner = owner;
            this.records = List.copyOf(records);
        }
    }

    record Entry(Txn txn, Claim claim) {}

    static final class Partition {
        final ModelMember[] owners = new ModelMember[RECORDS];
        final int[] deliveries = new int[RECORDS];
        final int[] storedDeliveries = new int[RECORDS];
        final int[] outputs = new int[RECORDS];
        final boolean[] finished = new boolean[RECORDS];
        final List<Entry> ledger = new ArrayList<>();
        int beginning;

        int startOffset() {
            int offset = 0;
            while (offset < RECORDS && finished[offset]) {
                offset++;
            }
            return offset;
        }
    }

    final SplittableRandom random;
    final Partition[] partitions = {new Partition(), new Partition()};
    final List<Txn> running = new ArrayList<>();
    final Set<String> events = new HashSet<>();
    private final Map<Fault, Integer> perMille = new EnumMap<>(Fault.class);
    boolean calm;
    boolean wasReset;
    boolean hasLostClaims;
    int step;

    ModelCluster(long seed, Set<Fault> excluded) {
        random = new SplittableRandom(seed);
        // A mistake of an operator ends a run, so few runs have one.
        boolean mistakes = random.nextInt(10) == 0;
        for (Fault fault : Fault.values()) {
            boolean possible =
                    !excluded.contains(fault) && (mistakes || (fault != Fault.RESET && fault != Fault.DELETED_CLAIMS));
            perMille.put(fault, possible && random.nextInt(3) > 0 ? random.nextInt(1, 40) : 0);
        }
        // The group may have skipped its first record.
        partitions[0].finished[0] = random.nextBoolean();
    }

    boolean happens(Fault fault, int weight) {
        boolean happens = !calm && random.nextInt(1000) < weight * perMille.get(fault);
        if (happens) {
            events.add(fault.name());
        }
        return happens;
    }

    void advance() {
        Partition partition = partitions[random.nextInt(PARTITIONS)];
        int offset = random.nextInt(RECORDS);
        ModelMember owner = partition.owners[offset];
        if (owner != null && (owner.crashed || owner.isPaused() || happens(Fault.EXPIRED_LOCK, 1))) {
            unlock(partition, offset);
            partition.finished[offset] = happens(Fault.DELIVERY_LIMIT, 1);
        }
        if (happens(Fault.NEW_LEADER, 1)) {
            // It knows no locks, and only the stored delivery counts.
            Arrays.fill(partition.owners, null);
            System.arraycopy(partition.storedDeliveries, 0, partition.deliveries, 0, RECORDS);
        }
        if (!wasReset && happens(Fault.RESET, 1)) {
            wasReset = true;
            Arrays.fill(partition.finished, false);
            Arrays.fill(partition.owners, null);
        }
        if (partition.beginning < partition.ledger.size() && happens(Fault.DELETED_CLAIMS, 1)) {
            hasLostClaims = true;
            partition.beginning = random.nextInt(partition.beginning, partition.ledger.size()) + 1;
        }
        if (!running.isEmpty() && random.nextBoolean()) {
            advance(running.get(random.nextInt(running.size())));
        }
    }

    /** When the faults have ended, only the transactions of crashed members time out. So a deadlock stays. */
    private void advance(Txn txn) {
        if (txn.outcome != Outcome.OPEN) {
            txn.markers[random.nextInt(PARTITIONS)] = true;
            if (txn.markers[0] && txn.markers[1]) {
                running.remove(txn);
            }
        } else if (txn.owner.crashed ? random.nextInt(20) == 0 : happens(Fault.TRANSACTION_TIMEOUT, 1)) {
            end(txn, Outcome.ABORTED);
        }
    }

    /** Does nothing if the transaction has ended. */
    void end(Txn txn, Outcome outcome) {
        if (txn.outcome != Outcome.OPEN) {
            return;
        }
        txn.outcome = outcome;
        for (Input record : outcome == Outcome.COMMITTED ? txn.records : List.<Input>of()) {
            if (++partitions[record.partition()].outputs[record.offset()] > 1) {
                throw new Ended(End.DUPLICATE);
            }
        }
    }

    List<Input> acquire(ModelMember member) {
        List<Input> acquired = new ArrayList<>();
        for (int number = 0; number < PARTITIONS; number++) {
            Partition partition = partitions[number];
            int wanted = random.nextInt(3);
            for (int offset = 0; offset < RECORDS && wanted > 0; offset++) {
                if (partition.owners[offset] == null && !partition.finished[offset]) {
                    partition.owners[offset] = member;
                    partition.deliveries[offset]++;
                    acquired.add(new Input(number, offset));
                    wanted--;
                }
            }
        }
        return acquired;
    }

    boolean isRedelivered(Input record) {
        return partitions[record.partition()].deliveries[record.offset()] > 1;
    }

    void acknowledge(ModelMember member, Input record, boolean accepts) {
        Partition partition = partitions[record.partition()];
        if (partition.owners[record.offset()] != member) {
            return;
        }
        unlock(partition, record.offset());
        if (accepts && !happens(Fault.LOST_ACKNOWLEDGEMENT, 10)) {
            if (partition.outputs[record.offset()] == 0) {
                throw new Ended(End.LOSS);
            }
            partition.finished[record.offset()] = true;
        }
    }

    private static void unlock(Partition partition, int offset) {
        partition.owners[offset] = null;
        partition.storedDeliveries[offset] = partition.deliveries[offset];
    }

    int lastStableOffset(int number) {
        Partition partition = partitions[number];
        int offset = 0;
        while (offset < partition.ledger.size() && partition.ledger.get(offset).txn().markers[number]) {
            offset++;
        }
        return Math.max(offset, partition.beginning);
    }

    /** The stored start offset lags, and a former coordinator may answer with an old one. */
    int reportedStartOffset(int number) {
        int current = partitions[number].startOffset();
        return !calm && random.nextInt(4) == 0 ? random.nextInt(current + 1) : current;
    }

    boolean isFinished() {
        return running.isEmpty() && Arrays.stream(partitions).allMatch(each -> each.startOffset() == RECORDS);
    }
}
