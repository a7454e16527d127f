package io.github.kafkatxn.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.jar.JarFile;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The promises that only a process can show. */
class PackagedToolIT {
    @AutoClose
    private final Letters cluster = new Letters();

    @TempDir
    private Path folder;

    @Test
    void theJarRunsAloneReadsEachCompressionAndPrintsNoLog() throws Exception {
        for (String codec : List.of("gzip", "snappy", "lz4", "zstd")) {
            Map<String, Object> properties =
                    Map.of("bootstrap.servers", cluster.kafka.bootstrapServers(), "compression.type", codec);
            try (var producer = new KafkaProducer<>(properties, new ByteArraySerializer(), new ByteArraySerializer())) {
                producer.send(Letters.letter(codec, "E")).get();
            }
        }

        assertThat(Jar.start(folder, "letters count --json" + cluster.flags)
                        .finish()
                        .ok())
                .startsWith("{\"total\":4,");
        assertThat(Jar.start(folder, "--version").finish().ok()).matches("kafka-txn \\d.*\\R");
    }

    /** Only Java 26 warns about a write to a final field, so this test reads the manifest. */
    @ParameterizedTest
    @ValueSource(strings = {"Enable-Native-Access", "Enable-Final-Field-Mutation"})
    void theManifestAllowsNativeCodeAndWritesToFinalFields(String attribute) throws Exception {
        try (var jar = new JarFile(Jar.FILE)) {
            assertThat(jar.getManifest().getMainAttributes().getValue(attribute))
                    .isEqualTo("ALL-UNNAMED");
        }
    }

    /** The JVM treats the SIGTERM of this test and the SIGINT of Ctrl-C alike. */
    @Test
    @Tag("exhaustive")
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "destroy() kills a process there")
    void aSignalEndsAReplayBetweenTwoTransactions() throws Exception {
        List<String> keys =
                IntStream.range(0, 1_200).mapToObj(Integer::toString).toList();
        cluster.write(keys.stream().map(key -> Letters.letter(key, "E")));
        cluster.commit("replays", 0, 0);
        String replay = "letters replay --all --replay-topic replays --execute" + cluster.flags;
        FaultRule firstTransaction = cluster.kafka
                .faults()
                .on(ApiKey.PRODUCE)
                .topic("replays")
                .once()
                .holdAnswer();

        try (Jar tool = Jar.start(folder, replay)) {
            await().atMost(Duration.ofMinutes(2)).until(() -> firstTransaction.hits() > 0);
            tool.process().destroy();
            await().atMost(Duration.ofMinutes(1))
                    .until(() -> Files.readString(tool.err()).contains("Stopping"));
            firstTransaction.release();

            Run stopped = tool.finish();
            assertThat(stopped.err()).contains("Stopped by a signal", "replayed: 500, in doubt: 0");
            assertThat(stopped.code()).isEqualTo(143);
        }
        await().atMost(Duration.ofMinutes(1))
                .until(() -> cluster.kafka.state().lastStableOffset(new TopicPartition("replays", 0)) == 501);

        assertThat(Jar.start(folder, replay).finish().ok()).contains("Replayed 700 dead letters");
        assertThat(cluster.kafka.records("replays"))
                .extracting(TopicRecord::key)
                .isEqualTo(keys);
    }

    @Test
    @Tag("nightly")
    void aMillionLettersAreListedInASmallHeap() throws Exception {
        cluster.write(IntStream.range(0, 1_000_000).mapToObj(key -> Letters.letter(Integer.toString(key), "E")));

        Jar tool = Jar.start(folder, "letters list" + cluster.flags);

        assertThat(tool.exitCode()).as(Files.readString(tool.err())).isZero();
        try (Stream<String> lines = Files.lines(tool.out())) {
            assertThat(lines.count()).isEqualTo(1_000_001);
        }
    }
}
