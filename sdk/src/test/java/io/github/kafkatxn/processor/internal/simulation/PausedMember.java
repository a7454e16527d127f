package io.github.kafkatxn.processor.internal.simulation;

import io.github.kafkatxn.processor.internal.core.Times;
import io.github.kafkatxn.processor.internal.simulation.ModelBroker.Nature;
import java.time.Duration;

/**
 * The process of a member of a share group stands still during a transaction, for longer than its locks last. A broker
 * confirms the renewal of a finished record, so only a refused transaction shows the member which records are stale.
 */
final class PausedMember implements Day {
    static final int HELD_RECORDS = 600;
    static final int NEW_RECORDS = 20;

    /** Transactions of 10 records would need 60. */
    private static final int MOST_STALE_TRANSACTIONS = 12;

    private static final long TICK = Duration.ofMillis(1).toNanos() / 10;

    /** The situation that the member finds when it continues. */
    enum Afterwards {
        OTHERS_HAVE_FINISHED,
        /** A transaction with all stale records would time out. */
        OTHERS_HAVE_FINISHED_AND_OUTPUTS_ARE_SLOW,
        NO_OTHER_MEMBER
    }

    private final World world;
    private final ModelCluster cluster;
    private final Afterwards afterwards;

    PausedMember(World world, ModelCluster cluster, Afterwards afterwards) {
        this.world = world;
        this.cluster = cluster;
        this.afterwards = afterwards;
        world.maxAcquired = HELD_RECORDS;
    }

    /** Lets the lane transform its records and begin a transaction, which the coordinator aborts during the pause. */
    void pause(SimulatedLane lane) {
        append(HELD_RECORDS);
        while (lane.ledger.owned.size() < HELD_RECORDS) {
            lane.input.poll();
        }
        while (!lane.ledger.hasFinishedAcquiredRecords()) {
            world.oneOf(lane.workers).step();
        }
        while (cluster.coordinator().openIds().isEmpty()) {
            world.oneOf(lane.producers).step();
        }
        world.now += Duration.ofSeconds(40).toNanos();
        cluster.coordinator().openIds().forEach(cluster.coordinator()::fence);
        if (afterwards != Afterwards.NO_OTHER_MEMBER) {
            lane.ledger.owned.forEach(
                    delivery -> cluster.coordinator().finishElsewhere(delivery.records.element().entry));
        }
        if (afterwards == Afterwards.OTHERS_HAVE_FINISHED_AND_OUTPUTS_ARE_SLOW) {
            world.nanosPerOutput = Duration.ofMillis(world.oneOf(10, 25)).toNanos();
        }
        append(NEW_RECORDS);
    }

    private void append(int records) {
        ModelBroker broker = cluster.broker();
        for (int i = 0; i < records; i++) {
            broker.append(world.oneOf(broker.logsOf(World.INPUT)), null, new byte[10], Nature.GOOD);
        }
    }

    @Override
    public void passTime(SimulatedLane lane, boolean isBusy) {
        long next = lane.producers.stream()
                .mapToLong(SimulatedProducer::wakesAt)
                .min()
                .orElseThrow();
        world.now = isBusy || next == Times.NEVER ? world.now + TICK : Math.max(world.now + TICK, next);
        Promise.PROGRESS.check(
                lane.ledger.staleTransactions <= MOST_STALE_TRANSACTIONS,
                "gives up its stale records too slowly; records left",
                lane.ledger.owned.size());
    }
}
