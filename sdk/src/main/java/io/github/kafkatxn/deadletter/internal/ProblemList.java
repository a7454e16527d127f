package io.github.kafkatxn.deadletter.internal;

import io.github.kafkatxn.deadletter.LetterProblems;
import io.github.kafkatxn.deadletter.LetterProblems.Problem;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * Counts the problems of one call, and keeps the first ones of each reason. Old records of another framework must not
 * hide a letter that was not sent. But if all problems have one reason, that reason gets the whole list.
 */
final class ProblemList {
    private static final int KEPT = 100;

    /** The records of other programs in the state topic do no harm. */
    private static final int KEPT_OF_STATE_TOPIC = 10;

    enum Reason {
        STATE_TOPIC,
        DAMAGED_STATE,
        UNREADABLE,
        MISPLACED,
        OTHER_TOPIC,
        MAYBE_REPLAYED,
        NO_TARGET,
        NOT_SENT
    }

    private record Kept(Reason reason, Problem problem) {}

    private final String deadLetterTopic;
    private final String stateTopic;
    private final List<Kept> first = new ArrayList<>();
    private final Map<Reason, Integer> shares = new EnumMap<>(Reason.class);
    private long count;

    ProblemList(LetterSettings settings) {
        this.deadLetterTopic = settings.deadLetterTopic();
        this.stateTopic = settings.stateTopic();
    }

    void ofLetter(LetterId id, Reason reason, String text) {
        add(reason, KEPT, new Problem(deadLetterTopic, id.partition(), id.offset(), id.toString(), text));
    }

    void ofStateTopic(long offset, String text) {
        add(Reason.STATE_TOPIC, KEPT_OF_STATE_TOPIC, new Problem(stateTopic, 0, offset, null, text));
    }

    private void add(Reason reason, int limit, Problem problem) {
        count++;
        int share = shares.getOrDefault(reason, 0);
        if (share < limit && (first.size() < KEPT || dropOneOfLargestShare(share + 1))) {
            first.add(new Kept(reason, problem));
            shares.put(reason, share + 1);
        }
    }

    private boolean dropOneOfLargestShare(int above) {
        var largest = Collections.max(shares.entrySet(), Map.Entry.comparingByValue());
        if (largest.getValue() <= above) {
            return false;
        }
        first.remove(first.stream().map(Kept::reason).toList().lastIndexOf(largest.getKey()));
        shares.put(largest.getKey(), largest.getValue() - 1);
        return true;
    }

    LetterProblems result() {
        return new LetterProblems(count, first.stream().map(Kept::problem).toList());
    }
}
