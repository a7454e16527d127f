package io.github.kafkatxn.soak;

import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.MemberDescription;
import org.apache.kafka.common.GroupState;

/**
 * How the input partitions of one copy are spread over its instances, as the group coordinator reports it.
 *
 * @param instances the running instances; each has one member in the group, once it has joined
 * @param ofMembers the input partitions of each member, without those of retry and replay topics
 * @param stable whether the group is outside a rebalance
 */
record GroupInputs(int instances, List<Integer> ofMembers, boolean stable) {
    static Map<ProgramCopy, GroupInputs> describe(Admin admin, List<ProgramCopy> copies, int instances)
            throws ExecutionException, InterruptedException {
        Map<ProgramCopy, GroupInputs> groups = new HashMap<>();
        for (ProgramCopy copy : copies) {
            ConsumerGroupDescription group = admin.describeConsumerGroups(List.of(copy.name()))
                    .all()
                    .get()
                    .values()
                    .iterator()
                    .next();
            List<Integer> inputs =
                    group.members().stream().map(member -> inputs(member, copy)).toList();
            groups.put(copy, new GroupInputs(instances, inputs, group.groupState() == GroupState.STABLE));
        }
        return groups;
    }

    private static int inputs(MemberDescription member, ProgramCopy copy) {
        return (int) member.assignment().topicPartitions().stream()
                .filter(partition -> partition.topic().equals(copy.input()))
                .count();
    }

    /** Between the two rounds of a cooperative rebalance, the group is stable, but some partitions have no owner. */
    boolean areSettled() {
        return stable
                && ofMembers.size() == instances
                && ofMembers.stream().mapToInt(Integer::intValue).sum() == SoakSetup.PARTITIONS;
    }

    boolean reachEachInstance() {
        return areSettled() && least() > 0;
    }

    /** {@return the input partitions of the least loaded instance} An instance outside the group has none. */
    int least() {
        return ofMembers.size() < instances ? 0 : Collections.min(ofMembers);
    }
}
