package io.github.kafkatxn.soak;

import io.github.kafkatxn.apache.ApacheKafka;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewTopic;

/** The brokers of a run, and the replicas of its topics. */
enum SoakSetup {
    /** One broker. */
    ONE,
    /** Three brokers, and three replicas of each topic. */
    THREE,
    /** Three brokers. Either the input or the output of a copy has only one replica. */
    MIXED,
    /** Three brokers. Only {@code __consumer_offsets} has one replica. */
    OFFSETS;

    static final int PARTITIONS = 3;

    /**
     * The partitions of a processor's topics for failed records. With this number, an assignor that balances only the
     * sum of all partitions leaves an instance without an input after a deployment. With three, chance decides.
     */
    private static final int RETRY_PARTITIONS = 4;

    record Replicas(int input, int output) {
        @Override
        public String toString() {
            return input + ", " + output;
        }
    }

    Replicas replicas(ProgramCopy copy) {
        return switch (this) {
            case ONE -> new Replicas(1, 1);
            case THREE, OFFSETS -> new Replicas(3, 3);
            case MIXED -> copy.number() % 3 == 1 ? new Replicas(1, 3) : new Replicas(3, 1);
        };
    }

    /** Restores Kafka's defaults for the times that decide how long an outage lasts. */
    ApacheKafka start(int transactionVersion) {
        String coordinatorPartitions = Integer.toString(ProgramCopy.COORDINATOR_PARTITIONS);
        return ApacheKafka.builder()
                .brokers(brokers())
                .transactionVersion(transactionVersion)
                .quickStart()
                .relayed()
                .startTimeout(Duration.ofMinutes(6))
                .brokerProperty("broker.session.timeout.ms", "9000")
                .brokerProperty("broker.heartbeat.interval.ms", "2000")
                .brokerProperty("group.consumer.session.timeout.ms", "45000")
                .brokerProperty("transaction.abort.timed.out.transaction.cleanup.interval.ms", "10000")
                .brokerProperty("offsets.topic.replication.factor", this == ONE || this == OFFSETS ? "1" : "3")
                .brokerProperty("offsets.topic.num.partitions", coordinatorPartitions)
                .brokerProperty("transaction.state.log.num.partitions", coordinatorPartitions)
                .jvmOption("-Dorg.slf4j.simpleLogger.log.kafka.coordinator.transaction=info") // skipped markers
                .start();
    }

    List<NewTopic> topics(ProgramCopy copy) {
        NewTopic output = topic(copy.output(), PARTITIONS, replicas(copy).output(), copy.number(), "delete");
        if (copy.program().servesRequests()) {
            return List.of(output);
        }
        int replicas = replicas(copy).input();
        NewTopic input = copy.program().consumes()
                ? topic(copy.input(), PARTITIONS, replicas, copy.number(), "delete")
                : topic(copy.input(), 1, replicas, copy.number(), "compact");
        if (copy.program() != SoakProgram.PROCESSOR) {
            return List.of(input, output);
        }
        // The control lacks these topics, so they have all replicas, and add no partition that can be away.
        Stream<NewTopic> forFailedRecords = Stream.of(copy.retries(), copy.replays(), copy.deadLetters())
                .map(name -> topic(name, RETRY_PARTITIONS, brokers(), copy.number(), "delete"));
        return Stream.concat(Stream.of(input, output), forFailedRecords).toList();
    }

    NewTopic clockTopic() {
        return topic(LoadClock.TOPIC, 1, brokers(), 0, "delete");
    }

    private NewTopic topic(String name, int partitions, int replicas, int firstLeader, String cleanup) {
        Map<Integer, List<Integer>> assignment = new HashMap<>();
        for (int partition = 0; partition < partitions; partition++) {
            int leader = firstLeader + partition;
            assignment.put(
                    partition,
                    IntStream.range(leader, leader + replicas)
                            .mapToObj(broker -> 1 + broker % brokers())
                            .toList());
        }
        return new NewTopic(name, assignment)
                .configs(Map.ofEntries(
                        Map.entry("min.insync.replicas", replicas == 1 ? "1" : "2"),
                        Map.entry("cleanup.policy", cleanup),
                        Map.entry("retention.ms", "-1")));
    }

    private int brokers() {
        return this == ONE ? 1 : 3;
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
