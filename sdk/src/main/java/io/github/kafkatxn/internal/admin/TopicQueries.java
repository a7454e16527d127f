package io.github.kafkatxn.internal.admin;

import static io.github.kafkatxn.internal.admin.Requests.mapOf;
import static io.github.kafkatxn.internal.admin.Requests.until;

import io.github.kafkatxn.internal.time.Deadline;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.CreatePartitionsOptions;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.DeleteRecordsOptions;
import org.apache.kafka.clients.admin.DeletedRecords;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;

/** The questions and changes of a {@link ClusterAdmin} that concern topics and their partitions. */
public final class TopicQueries {
    private final Requests requests;

    TopicQueries(Requests requests) {
        this.requests = requests;
    }

    /** {@return the names of all topics that the principal may describe} */
    public Answer<Set<String>> names(Deadline deadline) {
        return requests.one(
                deadline,
                admin -> admin.listTopics(until(deadline, new ListTopicsOptions()))
                        .names());
    }

    /** {@return the id and the partitions of each topic} */
    public Answers<String, TopicDescription> describe(Collection<String> topics, Deadline deadline) {
        return describe(topics, new DescribeTopicsOptions(), deadline);
    }

    public Answer<TopicDescription> describe(String topic, Deadline deadline) {
        return describe(List.of(topic), deadline).of(topic);
    }

    /** Also asks for the operations that the principal may perform. */
    public Answers<String, TopicDescription> describeWithAcls(Collection<String> topics, Deadline deadline) {
        return describe(topics, new DescribeTopicsOptions().includeAuthorizedOperations(true), deadline);
    }

    /**
     * {@return whether an answer of {@link #describeWithAcls} says that the principal lacks an operation} A list
     * without Describe says nothing, because the principal has just described the topic.
     */
    public static boolean denies(TopicDescription topic, AclOperation operation) {
        Set<AclOperation> allowed = topic.authorizedOperations();
        return allowed != null && allowed.contains(AclOperation.DESCRIBE) && !allowed.contains(operation);
    }

    private Answers<String, TopicDescription> describe(
            Collection<String> topics, DescribeTopicsOptions options, Deadline deadline) {
        return requests.many(
                topics,
                deadline,
                admin -> admin.describeTopics(Set.copyOf(topics), until(deadline, options))
                        .topicNameValues());
    }

    public Answers<String, Config> configs(Collection<String> topics, Deadline deadline) {
        return requests.configs(ConfigResource.Type.TOPIC, topics, deadline);
    }

    /** {@return the topics of these partitions} */
    public Answers<String, TopicDescription> describeTopicsOf(
            Collection<TopicPartition> partitions, Deadline deadline) {
        return describe(partitions.stream().map(TopicPartition::topic).collect(Collectors.toSet()), deadline);
    }

    /** {@return an offset of each partition; at once {@code UNAVAILABLE} for one without a leader} */
    public Answers<TopicPartition, Long> offsets(
            Collection<TopicPartition> partitions, OffsetSpec spec, IsolationLevel isolation, Deadline deadline) {
        return offsets(partitions, describeTopicsOf(partitions, deadline), spec, isolation, deadline);
    }

    /** For a caller that also needs the topics, or several offsets. */
    public Answers<TopicPartition, Long> offsets(
            Collection<TopicPartition> partitions,
            Answers<String, TopicDescription> topics,
            OffsetSpec spec,
            IsolationLevel isolation,
            Deadline deadline) {
        return new LeaderRequests(requests, topics, deadline).send(partitions, (admin, led) -> {
            var result = admin.listOffsets(mapOf(led, _ -> spec), until(deadline, new ListOffsetsOptions(isolation)));
            return mapOf(led, partition -> result.partitionResult(partition).thenApply(ListOffsetsResultInfo::offset));
        });
    }

    /** {@return the first offset of each partition after the deletion} */
    public Answers<TopicPartition, Long> deleteRecords(Map<TopicPartition, Long> before, Deadline deadline) {
        Map<TopicPartition, Long> cuts = Map.copyOf(before);
        var topics = describeTopicsOf(cuts.keySet(), deadline);
        return new LeaderRequests(requests, topics, deadline).send(cuts.keySet(), (admin, led) -> {
            var responses = admin.deleteRecords(
                            mapOf(led, partition -> RecordsToDelete.beforeOffset(cuts.getOrDefault(partition, 0L))),
                            until(deadline, new DeleteRecordsOptions()))
                    .lowWatermarks();
            return mapOf(
                    led,
                    partition ->
                            Objects.requireNonNull(responses.get(partition)).thenApply(DeletedRecords::lowWatermark));
        });
    }

    /** {@return the request, once the topic is created} A broker may learn of the topic a little later. */
    public Answer<NewTopic> create(NewTopic topic, Deadline deadline) {
        return requests.one(
                        deadline,
                        admin -> admin.createTopics(Set.of(topic), until(deadline, new CreateTopicsOptions()))
                                .all())
                .map(_ -> topic);
    }

    /** {@return the replication factor that the brokers would choose for this topic} Creates nothing. */
    public Answer<Integer> defaultReplicas(NewTopic topic, Deadline deadline) {
        return requests.one(
                deadline,
                admin -> admin.createTopics(
                                Set.of(topic), until(deadline, new CreateTopicsOptions().validateOnly(true)))
                        .replicationFactor(topic.name()));
    }

    /** {@return the new number of partitions} */
    public Answer<Integer> increasePartitions(String topic, int count, Deadline deadline) {
        return requests.one(
                        deadline,
                        admin -> admin.createPartitions(
                                        Map.of(topic, NewPartitions.increaseTo(count)),
                                        until(deadline, new CreatePartitionsOptions()))
                                .all())
                .map(_ -> count);
    }
}
