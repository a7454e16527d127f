package io.github.kafkatxn.internal.client;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Decides when the first records of a transaction may leave for each leader. This class has no thread and no clock;
 * each time is a value of {@code System.nanoTime()}.
 *
 * <p>With transaction version 2, each leader asks the coordinator to add its own partitions. The coordinator refuses
 * while it completes the previous transaction, and while it writes the partitions of another leader. The leader then
 * holds the records for 20 ms. It is quicker to wait for the few writes of the coordinator. So the first leader waits
 * for the {@link CoordinatorPause}, and each further leader for the response of the previous one, or for a short gap.
 *
 * <p>The pause is shorter than 12 ms, or than 20 ms if the brokers are far away, and the time that the application
 * needs between two transactions counts towards it. A gap lasts at most 8 ms, and no leader waits longer than 100 ms.
 *
 * <p>An idle coordinator finishes a transaction only when its broker handles another request. So if the pause alone
 * does not help, the producer sends up to two Metadata requests for no topic during it, and one whenever the first
 * leader has not answered after 10 ms.
 *
 * <p>Nothing waits unless the {@link SpacingPeriods} say so.
 */
final class Spacing {
    /** The default of {@code add.partitions.to.txn.retry.backoff.ms}. */
    static final long HOLD = TimeUnit.MILLISECONDS.toNanos(20);

    /** The default of {@code add.partitions.to.txn.retry.backoff.max.ms}. No leader holds a request for longer. */
    static final long LONGEST_WAIT = TimeUnit.MILLISECONDS.toNanos(100);

    /** A distant leader answers long after the coordinator has added its partitions. */
    static final long LONGEST_GAP = TimeUnit.MILLISECONDS.toNanos(8);

    /** A leader needs as long as this many EndTxn requests: the coordinator writes, and then the leader. */
    private static final int ENDS_IN_A_RESPONSE = 2;

    private static final int ENDS_IN_A_GAP = 6;
    private static final int WAKE_UPS = 2;

    /** A larger request may be slow because of its size, so it is no evidence of a hold. */
    static final int SMALL_BYTES = 64 << 10;

    private enum Stage {
        WAITING,
        ADMITTED,
        SENT,
        ANSWERED
    }

    /** The first request of the open transaction to one leader. */
    private static final class Turn {
        final long wantedAt;
        Stage stage = Stage.WAITING;
        boolean followsPause;
        boolean isEvidence;
        long waited;
        long sentAt;

        Turn(long wantedAt) {
            this.wantedAt = wantedAt;
        }
    }

    private final SpacingPeriods periods = new SpacingPeriods();
    private final CoordinatorPause pause = new CoordinatorPause();
    private final Map<String, Turn> turns = new HashMap<>();

    /** Only transaction version 2 ends a transaction here. */
    private boolean hasEnded;

    private long endedAt;
    private int wakeUpsLeft;

    /**
     * The request that follows the pause is unanswered. If its leader holds it, the coordinator may fall asleep before
     * it has finished. The leader's next attempt would then only wake it, and be held again.
     */
    private boolean wakesDuringHold;

    private long middleOfHold;

    // Of the open transaction.
    private int admitted;
    private int unanswered;
    private long freeAt;
    private long delay;
    private long held;
    private long price;

    boolean waits() {
        return periods.waits();
    }

    /** {@return how long the records of this leader must still wait} After zero, the leader has had its turn. */
    long untilTurn(String leader, long now) {
        if (!hasEnded) {
            return 0;
        }
        Turn turn = turns.computeIfAbsent(leader, _ -> new Turn(now));
        if (turn.stage != Stage.WAITING) {
            return 0;
        }
        boolean mayCollide = admitted == 0 || unanswered > 0;
        long untilFree = mayCollide ? Math.max(0, freeAt - now) : 0;
        long wait = Math.min(untilFree, turn.wantedAt + LONGEST_WAIT - now);
        if (waits() && wait > 0) {
            return wait;
        }
        turn.stage = Stage.ADMITTED;
        turn.followsPause = admitted == 0;
        turn.isEvidence = mayCollide;
        turn.waited = now - turn.wantedAt;
        admitted++;
        unanswered++;
        wakeUpsLeft = 0;
        if (waits()) {
            price = Math.max(price, turn.waited);
            freeAt = now + gap(ENDS_IN_A_GAP);
        } else {
            // The times that the leaders would have had with waits.
            price = Math.max(price, untilFree);
            freeAt = now + untilFree + gap(ENDS_IN_A_RESPONSE);
        }
        return 0;
    }

    private long gap(int ends) {
        return Math.min(LONGEST_GAP, ends * pause.usualEnd());
    }

    /** {@return whether the next produce request to this leader is the one that {@link #sent} must hear of} */
    boolean awaitsRequest(String leader) {
        Turn turn = turns.get(leader);
        return turn != null && turn.stage == Stage.ADMITTED;
    }

    void sent(String leader, int bytes, long now) {
        Turn turn = turns.get(leader);
        if (turn != null && turn.stage == Stage.ADMITTED) {
            turn.stage = Stage.SENT;
            turn.sentAt = now;
            if (turn.followsPause && waits() && pause.length() > 0) {
                wakesDuringHold = true;
                middleOfHold = now + HOLD / 2;
            }
            turn.isEvidence = (turn.isEvidence || waits()) && bytes <= SMALL_BYTES;
        }
    }

    /** A produce request has ended, also by a lost connection. */
    void answered(String leader, long now) {
        Turn turn = turns.get(leader);
        if (turn == null || turn.stage != Stage.SENT) {
            return;
        }
        turn.stage = Stage.ANSWERED;
        unanswered--;
        wakesDuringHold &= !turn.followsPause;
        if (!turn.isEvidence) {
            return;
        }
        long took = now - turn.sentAt;
        boolean wasHeld = took >= pause.usualEnd() + HOLD * 9 / 10;
        delay = Math.max(delay, turn.waited + took);
        if (wasHeld) {
            // The leaders hold their requests at the same time, so only the longest hold delays the transaction.
            held = Math.max(held, took - pause.usualEnd());
        }
        if (turn.followsPause && waits()) {
            if (wasHeld) {
                pause.wasTooShort();
            } else if (turn.waited > 0) {
                pause.wasLongEnough();
            }
        }
    }

    /** The coordinator has decided a transaction of version 2, and has needed this long for EndTxn. */
    void ended(long took, long now) {
        pause.endTook(took);
        periods.transactionEnded(delay, held, price);
        turns.clear();
        wakesDuringHold = false;
        hasEnded = true;
        endedAt = now;
        admitted = 0;
        unanswered = 0;
        freeAt = now + pause.length();
        delay = 0;
        held = 0;
        price = 0;
        wakeUpsLeft = waits() && pause.needsWakeUps() && pause.length() > 0 ? WAKE_UPS : 0;
    }

    /** {@return how long until the next wake-up of the coordinator; {@code Long.MAX_VALUE} if none follows} */
    long untilWakeUp(long now) {
        if (wakeUpsLeft == 0) {
            return wakesDuringHold ? Math.max(0, middleOfHold - now) : Long.MAX_VALUE;
        }
        int number = WAKE_UPS - wakeUpsLeft + 1;
        return Math.max(0, endedAt + pause.length() * number / (WAKE_UPS + 1) - now);
    }

    /** The wake-up that was due has been sent or omitted. */
    void wokeUp() {
        wakeUpsLeft = Math.max(0, wakeUpsLeft - 1);
        wakesDuringHold = false;
    }
}
