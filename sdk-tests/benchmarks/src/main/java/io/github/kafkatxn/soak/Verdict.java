package io.github.kafkatxn.soak;

import io.github.kafkatxn.soak.OutputCheck.Harm;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalDouble;
import java.util.OptionalInt;

/**
 * Compares the copies of a program with those of its control, in one event.
 *
 * @param control the copies of the control that have the same replicas
 */
record Verdict(SoakSetup setup, List<CopyResult> own, List<CopyResult> control) {
    private static final double MIN_SHARE_OF_ORDERS = 0.8;

    /**
     * A difference of so many orders is chance. An account skips its orders while it has an open request, so a pool
     * that ends an outage a moment after its control misses one or two orders of each account.
     */
    private static final int CHANCE_ORDERS = 2 * OrderHalf.ACCOUNTS;

    /** {@return why the program is worse than its control; empty if it is not} */
    List<String> reasons() {
        List<String> reasons = new ArrayList<>();
        for (Harm harm : Harm.values()) {
            if (hasMore(harm)) {
                reasons.add(harm.toString());
            }
        }
        if (commitsTooFewOrders()) {
            reasons.add("too few orders");
        }
        if (leastInputs().equals(OptionalInt.of(0))) {
            reasons.add("an instance without an input");
        }
        return reasons;
    }

    /** Compares the shares of the copies. With three replicas of each topic, a control excuses no harm. */
    private boolean hasMore(Harm harm) {
        long excused = setup == SoakSetup.THREE ? 0 : harmed(control, harm);
        return harmed(own, harm) * control.size() > excused * own.size();
    }

    private boolean commitsTooFewOrders() {
        double expected = controlOrders().orElse(0);
        double committed = orders().orElse(expected);
        return committed < MIN_SHARE_OF_ORDERS * expected && expected - committed > CHANCE_ORDERS;
    }

    long harmed(Harm harm) {
        return harmed(own, harm);
    }

    /** {@return the committed orders of an average copy that still works} */
    OptionalDouble orders() {
        return averageOrders(own);
    }

    OptionalDouble controlOrders() {
        return averageOrders(control);
    }

    /** {@return the input partitions of the least loaded instance of all copies} */
    OptionalInt leastInputs() {
        return own.stream().flatMapToInt(copy -> copy.leastInputs().stream()).min();
    }

    private static long harmed(List<CopyResult> copies, Harm harm) {
        return copies.stream().filter(copy -> copy.harms().contains(harm)).count();
    }

    private static OptionalDouble averageOrders(List<CopyResult> copies) {
        return copies.stream().flatMapToInt(copy -> copy.orders().stream()).average();
    }
}
