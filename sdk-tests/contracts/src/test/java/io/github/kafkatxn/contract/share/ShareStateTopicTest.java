package io.github.kafkatxn.contract.share;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.OWN;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.apache.ApacheKafka;
import io.github.kafkatxn.contract.support.ApacheKafkaTarget;
import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.contract.support.KafkaTarget;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ShareFixture;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** As in Testcontainers, the only broker has Kafka's default of three replicas for the state of share groups. */
@Tag("exhaustive")
@OnCluster(OWN)
class ShareStateTopicTest extends ShareFixture {
    private static final String REPLICATION = "share.coordinator.state.topic.replication.factor";

    @AutoClose
    private final ApacheKafka kafka =
            ApacheKafka.builder().brokerProperty(REPLICATION, "3").quickStart().start();

    final KafkaTarget target = new ApacheKafkaTarget(kafka, 2, null);

    @Test
    void thePreflightCheckAndTheLogNameTheReplicationFactor() {
        var topics = shareTopics(1);
        try (var log = new CapturedLog()) {
            var processor = startShare(topics, settings(topics), topics.copy());

            whileRunning(processor, () -> !log.lines(REPLICATION + "=3").isEmpty());
            assertThat(processor.preflight(Duration.ofSeconds(60), List.of()))
                    .anySatisfy(
                            problem -> assertThat(problem.message()).contains(REPLICATION + "=3", "the cluster has 1"));
        }
    }
}
