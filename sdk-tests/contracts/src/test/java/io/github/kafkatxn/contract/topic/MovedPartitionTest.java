package io.github.kafkatxn.contract.topic;

import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProcessorFixture;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.producer.RoundRobinPartitioner;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An administrator reassigns partitions of an output topic to other brokers. */
@Tag("exhaustive")
@OnCluster(REFERENCE)
class MovedPartitionTest extends ProcessorFixture {
    /** The producer learns the new leader from a response before it knows the new replicas (KIP-951). */
    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void aMovedOutputPartitionMakesNoDeadLettersIfThereIsAPartitioner(int maxAttempts) throws InterruptedException {
        Topics topics = topicsWithOneReplica(1);
        TopicPartition out = new TopicPartition(topics.out(), 0);

        // Brokers answer slowly while they move partitions.
        cluster()
                .faults()
                .on(ApiKey.METADATA)
                .clientId("producer-" + topics.group() + "/moved/0/0")
                .everyTime()
                .delayAnswer(Duration.ofMillis(500));

        start(withDefaults(topics)
                .instance("moved")
                .maxAttempts(maxAttempts)
                .producerProperty("partitioner.class", RoundRobinPartitioner.class)
                .on(topics.input(), (record, outputs) -> {
                    LockSupport.parkNanos(1_000_000);
                    outputs.send(topics.output(), record.key(), record.value());
                }));
        feed(topics, 0, 5_000);
        while (probe().committedOffset(topics.group(), topics.partition(0)).orElse(0) < 4_000) {
            takeTime(Duration.ofMillis(300));
            int node = (cluster().leader(out) + 1) % 3;
            cluster().moveLeader(out, node);
            assertThat(replicas(out)).as("replicas").contains(node);
        }

        assertCopied(topics);
    }

    private List<Integer> replicas(TopicPartition partition) {
        TopicDescription topic = Objects.requireNonNull(
                get(probe().admin().describeTopics(List.of(partition.topic())).allTopicNames())
                        .get(partition.topic()));
        TopicPartitionInfo info = topic.partitions().get(partition.partition());
        return info.replicas().stream().map(node -> node.id()).toList();
    }
}
