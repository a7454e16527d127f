package io.github.kafkatxn.result;

import static io.github.kafkatxn.result.Action.ABORT_AND_REPLAY;
import static io.github.kafkatxn.result.Action.ABORT_AND_RESET_POSITIONS;
import static io.github.kafkatxn.result.Action.RECREATE;
import static io.github.kafkatxn.result.Action.RETRY_CALL;
import static io.github.kafkatxn.result.Action.STOP;

import io.github.kafkatxn.result.ErrorClassifier.Condition;

/**
 * Chooses the {@link Action} from the operation, the kind of exception and the state of the producer.
 *
 * <p>Two rules apply to every decision. The caller never replays a batch while the coordinator may still have applied
 * its commit. And no action makes the caller loop. {@code ABORT_AND_REPLAY} is safe, because the coordinator rejects an
 * abort of a committed transaction.
 */
final class Actions {
    private Actions() {}

    static Action of(Operation operation, ExceptionKind kind, Condition condition) {
        return switch (operation) {
            case INIT -> init(kind);
            case BEGIN -> begin(kind, condition);
            case SEND, SEND_OFFSETS, SEND_SHARE_ACKNOWLEDGEMENTS -> inTransaction(operation, kind, condition);
            case COMMIT -> commit(kind, condition);
            case ABORT -> abort(kind, condition);
            case CLOSE -> close(kind, condition);
            case PARTITIONS_FOR -> kind.isTemporary() || kind == ExceptionKind.SERVER_ERROR ? RETRY_CALL : STOP;
            case POLL -> poll(kind);
            case TRANSFORM -> kind == ExceptionKind.INVALID_RECORD ? STOP : abortAndReplay(condition);
        };
    }

    /** A new producer helps after fencing and after a temporary error. After any other error it would fail again. */
    private static Action init(ExceptionKind kind) {
        return switch (kind) {
            case TIMEOUT, INTERRUPTED, RETRIABLE, REFRESH_RETRIABLE -> RETRY_CALL;
            case OLD_PRODUCER_EPOCH, FENCED, ABORTABLE, SERVER_ERROR -> RECREATE;
            default -> STOP;
        };
    }

    private static Action begin(ExceptionKind kind, Condition condition) {
        return switch (kind) {
            case TIMEOUT, INTERRUPTED, RETRIABLE, REFRESH_RETRIABLE ->
                condition == Condition.COMPLETING || condition == Condition.UNUSABLE ? RECREATE : RETRY_CALL;
            case DUPLICATE_INSTANCE, CONFIGURATION, CLIENT_REJECTED -> STOP;
            case ILLEGAL_CALL, ILLEGAL_ARGUMENT -> illegalCall(condition);
            default -> RECREATE;
        };
    }

    private static Action inTransaction(Operation operation, ExceptionKind kind, Condition condition) {
        return switch (kind) {
            case FENCED, INVALID_PRODUCER_ID, COMMIT_PENDING -> RECREATE;
            // A partition leader reports an old epoch after a transaction timeout and after fencing. The abort shows
            // which it was. If a coordinator reports these errors, the producer is probably unusable.
            case OLD_PRODUCER_EPOCH, INVALID_TXN_STATE ->
                operation == Operation.SEND ? abortAndReplay(condition) : replayIfAborted(condition);
            case DUPLICATE_INSTANCE, INVALID_RECORD, CONFIGURATION, CLIENT_REJECTED -> STOP;
            case ILLEGAL_CALL, ILLEGAL_ARGUMENT -> illegalCall(condition);
            // A share consumer has no positions to reset.
            case RECREATED_TOPIC ->
                operation == Operation.SEND_OFFSETS && condition != Condition.UNUSABLE
                        ? ABORT_AND_RESET_POSITIONS
                        : abortAndReplay(condition);
            default -> abortAndReplay(condition);
        };
    }

    private static Action commit(ExceptionKind kind, Condition condition) {
        return switch (kind) {
            case TIMEOUT, INTERRUPTED, RETRIABLE, REFRESH_RETRIABLE ->
                switch (condition) {
                    case ABORTED -> ABORT_AND_REPLAY;
                    case UNUSABLE -> RECREATE;
                    case NEW, USABLE, COMPLETING -> RETRY_CALL;
                };
            case ABORTABLE, LOST_MEMBERSHIP, STALE_MEMBERSHIP, RECREATED_TOPIC -> abortAndReplay(condition);
            case DUPLICATE_INSTANCE, INVALID_RECORD, CONFIGURATION, CLIENT_REJECTED -> STOP;
            case FENCED, INVALID_PRODUCER_ID, COMMIT_PENDING -> RECREATE;
            case ILLEGAL_CALL -> illegalCall(condition);
            // KafkaProducer reports success if the coordinator answers the abort with UNKNOWN_PRODUCER_ID too, although
            // the transaction may have been committed.
            case OUT_OF_ORDER_SEQUENCE,
                    OLD_PRODUCER_EPOCH,
                    INVALID_TXN_STATE,
                    ILLEGAL_ARGUMENT,
                    SERVER_ERROR,
                    UNKNOWN -> replayIfAborted(condition);
        };
    }

    /** The caller can repeat an abort that timed out. After any other error the producer is unusable. */
    private static Action abort(ExceptionKind kind, Condition condition) {
        return switch (kind) {
            case TIMEOUT, INTERRUPTED -> condition == Condition.UNUSABLE ? RECREATE : RETRY_CALL;
            case CONFIGURATION, CLIENT_REJECTED -> STOP;
            case ILLEGAL_CALL -> illegalCall(condition);
            default -> RECREATE;
        };
    }

    /** If a close leaves a transaction open, the next producer with the same transactional id ends it. */
    private static Action close(ExceptionKind kind, Condition condition) {
        return kind.isTemporary() && condition == Condition.COMPLETING ? RECREATE : abort(kind, condition);
    }

    /** The consumer handles temporary errors and a lost membership in its next poll. All other errors are final. */
    private static Action poll(ExceptionKind kind) {
        boolean rejoins = kind == ExceptionKind.LOST_MEMBERSHIP || kind == ExceptionKind.STALE_MEMBERSHIP;
        return kind.isTemporary() || rejoins ? RETRY_CALL : STOP;
    }

    /**
     * The application called a method at the wrong time. If a commit or abort is unanswered, a new producer must end
     * it.
     */
    private static Action illegalCall(Condition condition) {
        return condition == Condition.COMPLETING || condition == Condition.UNUSABLE ? RECREATE : STOP;
    }

    /** The producer is probably usable. If it is not, the abort fails and asks for a new producer. */
    private static Action abortAndReplay(Condition condition) {
        return condition == Condition.UNUSABLE ? RECREATE : ABORT_AND_REPLAY;
    }

    /** The producer is probably unusable. Only a successful abort proves that it is usable. */
    private static Action replayIfAborted(Condition condition) {
        return condition == Condition.ABORTED ? ABORT_AND_REPLAY : RECREATE;
    }
}
