package io.github.kafkatxn.contract.environment;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProcessorFixture;
import io.github.kafkatxn.contract.support.SmallJvm;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.Topic;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A processor in another JVM copies 300 MB of well compressed records with a heap of 64 MB. */
@OnCluster(REFERENCE)
class SmallHeapTest extends ProcessorFixture {
    private static final int RECORDS = 600;

    /** Small records come first, so the lane cannot foresee the large ones. */
    @ParameterizedTest
    @EnumSource(Protocol.class)
    @Tag("exhaustive")
    void largeRecordsAfterSmallOnesDoNotExhaustTheHeap(Protocol protocol) throws Exception {
        Topics topics = topics(3);
        feedAll(topics, 1_500);
        appendLarge(topics);

        Process child = SmallJvm.start(
                64, Application.class, bootstrapServers(), topics.group(), topics.in(), topics.out(), protocol.name());
        try {
            // The child needs much CPU time for its small heap, and shares the cores with other tests.
            eventually("lag of zero")
                    .atMost(Duration.ofSeconds(150))
                    .until(() -> !child.isAlive() || probe().lag(topics.group(), topics.in()) == 0);
            assertThat(
                            child.isAlive()
                                    ? ""
                                    : new String(child.getInputStream().readAllBytes(), StandardCharsets.UTF_8)
                                            + "ended")
                    .isEmpty();
        } finally {
            child.destroyForcibly().waitFor();
        }

        assertCopied(topics);
    }

    /** Every third record has its bytes in a header. */
    @SuppressWarnings("FutureReturnValueIgnored") // The outputs show whether the records were sent.
    private void appendLarge(Topics topics) {
        Map<String, Object> config = new HashMap<>(target().adminConfig());
        config.put("compression.type", "zstd");
        String padding = " ".repeat(500_000);
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            for (int i = 0; i < RECORDS; i++) {
                int partition = i % topics.partitions();
                String value = "%d:large %04d".formatted(partition, i);
                boolean inHeader = i / topics.partitions() % 3 == 0;
                var record = new ProducerRecord<>(
                        topics.in(), partition, i % 2 == 0 ? null : "key" + i, inHeader ? value : value + padding);
                record.headers().add("padding", new byte[inHeader ? padding.length() : 0]);
                producer.send(record);
                topics.fed().add(value);
            }
        }
    }

    static final class Application {
        public static void main(String[] args) {
            Topic<String, String> output = Topic.of(args[3], Serdes::String, Serdes::String);
            StopReason reason = ExactlyOnceProcessor.builder(args[0], args[1])
                    .consumerProperty("group.protocol", args[4])
                    .parallelism(50)
                    .on(
                            Topic.of(args[2], Serdes::String, Serdes::String),
                            (record, outputs) -> outputs.send(
                                    output, record.key(), record.value().strip()))
                    .build()
                    .run();
            System.out.println(reason);
        }

        private Application() {}
    }
}
