package io.github.kafkatxn.processor.internal.simulation;

import io.github.kafkatxn.processor.WaitReason;
import io.github.kafkatxn.processor.internal.core.Hold;
import io.github.kafkatxn.processor.internal.core.LaneCore;
import io.github.kafkatxn.processor.internal.core.PartitionQueue;
import io.github.kafkatxn.processor.internal.simulation.Ledger.Assignment;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** Begins and ends the holds of a lane, as its thread and an operator do, and checks that the status shows them. */
final class SimulatedHolds {
    /** Whether an operator releases the partitions that misplaced records hold. */
    boolean hasOperator = true;

    private final World world;
    private final LaneCore core;
    private final Map<PartitionQueue, Assignment> assignments;
    private final Set<String> paused = new TreeSet<>();

    SimulatedHolds(World world, LaneCore core, Map<PartitionQueue, Assignment> assignments) {
        this.world = world;
        this.core = core;
        this.assignments = assignments;
    }

    boolean hasTopicHold() {
        return !paused.isEmpty() || !world.forbidden.isEmpty();
    }

    void disturb(String topic) {
        if (hasTopicHold() && world.chance(80)) {
            world.note("all topics are allowed", "");
            world.forbidden.clear();
            resumeAll();
        } else if (world.chance(50)) {
            setPaused(topic, true);
        } else {
            world.note("forbidden", topic);
            world.forbidden.add(topic);
        }
    }

    void setPaused(String topic, boolean pause) {
        if (pause ? paused.add(topic) : paused.remove(topic)) {
            world.note(pause ? "topic paused" : "topic resumed", topic);
        }
        core.status().setPaused(topic, pause, world.now);
    }

    void resumeAll() {
        List.copyOf(paused).forEach(topic -> setPaused(topic, false));
    }

    /** {@return whether the brokers refuse a fetch or the offset} The lane then holds the topic. */
    boolean isRefused(PartitionQueue queue) {
        String topic = queue.partition.topic();
        boolean refused = world.forbidden.contains(topic);
        if (refused) {
            world.note("refused", queue);
            core.input().reading().deny(List.of(topic), world.now);
            setDenied(topic, true);
        }
        return refused;
    }

    private void setDenied(String topic, boolean denied) {
        assignments.values().stream()
                .filter(each -> each.log.partition.topic().equals(topic))
                .forEach(each -> each.denied = denied);
    }

    /** Ends the holds whose causes have ended. */
    void update(Assignment assignment) {
        String topic = assignment.log.partition.topic();
        if (core.input().reading().deniedTopics().contains(topic) && !world.forbidden.contains(topic)) {
            world.note("allowed", topic);
            core.input().reading().allow(List.of(topic), world.now);
            setDenied(topic, false);
        }
        if (assignment.misplaced && hasOperator && !world.fault(50)) {
            long offset = core.status().progress(assignment.queue).offset();
            boolean released = core.status().releaseAsDeadLetter(assignment.queue, offset);
            Promise.SAFE_OFFSETS.check(
                    !released || assignment.log.entries.get(offset).isMisplaced, "released another record", offset);
            assignment.misplaced = !released;
        }
    }

    boolean stopsTransforms(Assignment assignment) {
        return assignment.denied || paused.contains(assignment.log.partition.topic());
    }

    void checkStatus(Assignment assignment) {
        WaitReason expected = null;
        if (assignment.denied) {
            expected = WaitReason.NOT_AUTHORIZED;
        } else if (stopsTransforms(assignment)) {
            expected = WaitReason.PAUSED;
        } else if (assignment.misplaced
                && core.status().oldest(assignment.queue).isEmpty()) {
            expected = WaitReason.MISPLACED_RECORD;
        }
        WaitReason shown =
                core.status().hold(assignment.queue).map(Hold::reason).orElse(null);
        Promise.VISIBLE_WAITS.check(shown == expected, "shows another hold than its own", assignment.queue);
    }
}
