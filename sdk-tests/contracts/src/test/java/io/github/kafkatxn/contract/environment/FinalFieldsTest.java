package io.github.kafkatxn.contract.environment;

import static io.github.kafkatxn.contract.support.ProcessorFixture.whileRunning;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.ShareProcessor;
import io.github.kafkatxn.processor.Topic;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The SDK overwrites final fields of Kafka's clients. It must also work in a JVM that refuses this. */
@Tag("exhaustive")
class FinalFieldsTest {
    private static final Path REFERENCE = Path.of("../../sdk/docs/trust.md");

    @Test
    void bothProcessorsWorkAndTheReferenceNamesEachRefusedField() throws Exception {
        Thread thread = Thread.currentThread();
        ClassLoader before = thread.getContextClassLoader();
        Set<?> refused;
        try (FinalFieldGuard guard = new FinalFieldGuard()) {
            thread.setContextClassLoader(guard);
            Object copies =
                    guard.loadClass(Copies.class.getName()).getConstructor().newInstance();
            refused = (Set<?>) ((Callable<?>) copies).call();
        } finally {
            thread.setContextClassLoader(before);
        }

        List<String> rows = Files.readAllLines(REFERENCE).stream()
                .filter(line -> line.contains("| overwrites final |"))
                .toList();
        assertThat(refused).isNotEmpty().hasSameSizeAs(rows);
        assertThat(refused).allSatisfy(field -> assertThat(rows).anyMatch(row -> row.contains("`" + field + "`")));
    }

    /** Runs in the guard, and returns the refused fields. */
    public static final class Copies implements Callable<Set<String>> {
        private static final Topic<String, String> IN = Topic.of("in", Serdes::String, Serdes::String);

        /** A backlog with some large records, so that a lane wants to change the settings of its clients. */
        private final List<String> values = IntStream.range(0, 4_000)
                .mapToObj(number -> number + "x".repeat(number % 500 == 0 ? 200_000 : 0))
                .toList();

        @Override
        public Set<String> call() {
            try (ReferenceCluster kafka = ReferenceCluster.start(
                    ClusterSettings.builder().nodes(1).shareVersion(3).build())) {
                String servers = kafka.bootstrapServers();
                kafka.createTopics("in", "dead", "of-group", "of-share", "of-ledger");
                Map<String, Object> client = Map.of("bootstrap.servers", servers);
                try (var producer = new KafkaProducer<>(client, new StringSerializer(), new StringSerializer())) {
                    for (String value : values) {
                        var _ = producer.send(new ProducerRecord<>("in", value));
                    }
                }
                kafka.configureShareGroup("share");
                kafka.configureShareGroup("ledger");

                copy(kafka, ExactlyOnceProcessor.builder(servers, "group"), "of-group");
                copy(kafka, ShareProcessor.builder(servers, "share"), "of-share");
                copy(kafka, ShareProcessor.builder(servers, "ledger").ledgerTopicPrefix("ledger-"), "of-ledger");
            }
            return FinalFieldGuard.Writes.REFUSED;
        }

        private void copy(ReferenceCluster kafka, ProcessorBuilder<?> builder, String output) {
            Topic<String, String> out = Topic.of(output, Serdes::String, Serdes::String);
            try (Processor processor = builder.deadLetterTopic("dead")
                    .on(IN, (record, outputs) -> outputs.send(out, record.key(), record.value()))
                    .build()) {
                processor.createTopics();
                processor.start();
                whileRunning(processor, () -> kafka.records(output).size() >= values.size());
            }
            assertThat(kafka.records(output).stream()
                            .map(TopicRecord::value)
                            .sorted()
                            .toList())
                    .isEqualTo(values.stream().sorted().toList());
        }
    }
}
