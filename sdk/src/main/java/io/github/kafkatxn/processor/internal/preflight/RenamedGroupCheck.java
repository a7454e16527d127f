package io.github.kafkatxn.processor.internal.preflight;

import io.github.kafkatxn.internal.time.Deadline;
import io.github.kafkatxn.processor.DatabaseTransform;
import io.github.kafkatxn.result.PreflightProblem;
import io.github.kafkatxn.result.PreflightProblem.Severity;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigException;

/**
 * Detects a new group that is about to apply a topic to a database to which another group has applied it. Positions
 * belong to a group, so a renamed group would apply each record again. One processor has one instance. Thread-safe.
 *
 * <p>A group with any position is not new. Two services that share a database meet each new topic one after the other,
 * and the second must not stop. So the check covers all topics of a database before the first record, whose position
 * would hide a rename.
 *
 * <p>A renamed group takes the positions of its former groups. If one of them starts again, as in the rollback of a
 * deployment, it is then the new group, and stops. Deleting the positions would leave the renamed group without
 * protection until its first record.
 */
public final class RenamedGroupCheck {
    /** The prefix of each refusal. */
    public static final String RENAMED = "The group id seems to have changed. ";

    private static final int MAX_THREADS = 16;

    private final String group;
    private final Predicate<String> isFormerGroup;
    private final Predicate<String> isOtherGroup;
    private final Function<String, Optional<DatabaseTransform<?, ?>>> databaseOf;
    private final GroupHandover handover;
    private final Set<String> passedTopics = ConcurrentHashMap.newKeySet();
    private final Set<DatabaseTransform<?, ?>> passedTransforms = ConcurrentHashMap.newKeySet();

    /**
     * @param topics the input topics that this group takes over from former groups
     * @param taken the positions that each former group loses
     * @param given the positions that this group gets
     */
    private record Verdict(
            Set<String> topics,
            Optional<String> refusal,
            Map<String, Map<TopicIdPartition, Long>> taken,
            Map<TopicIdPartition, Long> given) {
        static Verdict withoutHandover(Optional<String> refusal) {
            return new Verdict(Set.of(), refusal, Map.of(), Map.of());
        }
    }

    /** @param databaseOf the transform of an input topic; empty for other topics, and without a database */
    public RenamedGroupCheck(
            String group,
            Predicate<String> isFormerGroup,
            Predicate<String> isOtherGroup,
            Function<String, Optional<DatabaseTransform<?, ?>>> databaseOf,
            GroupHandover handover) {
        this.group = group;
        this.isFormerGroup = isFormerGroup;
        this.isOtherGroup = isOtherGroup;
        this.databaseOf = databaseOf;
        this.handover = handover;
    }

    /** The topic was deleted. */
    public void forget(String topic) {
        passedTopics.remove(topic);
    }

    /**
     * Must return before the processor applies a record of the topic. Queries the database until the topic has passed
     * once, and throws the exception of a failed query.
     *
     * @throws ConfigException if this group could apply the records of another group again
     */
    public void require(String topic) {
        if (passedTopics.contains(topic)) {
            return;
        }
        databaseOf.apply(topic).ifPresent(database -> {
            Set<String> groups = database.groupsWithPositions(topic);
            boolean hasFormer = groups.stream().anyMatch(this::isFormer);
            if (groups.contains(group)
                    && (!hasFormer || database.handedOverTopicIds(group).isEmpty())) {
                return;
            }
            if (!passedTransforms.contains(database) || hasFormer) {
                require(database);
            }
            // A former group that still has positions in other topics does not look new.
            database.requireNotHandedOver(group, topic);
        });
        passedTopics.add(topic);
    }

    /** The same for all topics that the processor applies to the database of this transform. */
    public void require(DatabaseTransform<?, ?> database) {
        Verdict verdict;
        do {
            verdict = judge(database);
            if (verdict.refusal.isPresent()) {
                throw new ConfigException(verdict.refusal.get());
            }
            // Another lane or instance may have taken the positions meanwhile, or a former group has started again.
        } while (!verdict.taken.isEmpty() && !database.handOver(verdict.taken, verdict.topics, group, verdict.given));
        passedTransforms.add(database);
        passedTopics.addAll(verdict.topics);
    }

    /**
     * Starts to check the databases of these topics. The queries run on other threads, because each can wait forever
     * for a connection.
     *
     * @return waits for the problems, at most until the deadline
     */
    Supplier<List<PreflightProblem>> start(Set<String> topics, Deadline deadline) {
        Map<String, FutureTask<Optional<PreflightProblem>>> checks = new TreeMap<>();
        Set<DatabaseTransform<?, ?>> transforms = new HashSet<>();
        for (String topic : new TreeSet<>(topics)) {
            databaseOf
                    .apply(topic)
                    .filter(transforms::add)
                    .ifPresent(database -> checks.put(
                            topic,
                            new FutureTask<>(() -> judge(database)
                                    .refusal
                                    .map(message -> new PreflightProblem(Severity.ERROR, message)))));
        }
        for (int i = 0; i < Math.min(checks.size(), MAX_THREADS); i++) {
            // A task runs only once, so each thread skips the tasks that another one has begun.
            Thread.ofPlatform()
                    .name("kafka-txn-table-check " + group)
                    .daemon()
                    .start(() -> checks.values().stream()
                            .takeWhile(_ -> !deadline.hasPassed())
                            .forEach(FutureTask::run));
        }
        return () -> checks.entrySet().stream()
                .flatMap(check -> await(check.getKey(), check.getValue(), deadline).stream())
                .distinct()
                .toList();
    }

    private static Optional<PreflightProblem> await(
            String topic, Future<Optional<PreflightProblem>> check, Deadline deadline) {
        String reason;
        try {
            return check.get(deadline.remaining().toNanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException e) {
            reason = String.valueOf(e.getCause());
        } catch (TimeoutException _) {
            reason = "the database has not answered in time";
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            reason = "the thread was interrupted before the database answered";
        }
        return Optional.of(new PreflightProblem(
                Severity.WARNING, "Cannot check the positions of the topic " + topic + ": " + reason));
    }

    private Verdict judge(DatabaseTransform<?, ?> database) {
        Map<String, Map<TopicIdPartition, Long>> positions = new TreeMap<>(database.positions());
        Map<TopicIdPartition, Long> own = positions.getOrDefault(group, Map.of());
        Set<String> ownTopics = appliedTopics(own, database);
        ownTopics.removeAll(topicsToTakeBack(ownTopics, positions, database));
        Set<String> unknown = new TreeSet<>();
        Set<String> ofUnknown = new TreeSet<>();
        Map<String, Map<TopicIdPartition, Long>> former = new TreeMap<>();
        Set<String> ofFormer = new TreeSet<>();
        positions.forEach((other, rows) -> {
            Set<String> topics = appliedTopics(rows, database);
            topics.removeAll(ownTopics);
            if (topics.isEmpty() || other.equals(group)) {
                return;
            }
            if (isFormerGroup.test(other)) {
                former.put(other, rows);
                ofFormer.addAll(topics);
            } else if (own.isEmpty() && !isOtherGroup.test(other)) {
                unknown.add(other);
                ofUnknown.addAll(topics);
            }
        });
        if (!unknown.isEmpty()) {
            return Verdict.withoutHandover(Optional.of(ofUnknownGroups(ofUnknown, unknown)));
        }
        if (former.isEmpty()) {
            return Verdict.withoutHandover(Optional.empty());
        }
        GroupHandover.Result found = handover.examine(ofFormer, own.keySet(), former);
        // Groups can share a retry topic, and the position of one can lie beyond the open retries of another.
        boolean getsRetries = own.isEmpty()
                && positions.keySet().stream().filter(isFormerGroup).count() == 1;
        Map<TopicIdPartition, Long> given = new HashMap<>();
        found.positions()
                .values()
                .forEach(rows -> rows.forEach((partition, next) -> given.merge(partition, next, Math::max)));
        // Without an offset, the group reads a retry topic from its beginning. It skips only the retries of its former
        // groups there, so any other record would lie below the position, and stop it.
        given.keySet()
                .removeIf(partition -> !ofFormer.contains(partition.topic())
                        && !(getsRetries && found.withOffset().contains(partition.topicPartition())));
        return new Verdict(
                ofFormer,
                found.obstacle().map(step -> ofFormerGroups(ofFormer, former.keySet(), step)),
                found.positions(),
                given);
    }

    private boolean isFormer(String other) {
        return !other.equals(group) && isFormerGroup.test(other);
    }

    /**
     * {@return the topics that this group has handed over in this cluster, to a group that is now a former one} Its own
     * positions for these names belong to a deleted topic or to another cluster.
     */
    private Set<String> topicsToTakeBack(
            Set<String> ownTopics,
            Map<String, Map<TopicIdPartition, Long>> positions,
            DatabaseTransform<?, ?> database) {
        Set<TopicIdPartition> ofFormer = positions.entrySet().stream()
                .filter(other -> isFormer(other.getKey()))
                .flatMap(other -> other.getValue().keySet().stream())
                .filter(partition -> ownTopics.contains(partition.topic()))
                .collect(Collectors.toCollection(HashSet::new));
        Set<Uuid> handedOver = ofFormer.isEmpty() ? Set.of() : database.handedOverTopicIds(group);
        ofFormer.removeIf(partition -> !handedOver.contains(partition.topicId()));
        return ofFormer.isEmpty() ? Set.of() : handover.topicsHere(ofFormer);
    }

    /** {@return the topics with a position that this processor applies to the same database} */
    private Set<String> appliedTopics(Map<TopicIdPartition, Long> positions, DatabaseTransform<?, ?> database) {
        return positions.entrySet().stream()
                .filter(position -> position.getValue() >= 0)
                .map(position -> position.getKey().topic())
                .distinct()
                .filter(topic -> databaseOf
                        .apply(topic)
                        .filter(used -> used.storage().equals(database.storage()))
                        .isPresent())
                .collect(Collectors.toCollection(HashSet::new));
    }

    private String ofUnknownGroups(Set<String> topics, Set<String> others) {
        return finding(topics, others) + " To finish a rename, name the old id in formerGroups (Spring Boot:"
                + " former-groups). To confirm a second group, name the other id in otherGroups" + asOthers(others);
    }

    private String ofFormerGroups(Set<String> topics, Set<String> former, String step) {
        return finding(topics, former) + " To finish a rename, " + step + ". To confirm a second group, name the"
                + " other id in otherGroups instead of formerGroups" + asOthers(former);
    }

    private static String asOthers(Set<String> groups) {
        return " (Spring Boot: set the processor's property other-groups=" + String.join(",", groups) + ")";
    }

    private String finding(Set<String> topics, Set<String> others) {
        return RENAMED + "For the topic " + topics.iterator().next() + ", the database has no positions of the group "
                + group + ", but it has positions of " + String.join(" and ", others) + ". A new group applies all"
                + " records again, or skips the waiting ones if its offset reset is latest. To continue at these"
                + " positions, keep the old id (Spring Boot: set the processor's property group-id="
                + String.join(" or ", others) + ").";
    }
}
