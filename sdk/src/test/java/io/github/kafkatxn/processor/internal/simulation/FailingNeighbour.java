package io.github.kafkatxn.processor.internal.simulation;

import io.github.kafkatxn.processor.internal.simulation.ModelBroker.Entry;
import io.github.kafkatxn.processor.internal.simulation.ModelBroker.Log;
import io.github.kafkatxn.processor.internal.simulation.ModelBroker.Nature;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;

/**
 * Two input topics receive records for some minutes. All records of one of them succeed. The other one fails, from its
 * start or later, and never recovers. Each healthy record must be committed within a few seconds.
 */
final class FailingNeighbour implements Day {
    enum Failure {
        ALL_TRANSFORMS_FAIL,
        ALL_OUTPUTS_ARE_INVALID,
        OUTAGE,
        NOT_AUTHORIZED,
        PAUSED,
        MISPLACED_RECORD,
        NO_TOPIC_ID,
        NO_START_OFFSET
    }

    private static final int ROUNDS = 8;
    private static final int RECORDS_PER_ROUND = 10;
    static final int RECORDS = ROUNDS * RECORDS_PER_ROUND;

    /** Some commit intervals and aborts, but less than the first timed release of the guard by far. */
    private static final long LONGEST_WAIT = Duration.ofSeconds(5).toNanos();

    private static final long TICK = Duration.ofMillis(1).toNanos() / 10;
    private static final long LONGEST_TICK = Duration.ofMillis(100).toNanos();

    private record Healthy(Entry entry, long appendedAt) {}

    private final World world;
    private final ModelBroker broker;
    private final Failure failure;
    private final int firstFailingRound;
    private final ArrayDeque<Healthy> open = new ArrayDeque<>();
    private int round;
    private long nextRound;
    private long seenEvents;
    private long pause = TICK;

    FailingNeighbour(World world, ModelBroker broker, Failure failure) {
        this.world = world;
        this.broker = broker;
        this.failure = failure;
        boolean atAssignment = failure == Failure.NO_TOPIC_ID || failure == Failure.NO_START_OFFSET;
        this.firstFailingRound = atAssignment ? 0 : world.oneOf(0, 1, 2);
        for (int i = world.oneOf(1, 3); i > 0; i--) {
            broker.addPartition(World.NEIGHBOUR);
        }
        if (failure == Failure.NO_TOPIC_ID) {
            world.undescribed.add(World.NEIGHBOUR);
        } else if (failure == Failure.NO_START_OFFSET) {
            world.leaderless.add(World.NEIGHBOUR);
        }
    }

    boolean hasEnded() {
        return round == ROUNDS && open.isEmpty();
    }

    @Override
    public boolean needsPolls(Log log) {
        return log.isInput();
    }

    @Override
    public void passTime(SimulatedLane lane, boolean isBusy) {
        open.removeIf(healthy -> healthy.entry.done);
        long longest = open.isEmpty() ? 20 * LONGEST_TICK : LONGEST_TICK;
        pause = world.events == seenEvents && !isBusy ? Math.min(2 * pause, longest) : TICK;
        seenEvents = world.events;
        // Time passes quickly while only the failing topic has work.
        world.now += open.isEmpty() && !isBusy ? longest / 2 : pause;
        if (round < ROUNDS && world.now >= nextRound) {
            append(lane);
            nextRound = world.now
                    + Duration.ofMillis(world.oneOf(1, 1, 300, 30_000)).toNanos();
            round++;
        }
        Healthy oldest = open.peek();
        if (oldest != null) {
            Promise.INDEPENDENT_TOPICS.check(
                    world.now - oldest.appendedAt < LONGEST_WAIT,
                    "a healthy record waits beside " + failure,
                    oldest.entry);
        }
    }

    private void append(SimulatedLane lane) {
        boolean fails = round >= firstFailingRound;
        if (fails && failure == Failure.NOT_AUTHORIZED) {
            world.forbidden.add(World.NEIGHBOUR);
        } else if (fails && failure == Failure.PAUSED) {
            lane.ledger.holds.setPaused(World.NEIGHBOUR, true);
        }
        lane.ledger.holds.hasOperator = false;
        for (int i = 0; i < RECORDS_PER_ROUND; i++) {
            open.add(new Healthy(append(World.INPUT, Nature.GOOD), world.now));
            append(World.NEIGHBOUR, fails ? nature() : Nature.GOOD).isMisplaced =
                    fails && failure == Failure.MISPLACED_RECORD && i == 1;
        }
    }

    private Entry append(String topic, Nature nature) {
        List<Log> logs = broker.logsOf(topic);
        return broker.append(world.oneOf(logs), new byte[] {(byte) world.random.nextInt(20)}, new byte[10], nature);
    }

    private Nature nature() {
        return switch (failure) {
            case ALL_TRANSFORMS_FAIL -> Nature.FAILS_ITS_TRANSFORM;
            // With a database, the worker checks the outputs before it stores them.
            case ALL_OUTPUTS_ARE_INVALID ->
                world.shape.transform() == World.Transform.DATABASE
                        ? Nature.FAILS_ITS_TRANSFORM
                        : Nature.HAS_AN_INVALID_OUTPUT;
            case OUTAGE -> Nature.NEEDS_AN_UNAVAILABLE_SYSTEM;
            default -> Nature.GOOD;
        };
    }
}
