package io.github.kafkatxn.soak;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.stream.Stream;

/**
 * A fault, or an event of an ordinary day.
 *
 * @param time the seconds that a broker or the second instance stays away; for {@code SLOW}, the milliseconds that each
 *     request is late
 */
record SoakEvent(Kind kind, int time) {
    private static final int MAX_DELAY_MILLIS = 2_500;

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
        /** Each group grows to three instances. Then each instance in turn stops, and a new one starts. */
        DEPLOY,
        /** All instances but the first one stop. */
        LEAVE,
        /** The brokers are healthy, but each request of a program reaches them late. */
        SLOW
    }

    /** Reads a text such as {@code freeze20} or {@code crash}. */
    static SoakEvent parse(String text) {
        String name = text.replaceFirst("[0-9]+$", "");
        Kind kind = SoakOptions.named(Kind.class, name);
        int usualTime = kind == Kind.SLOW ? MAX_DELAY_MILLIS : 0;
        return new SoakEvent(kind, name.equals(text) ? usualTime : Integer.parseInt(text.substring(name.length())));
    }

    /** {@return endless rounds of all events} A round begins with the long freeze, so that each short run has one. */
    static Stream<SoakEvent> rounds(Random random) {
        return Stream.generate(() -> round(random)).flatMap(List::stream);
    }

    private static List<SoakEvent> round(Random random) {
        List<SoakEvent> round = new ArrayList<>(List.of(
                new SoakEvent(Kind.FREEZE, random.nextInt(5, 15)),
                new SoakEvent(Kind.STOP, 0),
                new SoakEvent(Kind.KILL, 0),
                new SoakEvent(Kind.CRASH, 0),
                new SoakEvent(Kind.JOIN, 0)));
        Collections.shuffle(round, random);
        round.addFirst(new SoakEvent(Kind.FREEZE, random.nextInt(15, 39)));
        round.add(new SoakEvent(Kind.ZOMBIE, 50)); // longer than Kafka's session of 45 s
        round.add(new SoakEvent(Kind.DEPLOY, 0));
        round.add(new SoakEvent(Kind.LEAVE, 0));
        round.add(new SoakEvent(Kind.SLOW, random.nextInt(1_000, MAX_DELAY_MILLIS + 1)));
        return round;
    }

    boolean hitsBroker() {
        return kind == Kind.FREEZE || kind == Kind.STOP || kind == Kind.KILL;
    }

    @Override
    public String toString() {
        return kind.name().toLowerCase(Locale.ROOT) + (time == 0 ? "" : Integer.toString(time));
    }
}
