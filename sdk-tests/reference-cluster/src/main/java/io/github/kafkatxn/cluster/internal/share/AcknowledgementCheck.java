package io.github.kafkatxn.cluster.internal.share;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Checks the acknowledgements of a member. If one of them is invalid, none takes effect. */
final class AcknowledgementCheck {
    private AcknowledgementCheck() {}

    /**
     * The result of the check.
     *
     * @param error NONE, or why the acknowledgements are invalid
     * @param changes the new state of each acknowledged offset
     * @param renewed the records whose acquisition lock restarts
     */
    record Result(Errors error, Map<Long, StateBatch> changes, List<InFlightRecord> renewed) {
        private static Result invalid(Errors error) {
            return new Result(error, Map.of(), List.of());
        }
    }

    /**
     * Checks acknowledgements outside a transaction. Ignores offsets before the start of the window, because their
     * state is final.
     */
    static Result check(InFlightWindow window, String memberId, List<Acknowledgement> batches, int deliveryLimit) {
        Map<Long, StateBatch> changes = new TreeMap<>();
        List<InFlightRecord> renewed = new ArrayList<>();
        for (Acknowledgement batch : batches) {
            if (batch.last() < window.start()) {
                continue;
            }
            if (batch.last() >= window.end()) {
                return Result.invalid(errorAfterEnd(window));
            }
            for (long offset = Math.max(batch.first(), window.start()); offset <= batch.last(); offset++) {
                InFlightRecord entry = window.get(offset);
                byte type = batch.type(offset);
                if (entry == null || !entry.isAcquiredBy(memberId) || changes.containsKey(offset)) {
                    return Result.invalid(Errors.INVALID_RECORD_STATE);
                }
                if (type == AckType.RENEW) {
                    renewed.add(entry);
                } else {
                    RecordState next = AckType.stateAfter(type, entry.deliveryCount(), deliveryLimit);
                    changes.put(offset, new StateBatch(offset, offset, next, entry.deliveryCount(), null));
                }
            }
        }
        return new Result(Errors.NONE, changes, renewed);
    }

    /**
     * Checks acknowledgements in a transaction. Rejects offsets before the start of the window: a slow member may have
     * lost its acquisition lock, and another member has processed the record. A commit would then duplicate the output.
     * Accepts acknowledgements that are staged already, because a producer repeats a request if it missed the response.
     */
    static Result checkInTransaction(
            InFlightWindow window,
            String memberId,
            TxnProducer producer,
            List<Acknowledgement> batches,
            int deliveryLimit,
            long now) {
        Map<Long, StateBatch> changes = new TreeMap<>();
        for (Acknowledgement batch : batches) {
            if (batch.last() >= window.end()) {
                return Result.invalid(errorAfterEnd(window));
            }
            for (long offset = batch.first(); offset <= batch.last(); offset++) {
                InFlightRecord entry = window.get(offset);
                byte type = batch.type(offset);
                if (isStaged(entry, memberId, producer, type)) {
                    continue;
                }
                if (waitsForMarker(entry, producer)) {
                    return Result.invalid(Errors.CONCURRENT_TRANSACTIONS);
                }
                if (entry == null || !entry.isAcquiredBy(memberId) || changes.containsKey(offset)) {
                    return Result.invalid(Errors.INVALID_RECORD_STATE);
                }
                StagedAcknowledgement staged = new StagedAcknowledgement(
                        type,
                        AckType.stateAfter(type, entry.deliveryCount(), deliveryLimit),
                        producer.id(),
                        producer.epoch(),
                        memberId,
                        Math.max(0, entry.lockedUntil() - now));
                changes.put(
                        offset, new StateBatch(offset, offset, RecordState.TX_PENDING, entry.deliveryCount(), staged));
            }
        }
        return new Result(Errors.NONE, changes, List.of());
    }

    /**
     * Returns the error for offsets after the end of the window. INVALID_REQUEST means that the record was never
     * delivered. If the window is empty, a previous leader may have delivered it, so the error is INVALID_RECORD_STATE.
     */
    private static Errors errorAfterEnd(InFlightWindow window) {
        return window.size() == 0 ? Errors.INVALID_RECORD_STATE : Errors.INVALID_REQUEST;
    }

    /** The previous transaction of this producer has ended, but its marker has not arrived yet. */
    private static boolean waitsForMarker(@Nullable InFlightRecord entry, TxnProducer producer) {
        StagedAcknowledgement staged = entry == null ? null : entry.staged();
        return staged != null && staged.producerId() == producer.id() && staged.producerEpoch() < producer.epoch();
    }

    private static boolean isStaged(@Nullable InFlightRecord entry, String memberId, TxnProducer producer, byte type) {
        StagedAcknowledgement staged = entry == null ? null : entry.staged();
        return staged != null
                && staged.memberId().equals(memberId)
                && staged.producerId() == producer.id()
                && staged.producerEpoch() == producer.epoch()
                && staged.type() == type;
    }
}
