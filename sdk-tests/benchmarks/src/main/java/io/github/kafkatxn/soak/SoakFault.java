package io.github.kafkatxn.soak;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.stream.Stream;

/**
 * One fault.
 *
 * @param seconds how long a broker or the second instance stays away
 */
record SoakFault(Kind kind, int seconds) {
    enum Kind {
        /** A broker gets SIGSTOP, and later SIGCONT. */
        FREEZE,
        /** A broker shuts down, and starts again. */
        STOP,
        /** A broker gets SIGKILL, and starts again. */
        KILL,
        /** The first instance of all programs gets SIGKILL, and starts again. */
        CRASH,
        /** A second instance joins each group. */
        JOIN,
        /** The second instance gets SIGSTOP, and later SIGCONT. */
        ZOMBIE,
        /** The second instance stops. */
        LEAVE
    }

    /** Reads a text such as {@code freeze20} or {@code crash}. */
    static SoakFault parse(String text) {
        String name = text.replaceFirst("[0-9]+$", "");
        return new SoakFault(
                SoakOptions.named(Kind.class, name), Integer.parseInt("0" + text.substring(name.length())));
    }

    /** {@return endless rounds of all faults} A round begins with the long freeze, so that each short run has one. */
    static Stream<SoakFault> rounds(Random random) {
        return Stream.generate(() -> round(random)).flatMap(List::stream);
    }

    private static List<SoakFault> round(Random random) {
        List<SoakFault> round = new ArrayList<>(List.of(
                new SoakFault(Kind.FREEZE, random.nextInt(5, 15)),
                new SoakFault(Kind.STOP, 0),
                new SoakFault(Kind.KILL, 0),
                new SoakFault(Kind.CRASH, 0),
                new SoakFault(Kind.JOIN, 0)));
        Collections.shuffle(round, random);
        round.addFirst(new SoakFault(Kind.FREEZE, random.nextInt(15, 39)));
        round.add(new SoakFault(Kind.ZOMBIE, 50)); // longer than Kafka's session of 45 s
        round.add(new SoakFault(Kind.LEAVE, 0));
        return round;
    }

    boolean hitsBroker() {
        return kind == Kind.FREEZE || kind == Kind.STOP || kind == Kind.KILL;
    }

    @Override
    public String toString() {
        return kind.name().toLowerCase(Locale.ROOT) + (seconds == 0 ? "" : Integer.toString(seconds));
    }
}
