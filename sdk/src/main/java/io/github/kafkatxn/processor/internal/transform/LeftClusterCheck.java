package io.github.kafkatxn.processor.internal.transform;

import io.github.kafkatxn.processor.internal.cluster.AdminQueries;
import io.github.kafkatxn.processor.internal.settings.InputTopics;
import io.github.kafkatxn.processor.internal.shell.LaneContext;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigException;

/**
 * Stops an instance that reads a cluster from which its group has moved, for example after a rollback.
 *
 * <p>It examines all inputs. A retry topic that the old cluster has never used has no mark of its own, but its records
 * were copied too. And another region with the same database must get all its commands in one stop.
 */
record LeftClusterCheck(LaneContext lane, AdminQueries cluster, String topic) {

    /** {@return the reason for a stop, if the database has marked the id that an input has in this cluster} */
    Optional<ConfigException> refusal() {
        String group = lane.settings.groupId;
        Map<String, String> left = Objects.requireNonNull(
                        lane.settings.inputs.route(topic).databaseTransform())
                .leftTopicIds(group);
        if (left.isEmpty()) {
            return Optional.empty();
        }
        Map<String, String> commands = new TreeMap<>();
        cluster.topicIds(inputs(), cluster.deadline().remaining())
                .forEach((name, id) ->
                        id.map(each -> left.get(each.toString())).ifPresent(command -> commands.put(name, command)));
        if (commands.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                new ConfigException("The group " + group + " has moved away from the topics " + commands.keySet()
                        + " of this cluster, and may have applied their records in the other one. Check bootstrap.servers."
                        + " To move back, follow failover.md. Only if this cluster has records of its own, as in another"
                        + " region with the same database and group id, or if the transform skips booked ids, run `"
                        + String.join(" ", commands.values()) + "`"));
    }

    private Set<String> inputs() {
        InputTopics inputs = lane.settings.inputs;
        Set<String> names = new TreeSet<>(inputs.subscription());
        names.add(topic);
        cluster.admin().groups().offsets(lane.settings.groupId, cluster.deadline()).get().keySet().stream()
                .map(TopicPartition::topic)
                .filter(inputs::isMatched)
                .forEach(names::add);
        return names;
    }
}
