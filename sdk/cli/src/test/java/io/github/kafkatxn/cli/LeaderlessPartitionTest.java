package io.github.kafkatxn.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ReferenceCluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** One broker is down, so partition 1 of each topic has no leader. Kafka's admin client would flood the others. */
@Timeout(120)
class LeaderlessPartitionTest {
    private static final int FEW_REQUESTS = 300;

    @AutoClose
    private final ReferenceCluster kafka =
            ReferenceCluster.start(ClusterSettings.builder().nodes(3).build());

    private final String flags = " --bootstrap-server " + kafka.bootstrapServers() + " --group payments";

    @BeforeEach
    void stopABroker() {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", kafka.bootstrapServers()))) {
            Letters.get(admin.listConsumerGroupOffsets("payments").all());
            int coordinator = kafka.leader(kafka.groupPartition("payments"));
            int stopped = kafka.runningNodes().stream()
                    .filter(node -> node != coordinator)
                    .max(Integer::compare)
                    .orElseThrow();
            var replicas = Map.of(0, List.of(coordinator), 1, List.of(stopped));
            Letters.get(admin.createTopics(List.of(new NewTopic("orders", replicas), new NewTopic("dead", replicas)))
                    .all());
            var offsets = Map.of(new TopicPartition("orders", 0), new OffsetAndMetadata(0));
            Letters.get(admin.alterConsumerGroupOffsets("payments", offsets).all());
            kafka.stopNode(stopped);
        }
        await().atMost(Duration.ofSeconds(60)).until(() -> kafka.leader(new TopicPartition("dead", 1)) < 0);
        kafka.requests().clear();
    }

    @Test
    void theStatusNamesThePartitionAndShowsTheOthers() {
        Run status = Run.of("status" + flags);

        assertThat(status.out().replaceAll(" +", " ").lines()).contains("orders-0 0 0 0 - - -", "orders-1 - - - - - -");
        assertThat(status.err())
                .startsWith("error: ")
                .contains("no leader", "orders-1")
                .doesNotContain("orders-0");
        assertThat(status.code()).isEqualTo(Exit.REPEAT);
        assertThat(kafka.requests().list()).hasSizeLessThan(FEW_REQUESTS);
    }

    @Test
    void aCountOfLettersWaitsForTheLeaderAndThenNamesThePartition() {
        Run.of("letters count --timeout 3s --dead-letter-topic dead" + flags)
                .fails(Exit.REPEAT, "dead-1 has no leader");

        assertThat(kafka.requests().list()).hasSizeLessThan(FEW_REQUESTS);
    }
}
