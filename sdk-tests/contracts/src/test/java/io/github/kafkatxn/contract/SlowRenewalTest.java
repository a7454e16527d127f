package io.github.kafkatxn.contract;

import static io.github.kafkatxn.contract.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.processor.ShareProcessor;
import io.github.kafkatxn.processor.Topic;
import java.util.concurrent.CountDownLatch;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.Test;

/** A broker does not respond in time when a share processor renews a lock. */
@WithKafka
class SlowRenewalTest {
    private static final Topic<String, String> IN = Topic.of("in", Serdes::String, Serdes::String);
    private static final Topic<String, String> OUT = Topic.of("out", Serdes::String, Serdes::String);

    @Test
    void aTimeoutOfTheFirstRenewalDoesNotStopTheProcessor(ReferenceCluster kafka) {
        kafka.createTopics("in:1", "out:1", "dead:1");
        kafka.configureShareGroup("renewal");
        kafka.produce("in", null, "a");
        FaultRule renewal = kafka.faults().on(ApiKey.SHARE_ACKNOWLEDGE).once().hold();
        CountDownLatch timedOut = new CountDownLatch(1);

        try (CapturedLog log = new CapturedLog();
                var processor = ShareProcessor.builder(kafka.bootstrapServers(), "renewal")
                        .atLeastOnce()
                        // The call of the consumer then times out before its request.
                        .consumerProperty("request.timeout.ms", 60_000)
                        .deadLetterTopic("dead")
                        .on(IN, (record, outputs) -> {
                            timedOut.await();
                            outputs.send(OUT, null, record.value());
                        })
                        .build()) {
            processor.start();
            eventually("the timeout")
                    .until(() -> processor.stopReason().isPresent()
                            || !log.lines("could not renew the locks").isEmpty());
            renewal.remove();
            timedOut.countDown();

            assertThat(processor.stopReason()).isEmpty();
            eventually("the output").until(() -> !kafka.records("out").isEmpty());
        }
    }
}
