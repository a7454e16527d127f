package io.github.kafkatxn.internal.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Assignment;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.GroupSubscription;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.RangeAssignor;
import org.apache.kafka.common.Cluster;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Calls the assignor that a lane gives its consumer, for random groups. Each round of each rebalance is checked. */
class InputsFirstAssignorTest {
    private static final String STRATEGY = ConsumerConfig.PARTITION_ASSIGNMENT_STRATEGY_CONFIG;

    /** The names sort before and after those of the inputs, because Kafka's assignor goes by the order of names. */
    private static final List<String> OWN_TOPICS = List.of("a-retry", "b-retry", "z-replays");

    private static final List<Node> NODES = IntStream.range(0, 3)
            .mapToObj(id -> new Node(id, "unused", 1, "rack" + id))
            .toList();

    static LongStream seeds() {
        return LongStream.range(0, 60);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void theInputsAndEachOwnTopicAreEvenAfterEachChangeOfTheGroup(long seed) {
        Group group = new Group(seed);

        for (int step = 0; step < 12; step++) {
            group.change(false);

            group.assertEven();
        }
    }

    /** Old members have Kafka's class, and lack some topics. The oldest member leads, so both classes get a turn. */
    @ParameterizedTest
    @MethodSource("seeds")
    void oldAndNewMembersMixAndARollingDeploymentEndsEven(long seed) {
        Group group = new Group(seed);
        for (int step = 0; step < 8; step++) {
            group.change(true);
        }

        for (int left = group.members.size(); left > 0; left--) {
            group.join(false);
            group.leave(0);
        }

        group.assertEven();
    }

    @Test
    void manyInputsWithOnePartitionAreSpread() {
        Group group = new Group(1);
        IntStream.range(0, 100).forEach(number -> group.topics.put("in-small" + number, 1));

        for (int member = 0; member < 4; member++) {
            group.join(false);
        }

        group.assertEven();
    }

    @Test
    void eachMemberGetsAnEmptyAssignmentIfNoTopicExists() {
        Group group = new Group(1);
        group.topics.clear();

        group.join(false);

        assertThat(group.members.getFirst().owned).isEmpty();
    }

    @Test
    void theProtocolHasKafkasName() {
        assertThat(assignorOfLane(Map.of()).name()).isEqualTo(new CooperativeStickyAssignor().name());
    }

    @Test
    void anAssignorOfTheApplicationStays() {
        assertThat(assignorOfLane(Map.of(STRATEGY, RangeAssignor.class.getName())))
                .isInstanceOf(RangeAssignor.class);
    }

    @Test
    void theConsumerProtocolGetsNoAssignorOfTheClient() {
        assertThat(propertiesOfLane(Map.of("group.protocol", "consumer")))
                .doesNotContainKeys(STRATEGY, InputsFirstAssignor.OWN_TOPICS);
    }

    /** In an application server, the loader of a thread can know Kafka's classes, and not those of this library. */
    @Test
    void theConsumerNeedsNoContextClassLoaderToFindIt() {
        ClassLoader usual = Thread.currentThread().getContextClassLoader();
        Map<String, Object> properties = propertiesOfLane(Map.of());
        List<String> classes = strategy(properties);
        Thread.currentThread().setContextClassLoader(ClassLoader.getPlatformClassLoader());
        try {
            assertThat(ConsumerPartitionAssignor.getAssignorInstances(classes, properties))
                    .hasOnlyElementsOfType(InputsFirstAssignor.class);
        } finally {
            Thread.currentThread().setContextClassLoader(usual);
        }
    }

    private static Map<String, Object> propertiesOfLane(Map<String, Object> given) {
        MemberDefaults defaults = MemberDefaults.ofLane(given);
        defaults.balanceApart(Set.copyOf(OWN_TOPICS));
        return defaults.addedTo(given);
    }

    private static List<String> strategy(Map<String, Object> properties) {
        var unused = new ByteArrayDeserializer();
        Map<String, Object> complete = ConsumerConfig.appendDeserializerToConfig(properties, unused, unused);
        complete.put(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG, "unused:1");
        return new ConsumerConfig(complete).getList(STRATEGY);
    }

    private static ConsumerPartitionAssignor assignorOfLane(Map<String, Object> given) {
        Map<String, Object> properties = propertiesOfLane(given);
        return ConsumerPartitionAssignor.getAssignorInstances(strategy(properties), properties)
                .getFirst();
    }

    private static final class Member {
        String id;
        Optional<String> rack;
        ConsumerPartitionAssignor assignor;
        List<String> topics;
        List<TopicPartition> owned = List.of();
        int generation = -1;
    }

    /** Plays the coordinator and the consumers. */
    private static final class Group {
        final Map<String, Integer> topics = new TreeMap<>();
        final List<Member> members = new ArrayList<>();
        private final ConsumerPartitionAssignor ours = assignorOfLane(Map.of());
        private final SplittableRandom random;
        private final boolean hasRacks;
        private int generation;

        Group(long seed) {
            random = new SplittableRandom(seed);
            hasRacks = seed % 3 == 0;
            for (int input = random.nextInt(3); input >= 0; input--) {
                topics.put("in" + input, random.nextInt(1, 17));
            }
            OWN_TOPICS.subList(random.nextInt(3), 3).forEach(topic -> topics.put(topic, random.nextInt(1, 17)));
        }

        void change(boolean mayBeOld) {
            if (members.size() > 1 && random.nextInt(3) == 0) {
                leave(random.nextInt(members.size()));
            } else if (!members.isEmpty() && random.nextInt(6) == 0) {
                topics.merge("in0", 2, Integer::sum);
                rebalance();
            } else {
                join(mayBeOld && random.nextBoolean());
            }
        }

        void join(boolean isOld) {
            Member member = new Member();
            member.id = "member" + random.nextInt();
            member.rack = hasRacks ? Optional.of("rack" + random.nextInt(3)) : Optional.empty();
            member.assignor = isOld ? new CooperativeStickyAssignor() : ours;
            member.topics = new ArrayList<>(topics.keySet());
            member.topics.removeIf(topic -> isOld && !topic.equals("in0") && random.nextInt(3) == 0);
            member.topics.add("in-missing");
            members.add(member);
            rebalance();
        }

        void leave(int index) {
            members.remove(index);
            rebalance();
        }

        /** A cooperative member that has revoked a partition joins again, so a rebalance has several rounds. */
        private void rebalance() {
            for (int round = 1; assignOnce(); round++) {
                assertThat(round).as("rounds").isLessThan(10);
            }
            assertThat(members.stream().mapToInt(member -> member.owned.size()).sum())
                    .as("partitions with an owner")
                    .isEqualTo(members.stream()
                            .flatMap(member -> member.topics.stream())
                            .distinct()
                            .mapToInt(topic -> topics.getOrDefault(topic, 0))
                            .sum());
        }

        /** {@return whether a member has revoked a partition} */
        private boolean assignOnce() {
            Map<String, Subscription> subscriptions = new HashMap<>();
            Map<TopicPartition, String> owners = new HashMap<>();
            for (Member member : members) {
                member.owned.forEach(partition -> owners.put(partition, member.id));
                subscriptions.put(
                        member.id, new Subscription(member.topics, null, member.owned, member.generation, member.rack));
            }
            Map<String, Assignment> assignments = members.getFirst()
                    .assignor
                    .assign(cluster(), new GroupSubscription(subscriptions))
                    .groupAssignment();
            generation++;
            boolean revoked = false;
            for (Member member : members) {
                List<TopicPartition> assigned = assignments.get(member.id).partitions();
                assertThat(assigned).doesNotHaveDuplicates().allMatch(each -> member.topics.contains(each.topic()));
                assertThat(assigned)
                        .as("partitions that another member has got, or has not revoked yet")
                        .allMatch(each ->
                                owners.computeIfAbsent(each, _ -> member.id).equals(member.id));
                revoked |= !assigned.containsAll(member.owned);
                member.owned = assigned;
                member.generation = generation;
            }
            return revoked;
        }

        private Cluster cluster() {
            List<PartitionInfo> partitions = new ArrayList<>();
            topics.forEach((topic, count) -> {
                for (int number = 0; number < count; number++) {
                    Node[] replicas = {NODES.get(number % 3), NODES.get((number + 1) % 3)};
                    partitions.add(new PartitionInfo(topic, number, replicas[0], replicas, replicas));
                }
            });
            return new Cluster("cluster", NODES, partitions, Set.of(), Set.of());
        }

        void assertEven() {
            assertEven("in");
            OWN_TOPICS.forEach(this::assertEven);
        }

        private void assertEven(String prefix) {
            List<Long> counts = members.stream()
                    .map(member -> member.owned.stream()
                            .filter(partition -> partition.topic().startsWith(prefix))
                            .count())
                    .toList();
            assertThat(Collections.max(counts) - Collections.min(counts))
                    .as("the spread of %s for the topics %s*", counts, prefix)
                    .isLessThanOrEqualTo(1);
        }
    }
}
