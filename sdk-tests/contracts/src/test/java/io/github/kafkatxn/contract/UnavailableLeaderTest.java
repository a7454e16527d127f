package io.github.kafkatxn.contract;

import static io.github.kafkatxn.contract.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Topic;
import java.time.Duration;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.Test;

/** A stopped broker leaves partitions with one replica without a leader. */
@WithKafka(nodes = 3)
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
}
