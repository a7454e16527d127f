package io.github.kafkatxn.bank;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Compares the receipts and the balances with the accepted transfers. All amounts are cents.
 *
 * @param in the sum of the transfers between existing accounts
 * @param out the sum of the receipts
 * @param lost money that is missing in receipts or in accounts
 * @param duplicated money that should not be in receipts or in accounts
 */
record Audit(long in, long out, long lost, long duplicated) {

    /** Calculates the result without any code of the bank. Each account has started with a balance of zero. */
    static Audit of(
            Map<String, Transfer> accepted, List<Map.Entry<String, Long>> receipts, Map<Integer, Long> balances) {
        Map<String, Long> surplus = new HashMap<>();
        balances.forEach((account, cents) -> surplus.put("account " + account, cents));
        receipts.forEach(receipt -> surplus.merge("receipt " + receipt.getKey(), receipt.getValue(), Long::sum));
        long in = 0;
        for (var each : accepted.entrySet()) {
            Transfer transfer = each.getValue();
            if (balances.containsKey(transfer.from()) && balances.containsKey(transfer.to())) {
                in += transfer.cents();
                surplus.merge("receipt " + each.getKey(), -transfer.cents(), Long::sum);
                surplus.merge("account " + transfer.from(), transfer.cents(), Long::sum);
                surplus.merge("account " + transfer.to(), -transfer.cents(), Long::sum);
            }
        }
        return new Audit(
                in,
                receipts.stream().mapToLong(Map.Entry::getValue).sum(),
                surplus.values().stream()
                        .mapToLong(cents -> Math.max(0, -cents))
                        .sum(),
                surplus.values().stream().mapToLong(cents -> Math.max(0, cents)).sum());
    }

    @Override
    public String toString() {
        return "money: in " + in + ", out " + out + ", lost " + lost + ", duplicated " + duplicated;
    }
}
