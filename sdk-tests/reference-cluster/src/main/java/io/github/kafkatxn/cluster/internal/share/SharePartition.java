package io.github.kafkatxn.cluster.internal.share;

import io.github.kafkatxn.cluster.internal.log.LedPartition;
import io.github.kafkatxn.cluster.internal.node.EventLoop;
import io.github.kafkatxn.cluster.internal.share.ShareStateShard.Stored;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * A share partition on its leader, which tracks the delivery state of its records. An acknowledgement takes effect once
 * the share coordinator has stored it. The coordinator does not store which member has acquired a record. Only the
 * node's thread may use this class.
 */
public final class SharePartition {
    private final List<Runnable> watchers = new ArrayList<>();
    private final Set<PreparedAcknowledgements> beingStaged = new LinkedHashSet<>();
    private final SharePartitionKey key;
    private final LedPartition led;
    private final EventLoop loop;
    private final ShareSettings settings;
    private final ShareStatePersister persister;
    private final Consumer<SharePartition> onFenced;
    private final int stateEpoch;
    private final InFlightWindow window;
    private final LockTimer locks;
    private boolean fenced;

    SharePartition(
            SharePartitionKey key,
            LedPartition led,
            EventLoop loop,
            ShareSettings settings,
            ShareStatePersister persister,
            Stored stored,
            long start,
            Consumer<SharePartition> onFenced) {
        this.key = key;
        this.led = led;
        this.loop = loop;
        this.settings = settings;
        this.persister = persister;
        this.onFenced = onFenced;
        this.stateEpoch = stored.stateEpoch();
        this.window = new InFlightWindow(start, stored.batches());
        this.locks = new LockTimer(loop, window, this::releaseExpired);
    }

    /** {@return the key of this share partition} */
    public SharePartitionKey key() {
        return key;
    }

    /**
     * {@return whether this instance must no longer be used, because another one replaces it here or on another node}
     */
    public boolean isFenced() {
        return fenced;
    }

    /**
     * {@return whether acknowledgements are being staged} Until the share coordinator has answered, this instance must
     * stay loaded: a newly loaded one could deliver the same records to another member.
     */
    boolean isStaging() {
        return !beingStaged.isEmpty();
    }

    LedPartition led() {
        return led;
    }

    /**
     * Adds a listener for records that may have become available.
     *
     * @param watcher the listener
     */
    public void watch(Runnable watcher) {
        watchers.add(watcher);
    }

    /**
     * Removes a listener.
     *
     * @param watcher the listener
     */
    public void unwatch(Runnable watcher) {
        watchers.remove(watcher);
    }

    /**
     * Returns how many bytes a member could read now, without acquiring records.
     *
     * @param maxBytes the maximum number of bytes
     * @return the number of bytes
     */
    public int readable(int maxBytes) {
        long first = Math.max(window.nextAvailable(), led.log().startOffset());
        boolean full = first >= window.end() && window.size() >= settings.maxLocks();
        return full || fenced
                ? 0
                : led.log()
                        .read(first, maxBytes, settings.readCommitted(), true)
                        .sizeInBytes();
    }

    /**
     * Acquires available records for a member.
     *
     * @param limits the member and its limits
     * @return the acquired records
     */
    public ShareAcquiredRecords acquire(ShareAcquiredRecords.Limits limits) {
        if (fenced) {
            return ShareAcquiredRecords.EMPTY;
        }
        RecordAcquisition acquisition = new RecordAcquisition(window, led.log(), settings, limits, loop.millis());
        ShareAcquiredRecords acquired = acquisition.run();
        locks.arm();
        return acquired;
    }

    /**
     * Acknowledges records for a member. If one of the acknowledgements is invalid, none takes effect.
     *
     * @param memberId the member id
     * @param batches the acknowledgements, which {@link Acknowledgement#invalidReason} has checked
     * @param done receives NONE or the error
     */
    public void acknowledge(String memberId, List<Acknowledgement> batches, Consumer<Errors> done) {
        AcknowledgementCheck.Result checked =
                AcknowledgementCheck.check(window, memberId, batches, settings.deliveryLimit());
        if (checked.error() != Errors.NONE) {
            done.accept(checked.error());
            return;
        }
        if (!checked.renewed().isEmpty() && !settings.isRenewEnabled()) {
            done.accept(Errors.INVALID_RECORD_STATE);
            return;
        }
        checked.renewed().forEach(entry -> entry.renew(loop.millis() + settings.lockMs()));
        writeThenApply(checked.changes(), null, done, error -> {
            if (error == Errors.NONE) {
                checked.changes().forEach((offset, change) -> entry(offset).moveTo(change.state()));
            }
        });
    }

    /**
     * Prepares acknowledgements in a transaction: checks them, and allows no other change to their records until the
     * caller stages or discards them.
     *
     * @param memberId the member id
     * @param producer the producer of the transaction
     * @param batches the acknowledgements, which {@link Acknowledgement#invalidReason} has checked
     * @return the prepared acknowledgements
     */
    public PreparedAcknowledgements prepare(String memberId, TxnProducer producer, List<Acknowledgement> batches) {
        AcknowledgementCheck.Result checked = AcknowledgementCheck.checkInTransaction(
                window, memberId, producer, batches, settings.deliveryLimit(), loop.millis());
        checked.changes().keySet().forEach(offset -> entry(offset).beginChange(RecordState.TX_PENDING));
        return new PreparedAcknowledgements(this, producer, checked.changes(), checked.error());
    }

    void stage(PreparedAcknowledgements prepared, Consumer<Errors> done) {
        beingStaged.add(prepared);
        writeThenApply(prepared.changes(), prepared.producer(), done, error -> {
            beingStaged.remove(prepared);
            if (error == Errors.NONE) {
                prepared.changes().forEach((offset, change) -> {
                    if (change.staged() != null) {
                        entry(offset).stage(change.staged());
                    }
                });
                prepared.marker().ifPresent(this::endTransaction);
            }
        });
    }

    void discard(PreparedAcknowledgements prepared) {
        if (!fenced) {
            prepared.changes().keySet().forEach(offset -> entry(offset).endChange());
            releaseExpired();
        }
    }

    /** Applies a transaction marker. Applying it again has no effect. */
    void endTransaction(StatePartitionMarker marker) {
        beingStaged.forEach(prepared -> prepared.onMarker(marker));
        window.offsets().values().forEach(entry -> {
            StagedAcknowledgement staged = entry.staged();
            if (staged != null && staged.isEndedBy(marker)) {
                if (marker.commit()) {
                    entry.moveTo(staged.target());
                } else {
                    entry.unstage(loop.millis() + staged.remainingLockMs());
                }
            }
        });
        stateChanged();
    }

    /**
     * Releases the records that a member has acquired. Acknowledgements that it has staged in a transaction stay
     * staged.
     *
     * @param memberId the member id
     */
    public void release(String memberId) {
        List<Long> released = new ArrayList<>();
        window.offsets().forEach((offset, entry) -> {
            if (entry.isAcquiredBy(memberId)) {
                entry.moveTo(AckType.stateAfterRelease(entry.deliveryCount(), settings.deliveryLimit()));
                released.add(offset);
            }
        });
        persist(released);
    }

    /**
     * The current delivery state of a record.
     *
     * @param offset the offset
     * @param state the delivery state
     * @param memberId the member that has acquired the record, else empty
     * @param deliveryCount the number of deliveries
     * @param staged the staged acknowledgement of a TX_PENDING record, else null
     */
    public record View(
            long offset,
            RecordState state,
            String memberId,
            int deliveryCount,
            @Nullable StagedAcknowledgement staged) {}

    /** {@return the offset of the first record that is neither acknowledged nor archived} */
    public long startOffset() {
        return window.start();
    }

    /** {@return the delivery state of all records in the window, in the order of their offsets} */
    public List<View> view() {
        List<View> views = new ArrayList<>();
        window.offsets()
                .forEach((offset, entry) -> views.add(
                        new View(offset, entry.state(), entry.memberId(), entry.deliveryCount(), entry.staged())));
        return views;
    }

    /** Stops using this instance. The listeners are notified, so that waiting fetches end. */
    void fence() {
        fenced = true;
        locks.cancel();
        List.copyOf(watchers).forEach(Runnable::run);
    }

    private InFlightRecord entry(long offset) {
        InFlightRecord entry = window.get(offset);
        if (entry == null) {
            throw new IllegalStateException("offset " + offset + " of " + key + " is not in flight");
        }
        return entry;
    }

    /** Writes changes to the share coordinator, then applies them. */
    private void writeThenApply(
            Map<Long, StateBatch> changes,
            @Nullable TxnProducer producer,
            Consumer<Errors> done,
            Consumer<Errors> afterWrite) {
        if (changes.isEmpty()) {
            afterWrite.accept(Errors.NONE);
            locks.arm();
            done.accept(Errors.NONE);
            return;
        }
        changes.forEach((offset, change) -> entry(offset).beginChange(change.state()));
        persister.write(key, window.toStateChange(stateEpoch, led.leaderEpoch(), changes), producer, error -> {
            if (!fenced) {
                changes.keySet().forEach(offset -> entry(offset).endChange());
                afterWrite.accept(error);
                if (isFencing(error)) {
                    onFenced.accept(this);
                } else {
                    releaseExpired();
                    stateChanged();
                }
            }
            done.accept(toClient(error));
        });
    }

    /**
     * Writes changes that this leader has already applied. It does not wait for the result, so the next leader may not
     * know them.
     */
    private void persist(List<Long> offsets) {
        if (!offsets.isEmpty()) {
            Map<Long, StateBatch> changes = new TreeMap<>();
            for (long offset : offsets) {
                InFlightRecord entry = entry(offset);
                changes.put(offset, new StateBatch(offset, offset, entry.state(), entry.deliveryCount(), null));
            }
            persister.write(key, window.toStateChange(stateEpoch, led.leaderEpoch(), changes), null, error -> {
                if (!fenced && isFencing(error)) {
                    onFenced.accept(this);
                }
            });
            stateChanged();
        }
    }

    private static boolean isFencing(Errors error) {
        return switch (error) {
            case FENCED_LEADER_EPOCH,
                    FENCED_STATE_EPOCH,
                    INVALID_REQUEST,
                    GROUP_ID_NOT_FOUND,
                    UNKNOWN_TOPIC_OR_PARTITION -> true;
            default -> false;
        };
    }

    private static Errors toClient(Errors error) {
        return switch (error) {
            case FENCED_LEADER_EPOCH, FENCED_STATE_EPOCH -> Errors.NOT_LEADER_OR_FOLLOWER;
            case INVALID_REQUEST -> Errors.UNKNOWN_TOPIC_OR_PARTITION;
            default -> error;
        };
    }

    private void stateChanged() {
        window.advance();
        locks.arm();
        List.copyOf(watchers).forEach(Runnable::run);
    }

    private void releaseExpired() {
        long now = loop.millis();
        List<Long> expired = new ArrayList<>();
        window.offsets().forEach((offset, entry) -> {
            if (entry.isLocked() && entry.lockedUntil() <= now) {
                entry.moveTo(AckType.stateAfterRelease(entry.deliveryCount(), settings.deliveryLimit()));
                expired.add(offset);
            }
        });
        persist(expired);
    }
}
