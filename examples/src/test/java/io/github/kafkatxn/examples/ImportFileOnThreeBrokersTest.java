package io.github.kafkatxn.examples;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.github.kafkatxn.apache.ApacheKafka;
import java.nio.file.Path;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Kills {@link ImportFile} ten times on Apache Kafka, while brokers crash and restart. */
@Tag("nightly")
@Timeout(900)
class ImportFileOnThreeBrokersTest {
    private static final int LINES = 400_000;
    private static final List<TopicPartition> OUTPUT = IntStream.range(0, 3)
            .mapToObj(number -> new TopicPartition("lines", number))
            .toList();

    @Test
    void eachLineArrivesOnce(@TempDir Path folder) throws Exception {
        try (ApacheKafka kafka = ApacheKafka.builder()
                        .brokers(3)
                        .heapMiB(384)
                        .quickStart()
                        .start();
                var written = consumer(kafka, "read_uncommitted");
                var committed = consumer(kafka, "read_committed")) {
            ImportRuns runs = new ImportRuns(kafka.bootstrapServers(), folder);
            runs.prepare(3);
            String file = runs.write(ImportRuns.lines(LINES));

            CompletableFuture<Void> restart = CompletableFuture.completedFuture(null);
            for (int kill = 0; kill < 10; kill++) {
                long before = end(written);
                Process process = runs.start(file);
                try {
                    awaitEnd(written, before + 2_500);
                    if (kill == 1 || kill == 5) {
                        restart.join();
                        int broker = kill == 1
                                ? kafka.leader("import-checkpoints", 0)
                                : kafka.transactionCoordinator("import");
                        kafka.kill(broker);
                        restart = CompletableFuture.runAsync(
                                () -> kafka.restart(broker), Thread.ofPlatform().daemon()::start);
                    }
                    assertThat(process.isAlive()).as(runs.output()).isTrue();
                } finally {
                    process.destroyForcibly().waitFor();
                }
            }
            runs.finish(file, 0);
            restart.join();

            assertEachLineOnce(committed, written.endOffsets(OUTPUT));
        }
    }

    private static void awaitEnd(KafkaConsumer<String, String> consumer, long end) {
        await().pollInSameThread()
                .pollInterval(Duration.ofMillis(20))
                .atMost(Duration.ofMinutes(3))
                .until(() -> end(consumer) >= end);
    }

    private static long end(KafkaConsumer<String, String> consumer) {
        return consumer.endOffsets(OUTPUT).values().stream().reduce(0L, Long::sum);
    }

    private static void assertEachLineOnce(KafkaConsumer<String, String> consumer, Map<TopicPartition, Long> ends) {
        BitSet seen = new BitSet();
        int records = 0;
        consumer.assign(OUTPUT);
        consumer.seekToBeginning(OUTPUT);
        while (OUTPUT.stream().anyMatch(partition -> consumer.position(partition) < ends.get(partition))) {
            for (var record : consumer.poll(Duration.ofMillis(100))) {
                seen.set(Integer.parseInt(record.key()));
                records++;
            }
        }
        assertThat(seen.cardinality()).as("different lines").isEqualTo(LINES);
        assertThat(records).as("records").isEqualTo(LINES);
    }

    private static KafkaConsumer<String, String> consumer(ApacheKafka kafka, String isolation) {
        Map<String, Object> config =
                Map.of("bootstrap.servers", kafka.bootstrapServers(), "isolation.level", isolation);
        return new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    }
}
