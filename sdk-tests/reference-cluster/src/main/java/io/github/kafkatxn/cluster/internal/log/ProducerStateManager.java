package io.github.kafkatxn.cluster.internal.log;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.common.errors.InvalidProducerEpochException;
import org.apache.kafka.common.errors.InvalidTxnStateException;
import org.apache.kafka.common.errors.OutOfOrderSequenceException;
import org.apache.kafka.common.errors.TransactionCoordinatorFencedException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.RecordBatch;

/** Checks the producer epochs, sequence numbers and open transactions of a partition. */
final class ProducerStateManager {
    private static final ProducerStateEntry UNKNOWN = new ProducerStateEntry();

    private final Map<Long, ProducerStateEntry> states = new TreeMap<>();
    private final Map<Long, VerificationState> verifications = new HashMap<>();

    /** A verification that has started, and whose batch is not yet appended (KIP-890). */
    private static final class VerificationState {
        private final VerificationGuard guard = new VerificationGuard();
        private final boolean epochBump;
        private short epoch;
        private int lowestSequence;

        VerificationState(boolean epochBump, short epoch, int firstSequence) {
            this.epochBump = epochBump;
            this.epoch = epoch;
            this.lowestSequence = firstSequence;
        }

        void update(short batchEpoch, int firstSequence) {
            if (batchEpoch > epoch || (batchEpoch == epoch && firstSequence < lowestSequence)) {
                epoch = batchEpoch;
                lowestSequence = firstSequence;
            }
        }
    }

    Optional<ProducerStateEntry.BatchMetadata> duplicateOf(RecordBatch batch) {
        return state(batch.producerId()).duplicateOf(batch);
    }

    Verification startVerification(long producerId, short epoch, int firstSequence, boolean epochBump) {
        ProducerStateEntry state = state(producerId);
        if (epoch < state.epoch()) {
            return Verification.refused(Errors.INVALID_PRODUCER_EPOCH, oldEpoch(producerId, epoch, state));
        }
        if (state.inTransaction(epoch)) {
            return Verification.notNeeded();
        }
        VerificationState pending =
                verifications.computeIfAbsent(producerId, _ -> new VerificationState(epochBump, epoch, firstSequence));
        pending.update(epoch, firstSequence);
        return Verification.needed(pending.guard);
    }

    /**
     * Checks that the transaction was verified, unless the producer already has an open transaction in this partition.
     */
    void requireVerified(RecordBatch batch, VerificationGuard guard) {
        ProducerStateEntry state = state(batch.producerId());
        if (state.inTransaction(batch.producerEpoch())) {
            return;
        }
        requireEpoch(batch, state);
        VerificationState pending = verifications.get(batch.producerId());
        if (pending == null || pending.guard != guard) {
            throw new InvalidTxnStateException("producer " + batch.producerId()
                    + " has no open transaction in this partition, and the coordinator has not verified one");
        }
    }

    /** Checks whether a batch can be appended. Checks the sequence number only if a client sent the batch. */
    void requireValid(RecordBatch batch, boolean fromClient) {
        ProducerStateEntry state = state(batch.producerId());
        requireEpoch(batch, state);
        if (fromClient) {
            requireSequence(batch, state);
        }
        if (!batch.isTransactional() && state.inTransaction()) {
            throw new InvalidTxnStateException("producer " + batch.producerId()
                    + " has an open transaction in this partition, but the batch is not transactional");
        }
    }

    /** Checks whether a transaction marker can be appended. */
    void requireValid(TransactionMarker marker) {
        ProducerStateEntry state = state(marker.producerId());
        boolean strict = marker.transactionVersion() >= 2;
        boolean repeated = marker.producerEpoch() == state.epoch()
                && (!state.inTransaction() || marker.producerEpoch() == Short.MAX_VALUE);
        if (marker.producerEpoch() < state.epoch()
                || (strict && marker.producerEpoch() == state.epoch() && !repeated)) {
            throw new InvalidProducerEpochException("the marker of producer " + marker.producerId() + " has epoch "
                    + marker.producerEpoch() + " (transaction version " + marker.transactionVersion()
                    + "), but the current epoch is " + state.epoch());
        }
        if (marker.coordinatorEpoch() < state.coordinatorEpoch()) {
            throw new TransactionCoordinatorFencedException("the marker has coordinator epoch "
                    + marker.coordinatorEpoch() + ", but the current one is " + state.coordinatorEpoch());
        }
    }

    /** Updates the state after a batch was appended. */
    void update(RecordBatch batch) {
        states.computeIfAbsent(batch.producerId(), _ -> new ProducerStateEntry())
                .update(batch);
        if (batch.isTransactional()) {
            verifications.remove(batch.producerId());
        }
    }

    /** Updates the state after a transaction marker was appended. */
    void endTransaction(TransactionMarker marker, long timestamp) {
        states.computeIfAbsent(marker.producerId(), _ -> new ProducerStateEntry())
                .endTransaction(marker, timestamp);
        VerificationState pending = verifications.get(marker.producerId());
        boolean belongsToNextTransaction =
                pending != null && pending.epochBump && pending.epoch == marker.producerEpoch();
        if (!belongsToNextTransaction) {
            verifications.remove(marker.producerId());
        }
    }

    /** Returns the first offset of the open transaction, or {@link ProducerStateEntry#NO_TRANSACTION}. */
    long transactionStart(long producerId) {
        return state(producerId).transactionStart();
    }

    /** Removes producers without a batch or marker after the timestamp, unless they have an open transaction. */
    void expire(long timestamp) {
        states.values().removeIf(state -> !state.inTransaction() && state.lastTimestamp() <= timestamp);
    }

    /** Called for a new leader, which does not know the verifications of the old one. */
    void forgetVerifications() {
        verifications.clear();
    }

    List<ActiveProducer> active() {
        List<ActiveProducer> active = new ArrayList<>();
        states.forEach((id, state) -> active.add(new ActiveProducer(
                id,
                state.epoch(),
                state.lastSequence(),
                state.lastTimestamp(),
                state.coordinatorEpoch(),
                state.transactionStart())));
        return active;
    }

    private ProducerStateEntry state(long producerId) {
        return states.getOrDefault(producerId, UNKNOWN);
    }

    private void requireSequence(RecordBatch batch, ProducerStateEntry state) {
        int first = batch.baseSequence();
        VerificationState pending = verifications.get(batch.producerId());
        if (pending != null && pending.epochBump && first != 0 && state.hasNoBatches()) {
            throw outOfOrder(batch, "0, because this partition has no batches of the producer");
        }
        if (pending != null && first > pending.lowestSequence) {
            throw outOfOrder(batch, pending.lowestSequence + ", the lowest one since the verification started");
        }
        if (state.epoch() == RecordBatch.NO_PRODUCER_EPOCH) {
            return;
        }
        if (batch.producerEpoch() != state.epoch()) {
            if (first != 0) {
                throw outOfOrder(batch, "0, because epoch " + batch.producerEpoch() + " is new");
            }
            return;
        }
        int expected = state.lastSequence() == Integer.MAX_VALUE ? 0 : state.lastSequence() + 1;
        if (first != expected) {
            throw outOfOrder(batch, Integer.toString(expected));
        }
    }

    private static void requireEpoch(RecordBatch batch, ProducerStateEntry state) {
        if (batch.producerEpoch() < state.epoch()) {
            throw new InvalidProducerEpochException(oldEpoch(batch.producerId(), batch.producerEpoch(), state));
        }
    }

    private static String oldEpoch(long producerId, short epoch, ProducerStateEntry state) {
        return "producer " + producerId + " has epoch " + epoch + ", but the current epoch is " + state.epoch();
    }

    private static OutOfOrderSequenceException outOfOrder(RecordBatch batch, String expected) {
        return new OutOfOrderSequenceException("producer " + batch.producerId() + " sent sequence number "
                + batch.baseSequence() + ", expected " + expected);
    }
}
