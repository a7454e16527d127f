package io.github.kafkatxn.processor.internal.simulation;

import io.github.kafkatxn.processor.internal.core.CommitRules;
import io.github.kafkatxn.processor.internal.core.CommitRules.Evidence;
import io.github.kafkatxn.processor.internal.core.LaneCore;
import io.github.kafkatxn.processor.internal.rules.FailureRules;
import java.util.List;
import java.util.stream.Stream;

/** One member of the group from its start to its end: a real core, and the threads around it. */
final class SimulatedLane {
    final LaneCore core;
    final Ledger ledger;
    final SimulatedInput input;
    final List<SimulatedWorker> workers;
    final List<SimulatedProducer> producers;
    private final World world;
    private final ModelCluster cluster;

    SimulatedLane(World world, ModelCluster cluster, int maxAttempts) {
        this.world = world;
        this.cluster = cluster;
        this.core = new LaneCore(world.settings, World.HEAP, world.throttle, world.random.split());
        this.ledger = new Ledger(world, core, cluster.group());
        this.input =
                new SimulatedInput(world, cluster, core, ledger, new SimulatedRenewals(world, cluster, core, ledger));
        FailureRules failures = new FailureRules(maxAttempts, true, thrown -> false);
        this.workers = Stream.generate(() -> new SimulatedWorker(world, core, ledger, failures))
                .limit(world.settings.workers())
                .toList();
        CommitRules commits = new CommitRules(
                world.shape.shareGroup() ? Evidence.NONE : Evidence.OFFSETS, 0, world.chance(30) ? ledger.lane : null);
        this.producers = Stream.of(0, 1)
                .map(number -> new SimulatedProducer(number, world, cluster, core, ledger, commits))
                .toList();
        producers.get(0).other = producers.get(1);
        producers.get(1).other = producers.get(0);
    }

    void checkState() {
        ledger.checkState();
        producers.forEach(SimulatedProducer::checkState);
    }

    void setPaused(boolean paused) {
        world.note(ledger.lane + " paused", paused);
        ledger.paused = paused;
        core.setPaused(paused, world.now);
    }

    /** {@return whether a stopping lane has finished its work} */
    boolean hasStopped() {
        boolean stopped = ledger.stopping && core.status().partitions().stream().noneMatch(core.status()::isWorkingOn);
        if (stopped && core.producers().commits()) {
            ledger.owned.forEach(ledger::checkFinished);
        }
        return stopped;
    }

    void kill() {
        producers.forEach(SimulatedProducer::kill);
        List.copyOf(ledger.owned).forEach(ledger::remove);
        cluster.group().remove(ledger.member);
        if (world.shape.shareGroup()) {
            // This stands for the transaction timeout, because a share group has no takeover.
            producers.forEach(producer -> cluster.coordinator().fence(producer.client.id));
        }
    }
}
