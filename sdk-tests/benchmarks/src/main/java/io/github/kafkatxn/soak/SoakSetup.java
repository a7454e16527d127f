package io.github.kafkatxn.soak;

import io.github.kafkatxn.apache.ApacheKafka;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.IntStream;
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
        return List.of(input, output);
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
                .configs(Map.of("min.insync.replicas", replicas == 1 ? "1" : "2", "cleanup.policy", cleanup));
    }

    private int brokers() {
        return this == ONE ? 1 : 3;
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
