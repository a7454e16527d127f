package io.github.kafkatxn.contract.failure;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Topic;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.RoundRobinPartitioner;
import org.apache.kafka.common.Cluster;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A stopped broker leaves partitions with one replica without a leader. */
@WithKafka(nodes = 3)
@Tag("exhaustive")
class UnavailableLeaderTest {
    @Test
    void aProcessorWarnsAndDoesNotFloodTheOtherBrokers(ReferenceCluster kafka) {
        kafka.createTopics("in:3");
        kafka.stopNode(2);
        FaultRule lookups = kafka.faults()
                .on(ApiKey.METADATA)
                .clientId("g/one/admin")
                .everyTime()
                .delayAnswer(Duration.ofMillis(1));

        try (CapturedLog log = new CapturedLog();
                var processor = ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "g")
                        .instance("one")
                        // By default, a group without offsets would not start before each partition has a leader.
                        .consumerProperty("auto.offset.reset", "earliest")
                        .on(Topic.of("in", Serdes::String, Serdes::String), (record, outputs) -> {})
                        .build()) {
            processor.start();
            eventually("the warning")
                    .until(() -> !log.lines("could not fetch the start offsets").isEmpty());
            eventually("the warning about the lag")
                    .until(() -> !log.lines("their lag is not up to date").isEmpty());
        }

        assertThat(lookups.hits()).isLessThan(100);
    }

    @Test
    void aRecordWaitsIfItsPartitionerFindsNoAvailablePartition(ReferenceCluster kafka) throws Exception {
        kafka.createTopics("in:1");
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", kafka.bootstrapServers()))) {
            admin.createTopics(List.of(new NewTopic("out", Map.of(0, List.of(2)))))
                    .all()
                    .get();
        }
        kafka.produce("in", null, "a");
        kafka.stopNode(2);
        Topic<String, String> out = Topic.of("out", Serdes::String, Serdes::String);

        try (CapturedLog log = new CapturedLog();
                var processor = ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "g")
                        .producerProperty("partitioner.class", FirstAvailable.class)
                        .on(
                                Topic.of("in", Serdes::String, Serdes::String),
                                (record, outputs) -> outputs.send(out, null, record.value()))
                        .build()) {
            processor.start();
            eventually("the outage")
                    .until(() -> !log.lines("output topic out has a leader").isEmpty());
            kafka.startNode(2);
            kafka.awaitLagZero("g");
        }

        assertThat(kafka.records("out")).extracting(TopicRecord::value).containsExactly("a");
    }

    /** Fails if no partition has a leader. */
    public static final class FirstAvailable extends RoundRobinPartitioner {
        @Override
        public int partition(String topic, Object key, byte[] keyBytes, Object value, byte[] bytes, Cluster cluster) {
            return cluster.availablePartitionsForTopic(topic).get(0).partition();
        }
    }
}
