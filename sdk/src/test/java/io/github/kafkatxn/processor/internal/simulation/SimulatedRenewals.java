package io.github.kafkatxn.processor.internal.simulation;

import io.github.kafkatxn.processor.internal.core.LaneCore;
import io.github.kafkatxn.processor.internal.core.OffsetRenewals;
import io.github.kafkatxn.processor.internal.core.PartitionQueue;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;

/** Answers the questions of a lane about stable offsets. An answer can be late, missing, or of a former coordinator. */
final class SimulatedRenewals {
    private final Map<PartitionQueue, OffsetAndMetadata> answers = new LinkedHashMap<>();

    private final World world;
    private final ModelCluster cluster;
    private final OffsetRenewals renewals;
    private final Ledger ledger;

    SimulatedRenewals(World world, ModelCluster cluster, LaneCore core, Ledger ledger) {
        this.world = world;
        this.cluster = cluster;
        this.renewals = core.input().renewals();
        this.ledger = ledger;
    }

    void step() {
        if (!answers.isEmpty() && world.fault(70)) {
            return;
        }
        answers.forEach((queue, offset) -> {
            world.note("stable offset of " + queue, offset);
            renewals.answered(queue, offset, world.now);
        });
        answers.clear();
        renewals.takeQuestions(world.now).forEach(queue -> answers.put(queue, fetch(queue)));
    }

    private OffsetAndMetadata fetch(PartitionQueue queue) {
        ModelBroker.Log log = ledger.assignments.get(queue).log;
        ModelGroup group = cluster.group();
        if (world.fault(30)) {
            return group.offset(log, group.version - world.oneOf(1, 3, 10));
        }
        return cluster.coordinator().isStable(log) && !world.fault(10) ? group.offset(log, group.version) : null;
    }
}
