package io.github.kafkatxn.processor.internal.simulation;

import io.github.kafkatxn.processor.internal.core.LaneCore;
import io.github.kafkatxn.processor.internal.simulation.ModelBroker.Log;
import io.github.kafkatxn.processor.internal.simulation.ModelBroker.Nature;
import java.time.Duration;
import java.util.List;

/**
 * A backlog with scattered bad records. Nothing else fails, except that every transform may fail for a while in its
 * middle. Time passes quickly only while all threads wait, so a bound on it shows a stall.
 */
final class OrdinaryDay implements Day {
    static final int RECORDS = 400;

    /** Above the attempts of a record and the delay of a retry topic, and far below the guard's timed release. */
    private static final long LONGEST_STANDSTILL = Duration.ofSeconds(20).toNanos();

    /**
     * If an outage leaves a bad record first in each partition, no other record can run until one or two are released.
     */
    private static final long AFTER_OUTAGE = Duration.ofMinutes(4).toNanos();

    private static final int NEW_RECORDS = 5;
    private static final long OUTAGE = Duration.ofSeconds(20).toNanos();
    private static final long TICK = Duration.ofMillis(1).toNanos() / 10;

    private final World world;
    private final ModelBroker broker;
    private final boolean hasOutage;
    private int newRecords;
    private long seenEvents;
    private long seenCommits;
    private long lastProgress;
    private long pause = TICK;

    OrdinaryDay(World world, ModelBroker broker) {
        this.world = world;
        this.broker = broker;
        this.hasOutage = world.chance(30);
        int badPercent = world.oneOf(1, 20, 20);
        int keys = world.oneOf(1, 20, 250);
        // All records of every fifth key are bad, as those of a few customers can be.
        boolean hasBadKeys = keys == 20 && world.chance(60);
        // With a database, the worker checks the outputs before it stores them. Rejections come all at once, so moves
        // that never wait leave before a commit can blame them, and then need a later success.
        boolean mayBeInvalid = world.shape.transform() != World.Transform.DATABASE
                && (world.settings.countsMoves() || world.retryTopics.isEmpty());
        Nature bad = mayBeInvalid && world.chance(25) ? Nature.HAS_AN_INVALID_OUTPUT : Nature.FAILS_ITS_TRANSFORM;
        List<Log> logs = broker.logsOf(World.INPUT);
        for (int i = 0; i < RECORDS; i++) {
            byte[] key = {(byte) world.random.nextInt(keys)};
            boolean isBad = hasBadKeys ? key[0] % 5 == 0 : world.chance(badPercent);
            broker.append(world.oneOf(logs), key, new byte[10], isBad ? bad : Nature.GOOD);
        }
    }

    @Override
    public void passTime(SimulatedLane lane, boolean isBusy) {
        LaneCore core = lane.core;
        pause = world.events == seenEvents && !isBusy ? Math.min(2 * pause, LONGEST_STANDSTILL / 40) : TICK;
        seenEvents = world.events;
        world.now = Math.max(
                world.now + TICK, Math.min(world.now + pause, core.workers().nextTaskAt()));
        if (hasOutage && world.brokenUntil == 0 && broker.committedRecords > RECORDS / 10) {
            world.note("all transforms fail", "");
            world.brokenUntil = world.now + OUTAGE;
        }
        if (newRecords < NEW_RECORDS
                && world.brokenUntil > 0
                && world.now > Math.max(lastProgress, world.brokenUntil) + LONGEST_STANDSTILL / 2) {
            // The outage may have left only bad records. The guard needs a few successes to tell that it has ended.
            newRecords++;
            lastProgress = world.now;
            broker.append(broker.logsOf(World.INPUT).get(0), null, new byte[10], Nature.GOOD);
        }
        if (broker.committedRecords > seenCommits) {
            seenCommits = broker.committedRecords;
            lastProgress = world.now;
        }
        Promise.BAD_RECORDS_PASS.check(
                world.now - Math.max(lastProgress, world.brokenUntil)
                        < (world.brokenUntil > 0 ? AFTER_OUTAGE : LONGEST_STANDSTILL),
                "the lane stands still; suspended records",
                core.workers().suspendedRecords());
    }
}
