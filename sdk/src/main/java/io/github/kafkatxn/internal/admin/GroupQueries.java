package io.github.kafkatxn.internal.admin;

import static io.github.kafkatxn.internal.admin.Requests.mapOf;
import static io.github.kafkatxn.internal.admin.Requests.until;

import io.github.kafkatxn.internal.time.Deadline;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.DescribeConsumerGroupsOptions;
import org.apache.kafka.clients.admin.DescribeShareGroupsOptions;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.clients.admin.ListGroupsOptions;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsOptions;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.ShareGroupDescription;
import org.apache.kafka.clients.admin.SharePartitionOffsetInfo;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.UnstableOffsetCommitException;

/** The questions and changes of a {@link ClusterAdmin} that concern consumer groups and share groups. */
public final class GroupQueries {
    /** Whether open transactions contain the offsets of partitions. One without an answer is in neither set. */
    public record Stability(Set<TopicPartition> stable, Set<TopicPartition> unstable) {}

    private final Requests requests;

    GroupQueries(Requests requests) {
        this.requests = requests;
    }

    /** {@return the groups that the principal may describe} Fails unless each broker answers. */
    public Answer<Collection<GroupListing>> list(Deadline deadline) {
        return requests.one(
                deadline,
                admin -> admin.listGroups(until(deadline, new ListGroupsOptions()))
                        .all());
    }

    /** Like {@link #list}, but leaves out the groups of the brokers that do not answer. */
    public Answer<Collection<GroupListing>> listAvailable(Deadline deadline) {
        return requests.one(
                deadline,
                admin -> admin.listGroups(until(deadline, new ListGroupsOptions()))
                        .valid());
    }

    /** With {@code withAcls}, also asks for the operations that the principal may perform. */
    public Answer<ConsumerGroupDescription> describe(String group, boolean withAcls, Deadline deadline) {
        var options = until(deadline, new DescribeConsumerGroupsOptions().includeAuthorizedOperations(withAcls));
        return requests.many(
                        Set.of(group),
                        deadline,
                        admin -> admin.describeConsumerGroups(Set.of(group), options)
                                .describedGroups())
                .of(group);
    }

    /** With {@code withAcls}, also asks for the operations that the principal may perform. */
    public Answer<ShareGroupDescription> describeShareGroup(String group, boolean withAcls, Deadline deadline) {
        var options = until(deadline, new DescribeShareGroupsOptions().includeAuthorizedOperations(withAcls));
        return requests.many(
                        Set.of(group),
                        deadline,
                        admin -> admin.describeShareGroups(Set.of(group), options)
                                .describedGroups())
                .of(group);
    }

    /** {@return all committed offsets of a consumer group} An open transaction may be about to replace them. */
    public Answer<Map<TopicPartition, OffsetAndMetadata>> offsets(String group, Deadline deadline) {
        return fetch(Set.of(group), new ListConsumerGroupOffsetsSpec(), false, deadline)
                .of(group)
                .map(GroupQueries::withoutNulls);
    }

    /** {@return the committed offsets of several groups for these partitions} */
    public Answers<String, Map<TopicPartition, OffsetAndMetadata>> offsets(
            Collection<String> groups, Collection<TopicPartition> partitions, Deadline deadline) {
        var fetched = fetch(groups, new ListConsumerGroupOffsetsSpec().topicPartitions(partitions), false, deadline);
        return requests.derive(groups, deadline, group -> fetched.of(group).map(GroupQueries::withoutNulls));
    }

    /**
     * {@return the committed offset of each partition, or empty if it has none} A partition is {@code UNAVAILABLE}
     * while an open transaction contains its offset; {@link ClusterAdmin#repeat} waits for that transaction.
     */
    public Answers<TopicPartition, Optional<OffsetAndMetadata>> stableOffsets(
            String group, Collection<TopicPartition> partitions, Deadline deadline) {
        var spec = new ListConsumerGroupOffsetsSpec().topicPartitions(List.copyOf(partitions));
        var fetched = fetch(partitions.isEmpty() ? Set.of() : Set.of(group), spec, true, deadline);
        return requests.derive(
                partitions,
                deadline,
                partition -> fetched.of(group).map(offsets -> {
                    // The client leaves out such a partition. Without an offset, the value is null.
                    if (!offsets.containsKey(partition)) {
                        throw new UnstableOffsetCommitException("an open transaction still contains offsets of "
                                + partition + " for the group " + group);
                    }
                    return Optional.ofNullable(offsets.get(partition));
                }));
    }

    /** {@return which of the offsets the coordinator calls unstable} A former coordinator may have answered. */
    public Answer<Stability> stability(String group, Collection<TopicPartition> partitions, Deadline deadline) {
        return stableOffsets(group, partitions, deadline).settled().map(answers -> {
            Set<TopicPartition> unstable = new HashSet<>();
            answers.forEach((partition, answer) -> {
                if (answer.failure().orElse(null) instanceof UnstableOffsetCommitException) {
                    unstable.add(partition);
                }
            });
            return new Stability(answers.values().keySet(), unstable);
        });
    }

    private Answers<String, Map<TopicPartition, OffsetAndMetadata>> fetch(
            Collection<String> groups, ListConsumerGroupOffsetsSpec spec, boolean stable, Deadline deadline) {
        var options = until(deadline, new ListConsumerGroupOffsetsOptions().requireStable(stable));
        return requests.many(groups, deadline, admin -> {
            var result = admin.listConsumerGroupOffsets(mapOf(groups, _ -> spec), options);
            return mapOf(groups, result::partitionsToOffsetAndMetadata);
        });
    }

    /**
     * {@return the start offset and the lag of each partition; empty without a start offset} Needs kafka-clients 4.2.
     */
    public Answer<Map<TopicPartition, Optional<SharePartitionOffsetInfo>>> shareOffsets(
            String group, Deadline deadline) {
        var options = until(deadline, new ListShareGroupOffsetsOptions());
        return requests.one(
                        deadline,
                        admin -> admin.listShareGroupOffsets(Map.of(group, new ListShareGroupOffsetsSpec()), options)
                                .partitionsToOffsetInfo(group))
                .map(offsets -> mapOf(offsets.keySet(), partition -> Optional.ofNullable(offsets.get(partition))));
    }

    /** {@return the partitions that a share group has read} Works with older versions of kafka-clients too. */
    public Answer<Set<TopicPartition>> sharePartitions(String group, Deadline deadline) {
        var options = until(deadline, new ListShareGroupOffsetsOptions());
        return requests.one(
                        deadline,
                        admin -> admin.listShareGroupOffsets(Map.of(group, new ListShareGroupOffsetsSpec()), options)
                                .all())
                .map(all -> Objects.requireNonNull(all.get(group)).keySet());
    }

    /** {@return the settings of a group} The group need not exist. */
    public Answer<GroupConfig> config(String group, Deadline deadline) {
        return requests.configs(ConfigResource.Type.GROUP, Set.of(group), deadline)
                .of(group)
                .map(config -> {
                    Map<String, String> values = new HashMap<>();
                    config.entries().stream()
                            .filter(entry -> entry.value() != null)
                            .forEach(entry ->
                                    values.put(entry.name(), entry.value().trim()));
                    Set<String> chosen = config.entries().stream()
                            .filter(entry -> entry.source() == ConfigEntry.ConfigSource.DYNAMIC_GROUP_CONFIG)
                            .map(ConfigEntry::name)
                            .collect(Collectors.toUnmodifiableSet());
                    return new GroupConfig(group, Map.copyOf(values), chosen);
                });
    }

    /** {@return the changes, once the controller has stored them} A broker applies them a little later. */
    public Answer<Map<String, String>> alterConfig(String group, Map<String, String> changes, Deadline deadline) {
        Collection<AlterConfigOp> operations = changes.entrySet().stream()
                .map(each ->
                        new AlterConfigOp(new ConfigEntry(each.getKey(), each.getValue()), AlterConfigOp.OpType.SET))
                .toList();
        var request = Map.of(new ConfigResource(ConfigResource.Type.GROUP, group), operations);
        return requests.one(
                        deadline,
                        admin -> admin.incrementalAlterConfigs(request, until(deadline, new AlterConfigsOptions()))
                                .all())
                .map(_ -> changes);
    }

    private static Map<TopicPartition, OffsetAndMetadata> withoutNulls(Map<TopicPartition, OffsetAndMetadata> offsets) {
        Map<TopicPartition, OffsetAndMetadata> present = new HashMap<>(offsets);
        present.values().removeIf(Objects::isNull);
        return present;
    }
}
