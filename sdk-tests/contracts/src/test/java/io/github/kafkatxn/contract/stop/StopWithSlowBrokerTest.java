package io.github.kafkatxn.contract.stop;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.contract.support.WithThreeNodes;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Topic;
import java.time.Duration;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A processor stops while one kind of request gets no response. Its warnings must not name other causes. */
@WithThreeNodes
@Tag("exhaustive")
class StopWithSlowBrokerTest {
    private static final Topic<String, String> IN = Topic.of("in", Serdes::String, Serdes::String);
    private static final Topic<String, String> OUT = Topic.of("out", Serdes::String, Serdes::String);

    /** The number of earlier commits decides which producer of the lane waits. */
    @ParameterizedTest
    @CsvSource({"PRODUCE, 1", "END_TXN, 1", "END_TXN, 2"})
    void noWarningAboutAdminRequestsOrASecondClose(ApiKey held, int earlierCommits, ReferenceCluster kafka) {
        kafka.createTopics("in:1", "out:1");
        try (CapturedLog log = new CapturedLog()) {
            try (var processor = ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "stop")
                    .on(IN, (record, outputs) -> outputs.send(OUT, null, record.value()))
                    .shutdownTimeout(Duration.ofSeconds(12))
                    .producerProperty("request.timeout.ms", held == ApiKey.PRODUCE ? 5_000 : 30_000)
                    .build()) {
                processor.start();
                for (int i = 0; i < earlierCommits; i++) {
                    kafka.produce("in", null, "committed");
                    kafka.awaitLagZero("stop");
                }
                var requests = kafka.faults().on(held);
                FaultRule rule = (held == ApiKey.PRODUCE ? requests.topic("out") : requests)
                        .everyTime()
                        .hold();
                kafka.produce("in", null, "held");
                rule.awaitHit();
                if (held == ApiKey.END_TXN) {
                    FaultRule nextTransaction = kafka.faults()
                            .on(ApiKey.PRODUCE)
                            .topic("out")
                            .once()
                            .observe();
                    kafka.produce("in", null, "next");
                    nextTransaction.awaitHit();
                }
            }

            assertThat(log.lines("could not describe the topic")).isEmpty();
            assertThat(log.lines("an earlier call of close")).isEmpty();
        }
    }
}
