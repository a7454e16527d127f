package io.github.kafkatxn.processor.internal.simulation;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * One run of one or two lanes: random steps with faults, and then steps without faults until everything is committed.
 */
final class LaneSimulation {
    private static final int STEPS_WITH_FAULTS = 3_000;
    private static final int STEPS_TO_FINISH = 400_000;

    /**
     * An {@link OrdinaryDay} limits the time without a commit, so its limit of steps only ends endless commits. Its
     * clock is slow while a partition has a backlog, so a wait for the guard's timed release can take millions of
     * steps.
     */
    private static final int STEPS_OF_AN_ORDINARY_DAY = 20_000_000;

    /** After this many steps, the threads get new speeds. So each of them is sometimes far behind the others. */
    private static final int STEPS_PER_MIX = 500;

    record Summary(long steps, long committedRecords, String lastSteps) {}

    private final long seed;
    private final int[] maxAttempts;
    private final World world;
    private final ModelCluster cluster;
    private final ModelBroker broker;
    private final List<Runnable> mix = new ArrayList<>();
    private final List<SimulatedLane> lanes = new ArrayList<>();
    private long steps;

    /**
     * How far each step advances the clock. With zero, dozens of transforms can start at the same instant, and the
     * guard cannot tell which of them began after a success. It then lets bad records wait, which is safe, but which an
     * {@link OrdinaryDay} counts as a standstill.
     */
    private long nanosPerStep;

    /** A steady stream with few rebalances. Most states of the commit protocol need many transactions in a row. */
    private boolean commitsOften;

    /** Null in a run with faults. */
    private Day day;

    LaneSimulation(World.Shape shape, long seed) {
        this(new World(shape, seed, 1, 3, 10, Integer.MAX_VALUE), seed, 1, 3, 3, 7);
    }

    private LaneSimulation(World world, long seed, int... maxAttempts) {
        this.seed = seed;
        this.world = world;
        this.maxAttempts = maxAttempts;
        this.cluster = ModelCluster.create(world);
        this.broker = cluster.broker();
    }

    /** Runs an {@link OrdinaryDay} with the limit of the README. */
    static Summary ordinaryDay(World.Shape shape, long seed) {
        LaneSimulation simulation = new LaneSimulation(new World(shape, seed, 10), seed, 1, 3, 3);
        return simulation.reportingFailures(simulation::runOrdinaryDay);
    }

    /** Runs a {@link FailingNeighbour} with the limit of the README. */
    static Summary failingNeighbour(World.Shape shape, FailingNeighbour.Failure failure, long seed) {
        LaneSimulation simulation = new LaneSimulation(new World(shape, seed, 10), seed, 1, 3, 3);
        return simulation.reportingFailures(() -> simulation.runFailingNeighbour(failure));
    }

    /** Runs a {@link PausedMember}. */
    static Summary pausedMember(World.Shape shape, PausedMember.Afterwards afterwards, long seed) {
        LaneSimulation simulation = new LaneSimulation(new World(shape, seed, 10), seed, 3);
        return simulation.reportingFailures(() -> simulation.runPausedMember(afterwards));
    }

    private void runPausedMember(PausedMember.Afterwards afterwards) {
        world.hasFaults = false;
        PausedMember member = new PausedMember(world, cluster, afterwards);
        day = member;
        start();
        member.pause(lanes.get(0));
        finish(STEPS_TO_FINISH);
    }

    private void runFailingNeighbour(FailingNeighbour.Failure failure) {
        world.hasFaults = false;
        FailingNeighbour neighbour = new FailingNeighbour(world, broker, failure);
        day = neighbour;
        start();
        while (!neighbour.hasEnded()) {
            Promise.INDEPENDENT_TOPICS.check(steps < STEPS_TO_FINISH, "the healthy topic has not finished", failure);
            step();
        }
    }

    Summary run() {
        return reportingFailures(this::runWithFaults);
    }

    private void runWithFaults() {
        commitsOften = world.chance(50);
        for (int i = world.oneOf(1, 2); i > 0; i--) {
            start();
        }
        while (steps < STEPS_WITH_FAULTS * (commitsOften ? 2L : 1L)) {
            step();
        }
        world.hasFaults = false;
        world.throttle.set(Double.POSITIVE_INFINITY, world.now);
        world.forbidden.clear();
        for (SimulatedLane lane : lanes) {
            lane.setPaused(false);
            lane.ledger.holds.resumeAll();
        }
        finish(STEPS_TO_FINISH);
        if (!world.shape.shareGroup()) {
            awaitRenewals();
        }
    }

    /** No record arrives any more, and yet the lanes commit each offset again. */
    private void awaitRenewals() {
        world.now += world.renewals.afterCommit().toNanos();
        long due = world.now;
        while (broker.logs.stream().anyMatch(log -> log.committedAt < due)) {
            Promise.LASTING_OFFSETS.check(
                    world.now - due < Duration.ofMinutes(10).toNanos(),
                    "an offset was not committed again",
                    world.renewals);
            // Most of this time is the wait after an assignment.
            world.now += world.renewals.afterAssignment().toNanos() / 2_000;
            step();
        }
    }

    private void runOrdinaryDay() {
        world.hasFaults = false;
        day = new OrdinaryDay(world, broker);
        nanosPerStep = 1_000;
        start();
        finish(STEPS_OF_AN_ORDINARY_DAY);
    }

    private void finish(int maxSteps) {
        while (!broker.hasNoLag()
                || !lanes.stream().allMatch(lane -> lane.core.status().isEmpty())
                || !lanes.stream().flatMap(lane -> lane.producers.stream()).allMatch(SimulatedProducer::isIdle)
                || !cluster.coordinator().hasWrittenAllMarkers()) {
            Promise.PROGRESS.check(steps < maxSteps, "the lane has not finished after the last fault", steps);
            step();
        }
        for (SimulatedLane lane : lanes) {
            Promise.PROGRESS.check(
                    !lane.core.workers().hasOutage() && lane.core.workers().delayedRecords() == 0,
                    "an empty lane reports waiting records",
                    lane.core.workers().delayedRecords());
        }
    }

    private Summary reportingFailures(Runnable run) {
        try {
            run.run();
            return new Summary(steps, broker.committedRecords, world.lastSteps());
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError(
                    "%s%n-Dsimulation.core.seed=%d, %s, step %d. %s. The last steps:%s"
                            .formatted(e.getMessage(), seed, world.shape, steps, world.settings, world.lastSteps()),
                    e);
        }
    }

    private void start() {
        lanes.add(new SimulatedLane(world, cluster, world.oneOf(maxAttempts)));
        chooseMix();
    }

    private void step() {
        if (steps++ % STEPS_PER_MIX == 0) {
            chooseMix();
        }
        world.now += nanosPerStep;
        world.oneOf(mix).run();
        lanes.forEach(SimulatedLane::checkState);
    }

    private void chooseMix() {
        mix.clear();
        for (SimulatedLane lane : lanes) {
            int share = lane.workers.size() > 5 ? 10 : commitsOften ? lane.workers.size() : 1;
            lane.workers.forEach(worker -> add(worker::step, world.fault(15) ? 0 : world.oneOf(10, 30) / share));
            lane.producers.forEach(
                    producer -> add(producer::step, world.fault(10) ? 0 : world.oneOf(5, 20) * (day == null ? 3 : 1)));
            add(() -> pollOrFinish(lane), commitsOften ? 15 : 5);
        }
        add(cluster.coordinator()::writeMarkers, day != null || world.fault(40) ? 3 : 20);
        add(cluster.coordinator()::deliverLateRequest, day == null ? world.oneOf(1, 5) : 0);
        add(day == null ? this::passTime : () -> day.passTime(lanes.get(0), isBusy()), world.oneOf(3, 10));
        if (world.hasFaults) {
            add(() -> broker.produce(commitsOften ? 2 : 40), commitsOften ? 8 : world.oneOf(1, 4));
            add(broker::replay, 1);
            add(this::truncate, world.oneOf(0, 3));
            add(() -> disturb(world.oneOf(lanes)), commitsOften ? world.oneOf(0, 0, 1) : world.oneOf(0, 1, 3));
        }
    }

    /** {@return whether a transform runs, or a poll of a consumer group has something to do} */
    private boolean isBusy() {
        Ledger ledger = lanes.get(0).ledger;
        return ledger.runningTasks > 0
                || (!world.shape.shareGroup()
                        && (ledger.owned.size() < broker.logs.size()
                                || ledger.owned.stream()
                                        .anyMatch(each -> each.position < each.log.end && day.needsPolls(each.log))));
    }

    private void add(Runnable step, int weight) {
        mix.addAll(Collections.nCopies(weight, step));
    }

    private void passTime() {
        int millis = commitsOften && world.fault(80)
                ? world.oneOf(3, 20)
                : world.fault(1) ? 6_000 : world.oneOf(1, 3, 20, 150, 500);
        world.now += Duration.ofMillis(millis).toNanos();
        if (!world.hasFaults
                && lanes.stream().anyMatch(lane -> lane.core.workers().suspendedRecords() > 0)
                && world.chance(10)) {
            // Faults can leave only bad records, which end with the guard's growing intervals. OrdinaryDay bounds the
            // time.
            world.now += Duration.ofMinutes(20).toNanos();
        }
    }

    private void pollOrFinish(SimulatedLane lane) {
        if (lane.hasStopped()) {
            restart(lane, "stop");
        } else {
            lane.input.poll();
        }
    }

    /** An unclean leader election removes committed records, so the next ones get the same offsets. */
    private void truncate() {
        ModelBroker.Log log = world.oneOf(broker.logsOf(World.INPUT));
        boolean isIdle = log.committed == log.end
                && !log.isTruncated
                && cluster.coordinator().isStable(log)
                && lanes.stream().allMatch(lane -> lane.ledger.hasCommittedAll(log));
        if (isIdle && log.end > 0) {
            broker.truncate(log, Math.max(0, log.end - world.oneOf(1, 2, 6)));
        }
    }

    private void disturb(SimulatedLane lane) {
        Ledger ledger = lane.ledger;
        if (ledger.paused || world.chance(10)) {
            lane.setPaused(!ledger.paused);
        } else if (!world.shape.shareGroup() && world.chance(ledger.holds.hasTopicHold() ? 40 : 15)) {
            ledger.holds.disturb(world.oneOf(broker.logs).partition.topic());
        } else if (world.chance(3)) {
            world.throttle.set(world.oneOf(List.of(50.0, 2_000.0, Double.POSITIVE_INFINITY)), world.now);
        } else if (world.chance(3)) {
            ledger.stop();
        } else if (world.chance(2)) {
            restart(lane, "crash");
        } else if (world.chance(10) && !world.shape.shareGroup() && !ledger.owned.isEmpty()) {
            ledger.requestDeadLetter(world.oneOf(ledger.owned));
        } else if (world.chance(10) && world.brokenUntil == 0) {
            world.note("all transforms fail", "");
            world.brokenUntil =
                    world.now + Duration.ofSeconds(world.oneOf(1, 10)).toNanos();
        } else if (world.chance(3) && broker.logsOf(World.INPUT).size() < 6) {
            world.note("partition added", broker.logs.size());
            broker.addPartition();
        } else if (world.chance(5) && !world.shape.shareGroup()) {
            String id = world.oneOf(lane.producers).client.id;
            world.note("fenced", id);
            cluster.coordinator().fence(id);
        } else if (world.shape.shareGroup() && world.chance(20)) {
            ledger.owned.stream()
                    .flatMap(delivery -> delivery.records.stream())
                    .filter(held -> world.chance(50))
                    .forEach(held -> cluster.coordinator().finishElsewhere(held.entry));
        } else {
            lane.input.rebalance();
        }
    }

    private void restart(SimulatedLane lane, String reason) {
        world.note("restart after a " + reason, lane.ledger.lane);
        lane.kill();
        lanes.remove(lane);
        start();
    }
}
