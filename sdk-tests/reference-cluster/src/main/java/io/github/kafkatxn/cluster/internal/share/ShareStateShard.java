package io.github.kafkatxn.cluster.internal.share;

import io.github.kafkatxn.cluster.internal.log.Appended;
import io.github.kafkatxn.cluster.internal.log.LedPartition;
import io.github.kafkatxn.cluster.internal.log.Verification;
import io.github.kafkatxn.cluster.internal.log.VerificationGuard;
import io.github.kafkatxn.cluster.internal.share.ShareStateRecords.Update;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.jspecify.annotations.Nullable;

/** The share-partition states in one partition of {@code __share_group_state} that this node leads. */
public final class ShareStateShard {
    private final Map<SharePartitionKey, ShareState> states = new HashMap<>();
    /**
     * The share partitions that the latest marker of each producer has changed. If the marker is written again, their
     * leaders get it again.
     */
    private final Map<Long, LastMarker> lastMarkers = new HashMap<>();

    private final LedPartition partition;
    private final LongSupplier clock;

    private record LastMarker(short producerEpoch, Set<SharePartitionKey> keys) {}

    ShareStateShard(LedPartition partition, LongSupplier clock) {
        this.partition = partition;
        this.clock = clock;
        for (RecordBatch batch : partition.log().batches()) {
            for (Record record : batch) {
                if (batch.isControlBatch()) {
                    boolean commit = ControlRecordType.parse(record.key()) == ControlRecordType.COMMIT;
                    // The log contains no rejected marker, so each one ends the producer's open transaction.
                    endTransaction(new StatePartitionMarker(
                            partition.id().partition(), batch.producerId(), batch.producerEpoch(), commit, false));
                } else {
                    apply(ShareStateRecords.key(record), ShareStateRecords.update(record));
                }
            }
        }
    }

    /** {@return the partition number} */
    public int partition() {
        return partition.id().partition();
    }

    /**
     * Handles InitializeShareGroupState.
     *
     * @param key the share partition
     * @param stateEpoch the new state epoch
     * @param startOffset the start offset, -1 if the group's configuration decides it
     * @return NONE or the error
     */
    public Errors initialise(SharePartitionKey key, int stateEpoch, long startOffset) {
        ShareState state = states.get(key);
        if (state != null && state.stateEpoch() > stateEpoch) {
            return Errors.FENCED_STATE_EPOCH;
        }
        int leaderEpoch = state == null ? 0 : state.leaderEpoch();
        return append(key, new Update(true, stateEpoch, leaderEpoch, startOffset, 0, List.of()));
    }

    /**
     * Returns whether a share partition has a state. Only then may its leader read or write it.
     *
     * @param key the share partition
     * @return false before the group coordinator has initialised it, and after its deletion
     */
    public boolean isInitialised(SharePartitionKey key) {
        return states.containsKey(key);
    }

    /**
     * The stored state of a share partition.
     *
     * @param stateEpoch the state epoch
     * @param leaderEpoch the epoch of the last leader that read or wrote the state
     * @param startOffset the first offset whose state is not final, -1 if there is none yet
     * @param completeCount the number of later offsets whose state is final
     * @param batches the states of the offsets that were delivered or archived
     */
    public record Stored(
            int stateEpoch, int leaderEpoch, long startOffset, int completeCount, List<StateBatch> batches) {}

    /**
     * Handles ReadShareGroupState.
     *
     * @param key the share partition
     * @param leaderEpoch the epoch of the leader that sends the request, which fences older leaders; -1 if the sender
     *     is not the leader
     * @return the stored state, or that of a new share partition if there is none
     */
    public Stored read(SharePartitionKey key, int leaderEpoch) {
        ShareState state = states.get(key);
        if (state == null) {
            return new Stored(0, 0, ShareState.NO_OFFSET, 0, List.of());
        }
        state.updateLeaderEpoch(leaderEpoch);
        return new Stored(
                state.stateEpoch(), state.leaderEpoch(), state.startOffset(), state.completeCount(), state.batches());
    }

    /**
     * Checks whether a leader may write.
     *
     * @param key the share partition
     * @param stateEpoch the state epoch that the leader has read
     * @param leaderEpoch the leader epoch
     * @return NONE or the error
     */
    public Errors check(SharePartitionKey key, int stateEpoch, int leaderEpoch) {
        ShareState state = states.get(key);
        if (state == null || stateEpoch < 0 || leaderEpoch < 0) {
            return Errors.INVALID_REQUEST;
        }
        if (leaderEpoch < state.leaderEpoch()) {
            return Errors.FENCED_LEADER_EPOCH;
        }
        return stateEpoch < state.stateEpoch() ? Errors.FENCED_STATE_EPOCH : Errors.NONE;
    }

    /**
     * Handles WriteShareGroupState, after {@link #check} has returned NONE.
     *
     * @param key the share partition
     * @param change the change
     * @return NONE or the error
     */
    public Errors write(SharePartitionKey key, StateChange change) {
        return append(key, update(change));
    }

    /**
     * Prepares a write in a transaction.
     *
     * @param producer the producer of the transaction
     * @return whether the transaction coordinator must first verify that this partition belongs to the transaction
     */
    public Verification startVerification(TxnProducer producer) {
        return partition.startVerification(producer.id(), producer.epoch(), RecordBatch.NO_SEQUENCE, true);
    }

    /**
     * Handles WriteShareGroupState in a transaction, after the transaction coordinator has verified this partition.
     *
     * @param key the share partition
     * @param change the change with the staged acknowledgements
     * @param producer the producer of the transaction
     * @param guard the guard of the verification
     * @return NONE or the error
     */
    public Errors stage(SharePartitionKey key, StateChange change, TxnProducer producer, VerificationGuard guard) {
        SimpleRecord record = ShareStateRecords.record(key, update(change), clock.getAsLong());
        Appended appended = partition.append(
                MemoryRecords.withTransactionalRecords(Compression.NONE, producer.id(), producer.epoch(), 0, record),
                guard);
        if (appended.error() == Errors.NONE) {
            apply(key, update(change));
        }
        return appended.error();
    }

    /**
     * Handles DeleteShareGroupState.
     *
     * @param key the share partition
     * @return NONE or the error; a missing state is no error
     */
    public Errors delete(SharePartitionKey key) {
        if (!states.containsKey(key)) {
            return Errors.NONE;
        }
        Errors error = append(ShareStateRecords.tombstone(key, clock.getAsLong()));
        if (error == Errors.NONE) {
            states.remove(key);
        }
        return error;
    }

    /**
     * Applies a marker that was appended to the log.
     *
     * @param marker the marker
     * @return the share partitions whose leaders must get the marker, with their latest known leader epochs; a repeated
     *     marker returns them again
     */
    public Map<SharePartitionKey, Integer> onMarker(StatePartitionMarker marker) {
        endTransaction(marker);
        Map<SharePartitionKey, Integer> leaders = new HashMap<>();
        LastMarker last = lastMarkers.get(marker.producerId());
        if (last != null && last.producerEpoch() == marker.producerEpoch()) {
            for (SharePartitionKey key : last.keys()) {
                ShareState state = states.get(key);
                if (state != null) {
                    leaders.put(key, state.leaderEpoch());
                }
            }
        }
        return leaders;
    }

    private void endTransaction(StatePartitionMarker marker) {
        Set<SharePartitionKey> changed = new HashSet<>();
        states.forEach((key, state) -> {
            if (state.endTransaction(marker)) {
                changed.add(key);
            }
        });
        if (!changed.isEmpty()) {
            lastMarkers.put(marker.producerId(), new LastMarker(marker.producerEpoch(), changed));
        }
    }

    private static Update update(StateChange change) {
        return new Update(
                false,
                change.stateEpoch(),
                change.leaderEpoch(),
                change.startOffset(),
                change.completeCount(),
                change.batches());
    }

    private Errors append(SharePartitionKey key, Update update) {
        Errors error = append(ShareStateRecords.record(key, update, clock.getAsLong()));
        if (error == Errors.NONE) {
            apply(key, update);
        }
        return error;
    }

    private Errors append(SimpleRecord record) {
        return partition
                .append(MemoryRecords.withRecords(Compression.NONE, record))
                .error();
    }

    private void apply(SharePartitionKey key, @Nullable Update update) {
        if (update == null) {
            states.remove(key);
        } else if (update.initial()) {
            states.put(key, new ShareState(update.stateEpoch(), update.leaderEpoch(), update.startOffset()));
        } else {
            states.computeIfPresent(key, (_, state) -> {
                state.update(update.leaderEpoch(), update.startOffset(), update.completeCount(), update.batches());
                return state;
            });
        }
    }
}
