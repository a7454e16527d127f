package io.github.kafkatxn.internal.client;

/**
 * Decides which transactions have the waits of {@link Spacing}. This class has no thread and no clock; each time is in
 * nanoseconds.
 *
 * <p>A period with waits begins when the holds of recent transactions have cost clearly more than the waits would have.
 * But a slow response looks like a hold. So a period ends early if four transactions in a row gain nothing, or if
 * useless waits keep adding up, and the next one can begin about 50 transactions later. Otherwise it ends after at most
 * 512 transactions, and the holds must show again.
 */
final class SpacingPeriods {
    /** One transaction counts for at most this loss, so a single stall of the JVM or of a broker begins no period. */
    private static final long LARGEST_LOSS = 2 * Spacing.HOLD;

    private static final long ENOUGH_LOSS = 3 * Spacing.HOLD;

    // In transactions. A period is longer than the previous one if the holds return at once.
    static final int SHORTEST = 32;
    static final int LONGEST = 512;
    private static final int GROWTH = 4;

    /** A period ends after this many useless transactions in a row. The wake-ups may begin only with the third. */
    static final int USELESS = 4;

    /** It also ends when useless waits have wasted this time, because quick transactions can lie between them. */
    private static final long ENOUGH_WASTE = 2 * Spacing.LONGEST_WAIT;

    /** A quick transaction makes up for only this waste, because it may be quick without the waits, too. */
    private static final long LARGEST_GAIN = Spacing.HOLD / 2;

    /** The transactions without waits after that. Not more, because brokers are also slow while they warm up. */
    static final int REST = 48;

    private int nextLength = SHORTEST;
    private int left;
    private int uselessInARow;
    private long waste;
    private int restLeft;
    private long loss;

    // The transactions without waits that have caused the loss, and the sum of their delays.
    private int heldTransactions;
    private long heldDelays;

    boolean waits() {
        return left > 0;
    }

    /**
     * Counts a transaction.
     *
     * @param delay the longest time from a leader's first records to their response, with the wait; zero if no request
     *     of the transaction could show a hold
     * @param held how much of that time looks like holds
     * @param price the longest wait that the transaction has had, or omitted
     */
    void transactionEnded(long delay, long held, long price) {
        if (waits()) {
            endedWithWaits(delay, price);
        } else if (restLeft > 0) {
            restLeft--;
        } else {
            endedWithoutWaits(delay, held, price);
        }
    }

    private void endedWithoutWaits(long delay, long held, long price) {
        if (held > 0) {
            heldTransactions++;
            heldDelays += delay;
        }
        loss += Math.min(LARGEST_LOSS, held - price);
        if (loss <= 0) {
            forgetHolds();
        } else if (loss >= ENOUGH_LOSS) {
            left = nextLength;
            nextLength = Math.min(LONGEST, GROWTH * nextLength);
            uselessInARow = 0;
        }
    }

    private void endedWithWaits(long delay, long price) {
        if (delay > 0) {
            long gain = heldDelays / heldTransactions - delay;
            uselessInARow = gain > 0 ? 0 : uselessInARow + 1;
            // A stall is not the fault of the waits, so a transaction wastes at most their price.
            waste = Math.max(0, waste - Math.max(-price, Math.min(LARGEST_GAIN, gain)));
        }
        left--;
        if (uselessInARow == USELESS || waste >= ENOUGH_WASTE) {
            left = 0;
            restLeft = REST;
            forgetHolds();
        } else if (left == 0) {
            // These waits were useful, so about one more hold is enough.
            loss = ENOUGH_LOSS - Spacing.HOLD;
            heldTransactions = 0;
            heldDelays = 0;
        }
    }

    private void forgetHolds() {
        loss = 0;
        waste = 0;
        heldTransactions = 0;
        heldDelays = 0;
        nextLength = SHORTEST;
    }
}
