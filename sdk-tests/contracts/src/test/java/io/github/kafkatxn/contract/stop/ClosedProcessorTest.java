package io.github.kafkatxn.contract.stop;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.TopicsFixture.strings;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Topic;
import java.lang.ref.WeakReference;
import java.time.Duration;
import org.junit.jupiter.api.Test;

@WithKafka
class ClosedProcessorTest {
    @Test
    void noTimerOfItsStopKeepsItInTheHeap(ReferenceCluster kafka) {
        kafka.createTopics("in", "out");
        kafka.produce("in", null, "a");

        WeakReference<?> ofTransform = runAndClose(kafka);

        eventually("the collection of the transform").until(() -> {
            System.gc();
            return ofTransform.refersTo(null);
        });
    }

    private static WeakReference<?> runAndClose(ReferenceCluster kafka) {
        Topic<String, String> out = strings("out");
        try (var processor = ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "g")
                .consumerProperty("fetch.max.wait.ms", 20)
                .shutdownTimeout(Duration.ofMinutes(10))
                .on(strings("in"), (record, outputs) -> outputs.send(out, null, record.value()))
                .build()) {
            processor.start();
            kafka.awaitLagZero("g");
        }
        return new WeakReference<>(out);
    }
}
