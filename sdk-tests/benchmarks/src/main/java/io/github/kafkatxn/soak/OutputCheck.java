package io.github.kafkatxn.soak;

import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * Counts the committed outputs of one copy of a program. Thread-safe.
 *
 * <p>No wait decides that a record is lost. It is lost if the reader has seen a record with the same key that the
 * program must have written later. Until then it is only late.
 */
final class OutputCheck {
    enum Harm {
        LOST,
        DOUBLED,
        REORDERED,
        STALLED,
        STOPPED;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    private final ProgramCopy copy;
    private final Set<OrderHalf> seen = new HashSet<>();
    private final Map<String, Integer> highestOfKey = new HashMap<>();
    private final SortedSet<Integer> doubled = new TreeSet<>();
    private final SortedSet<Integer> reordered = new TreeSet<>();
    private final List<String> stops = new ArrayList<>();

    /** For each request that is known to be committed, the first order that began after its commit. */
    private final Map<Integer, Integer> firstLaterOrder = new HashMap<>();

    private long longestGapMillis;
    private int lastPosition = -1;
    private int secondsWithoutProgress;
    private boolean stalled;
    private int stalls;
    private int stallPosition;

    /** The count of each harm at the end of the previous event. */
    private final Map<Harm, Integer> earlierHarms = new EnumMap<>(Harm.class);

    OutputCheck(ProgramCopy copy) {
        this.copy = copy;
    }

    ProgramCopy copy() {
        return copy;
    }

    /**
     * Counts a committed record.
     *
     * @param nextOrder an order that does not exist yet
     * @param gapMillis the time since the order of this record
     */
    synchronized void read(OrderHalf half, int nextOrder, long gapMillis) {
        if (!seen.add(half)) {
            doubled.add(half.order());
            return;
        }
        int highest = highestOfKey.merge(half.key(), half.order(), Math::max);
        if (highest > half.order() && copy.program().keepsOrder()) {
            reordered.add(half.order());
        }
        longestGapMillis = Math.max(longestGapMillis, gapMillis);
        committed(half.order(), nextOrder); // The other half must exist, even if the request has no answer.
    }

    /** Notes that the order is committed, before {@code nextOrder} exists. */
    synchronized void committed(int order, int nextOrder) {
        firstLaterOrder.putIfAbsent(order, nextOrder);
    }

    synchronized void stopped(String reason) {
        stops.add(reason);
    }

    /** {@return whether each key has an output of this order or a later one, or the copy has stalled or stopped} */
    synchronized boolean isDoneWith(int order) {
        return position() >= order || !isWorking();
    }

    synchronized boolean isWorking() {
        return !stalled && stops.isEmpty();
    }

    /** {@return how many of the orders from {@code from} until before {@code to} have both of their outputs} */
    synchronized int committedOrders(int from, int to) {
        return (int) IntStream.range(from, to)
                .filter(order -> seen.containsAll(OrderHalf.of(order)))
                .count();
    }

    /** Counts a second of waiting for this copy. A stall still counts if a later restart ends it. */
    synchronized void waitedOneSecond(int patience) {
        secondsWithoutProgress = position() > lastPosition ? 0 : secondsWithoutProgress + 1;
        lastPosition = position();
        if (!stalled && secondsWithoutProgress >= patience) {
            stalled = true;
            stalls++;
        }
        if (stalled) {
            stallPosition = lastPosition;
        }
    }

    /** The slowest key counts, so that one partition which stands still is a stall. */
    private int position() {
        return highestOfKey.size() < 2 * OrderHalf.ACCOUNTS ? -1 : Collections.min(highestOfKey.values());
    }

    synchronized void forgetGaps() {
        longestGapMillis = 0;
    }

    /**
     * Returns the result of an event, with the harms and the longest gap since the previous one. A stall that lasts is
     * no new harm. A stalled copy that has reached {@code nextOrder} works again, and can stall again.
     *
     * @param orders the committed orders of the event
     * @param nextOrder the first order after those of the event
     */
    synchronized CopyResult endEvent(int orders, int nextOrder, OptionalInt leastInputs) {
        Set<Harm> harms = EnumSet.noneOf(Harm.class);
        for (Harm harm : Harm.values()) {
            int count = count(harm);
            if (count > earlierHarms.getOrDefault(harm, 0)) {
                harms.add(harm);
            }
            earlierHarms.put(harm, count);
        }
        OptionalInt work = isWorking() ? OptionalInt.of(orders) : OptionalInt.empty();
        CopyResult result = new CopyResult(copy, harms, work, leastInputs, longestGapMillis);
        forgetGaps();
        stalled &= position() < nextOrder;
        return result;
    }

    private int count(Harm harm) {
        return switch (harm) {
            case LOST -> lost().size();
            case DOUBLED -> doubled.size();
            case REORDERED -> reordered.size();
            case STALLED -> stalls;
            case STOPPED -> stops.size();
        };
    }

    /** {@return one text for each harm, with its orders or its reasons, for the whole run} */
    synchronized List<String> harms() {
        List<String> harms = new ArrayList<>();
        for (Harm harm : Harm.values()) {
            if (count(harm) > 0) {
                Object details = switch (harm) {
                    case LOST -> lost();
                    case DOUBLED -> doubled;
                    case REORDERED -> reordered;
                    case STALLED -> "after order " + stallPosition;
                    case STOPPED -> stops;
                };
                harms.add(harm + " " + details);
            }
        }
        return harms;
    }

    private List<Integer> lost() {
        int highest = highestOfKey.values().stream().reduce(0, Math::max);
        return IntStream.range(0, highest)
                .filter(order -> OrderHalf.of(order).stream().anyMatch(this::isLost))
                .boxed()
                .toList();
    }

    private boolean isLost(OrderHalf half) {
        int later = copy.program().servesRequests()
                ? firstLaterOrder.getOrDefault(half.order(), Integer.MAX_VALUE)
                : half.order() + 1;
        return !seen.contains(half) && highestOfKey.getOrDefault(half.key(), -1) >= later;
    }
}
