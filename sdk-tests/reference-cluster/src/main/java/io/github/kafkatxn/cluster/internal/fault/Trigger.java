package io.github.kafkatxn.cluster.internal.fault;

/**
 * The range of calls to which a rule applies. A call is a request or transaction that the rule selects.
 *
 * @param first the number of the first call, from 1
 * @param last the number of the last call
 */
record Trigger(int first, int last) {
    static final Trigger ONCE = new Trigger(1, 1);
    static final Trigger EVERY_TIME = new Trigger(1, Integer.MAX_VALUE);

    static Trigger times(int count) {
        return new Trigger(1, positive("times", count));
    }

    static Trigger onCall(int number) {
        return new Trigger(positive("onCall", number), number);
    }

    /** {@return the exception for a second choice, which would silently replace this one} */
    IllegalStateException alreadyChosen() {
        return new IllegalStateException(
                "the fault already applies " + this + ": call only one of once, times, onCall and everyTime");
    }

    boolean includes(int call) {
        return call >= first && call <= last;
    }

    private static int positive(String name, int value) {
        if (value < 1) {
            throw new IllegalArgumentException(name + "(" + value + "): it must be 1 or more");
        }
        return value;
    }

    @Override
    public String toString() {
        if (last == Integer.MAX_VALUE) {
            return "every time";
        }
        if (first == last) {
            return first == 1 ? "once" : "on call " + first;
        }
        return last + " times";
    }
}
