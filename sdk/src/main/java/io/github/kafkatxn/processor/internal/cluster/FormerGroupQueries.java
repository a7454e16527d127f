package io.github.kafkatxn.processor.internal.cluster;

import io.github.kafkatxn.internal.admin.Answer;
import io.github.kafkatxn.internal.admin.Answer.Kind;
import io.github.kafkatxn.processor.internal.rules.RetryOwnership;
import io.github.kafkatxn.processor.internal.rules.RetryOwnership.FormerGroups;
import io.github.kafkatxn.processor.internal.shell.Clock;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.TopicPartition;

/**
 * Asks the brokers how far the former groups have processed a partition, and whether they still read it. Never waits.
 */
public final class FormerGroupQueries {
    private record Progress(boolean reads, long committed) {
        static final Progress NONE = new Progress(false, -1);
    }

    private final RetryOwnership ownership;
    private final AdminQueries cluster;
    private final Clock clock;

    public FormerGroupQueries(RetryOwnership ownership, AdminQueries cluster, Clock clock) {
        this.ownership = ownership;
        this.cluster = cluster;
        this.clock = clock;
    }

    /**
     * {@return a report about the named groups, and about all other former groups that the principal may describe}
     * After two renamings, the second group can have finished the records of the first one.
     */
    public CompletableFuture<FormerGroups> report(TopicPartition partition, Set<String> named) {
        return cluster.admin()
                .groups()
                .list(cluster.deadline())
                .future()
                .thenCompose(listed -> report(partition, named, listed));
    }

    private CompletableFuture<FormerGroups> report(
            TopicPartition partition, Set<String> named, Collection<GroupListing> listed) {
        Set<String> groups = new HashSet<>(named);
        Set<String> shareGroups = new HashSet<>();
        for (GroupListing listing : listed) {
            if (ownership.isFormer(listing.groupId())) {
                groups.add(listing.groupId());
                if (listing.type().equals(Optional.of(GroupType.SHARE))) {
                    shareGroups.add(listing.groupId());
                }
            }
        }
        Map<String, CompletableFuture<Progress>> answers = new HashMap<>();
        for (String group : groups) {
            if (!shareGroups.contains(group)) {
                Answer<Progress> answer = progress(group, partition);
                answers.put(
                        group,
                        (named.contains(group) ? answer : answer.orIf(Kind.NOT_ALLOWED, Progress.NONE)).future());
            }
        }
        return CompletableFuture.allOf(answers.values().toArray(CompletableFuture<?>[]::new))
                .thenApply(_ -> {
                    long committed = answers.values().stream()
                            .mapToLong(answer -> answer.join().committed)
                            .max()
                            .orElse(-1);
                    String reader = answers.entrySet().stream()
                            .filter(answer -> answer.getValue().join().reads)
                            .map(Map.Entry::getKey)
                            .findAny()
                            .orElse(null);
                    return new FormerGroups(groups, shareGroups, committed, reader, clock.nanos());
                });
    }

    /** Asks for the members first. Otherwise a member could commit and leave between the two requests. */
    private Answer<Progress> progress(String group, TopicPartition partition) {
        var groups = cluster.admin().groups();
        return groups.describe(group, false, cluster.deadline())
                .map(description -> reads(description, partition))
                .orIf(Kind.MISSING, false)
                .then(reads -> groups.stableOffsets(group, List.of(partition), cluster.deadline())
                        .of(partition)
                        .map(offset -> new Progress(
                                reads, offset.map(OffsetAndMetadata::offset).orElse(-1L))));
    }

    /** During a rebalance, any member may receive the partition. */
    private static boolean reads(ConsumerGroupDescription group, TopicPartition partition) {
        return group.members().stream()
                .anyMatch(member -> group.groupState() != GroupState.STABLE
                        || member.assignment().topicPartitions().contains(partition));
    }
}
