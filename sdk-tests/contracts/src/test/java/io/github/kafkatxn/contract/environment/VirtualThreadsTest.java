package io.github.kafkatxn.contract.environment;

import static io.github.kafkatxn.contract.support.ClusterProbe.commitStart;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Topic;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A processor runs its transforms on virtual threads, in a process with a single carrier thread. */
@Timeout(300)
@Tag("exhaustive")
class VirtualThreadsTest {
    private static final int KEYS = 50;
    private static final int RECORDS = 4 * KEYS;

    @Test
    @WithKafka
    void blockedAndFailedTransformsProduceEachOutputOnceAndInOrder(ReferenceCluster kafka, @TempDir Path folder)
            throws Exception {
        kafka.createTopics("in:1", "out:1");
        for (int i = 0; i < RECORDS; i++) {
            kafka.produce("in", "key" + i % KEYS, String.valueOf(i));
        }
        commitStart(kafka, "virtual", "in", 1);
        FaultRule lostAnswer = kafka.faults().on(ApiKey.END_TXN).closeAfterHandling();

        Path log = folder.resolve("log");
        Process application = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-Djdk.virtualThreadScheduler.parallelism=1",
                        "-Djdk.virtualThreadScheduler.maxPoolSize=1",
                        "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Application.class.getName(),
                        kafka.bootstrapServers())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            lostAnswer.awaitHit();
            kafka.awaitLagZero("virtual");
            application.getOutputStream().close();
            assertThat(application.waitFor(1, TimeUnit.MINUTES)).isTrue();
            assertThat(application.exitValue()).isZero();
        } finally {
            application.destroyForcibly();
            System.out.println(Files.readString(log));
        }

        List<String> expected =
                IntStream.range(0, RECORDS).mapToObj(i -> i + " virtual=true").toList();
        assertThat(kafka.records("out")).extracting(TopicRecord::value).isEqualTo(expected);
    }

    /** Runs until its standard input ends. */
    static final class Application {
        private static final Topic<String, String> IN = Topic.of("in", Serdes::String, Serdes::String);
        private static final Topic<String, String> OUT = Topic.of("out", Serdes::String, Serdes::String);

        private Application() {}

        public static void main(String[] args) throws Exception {
            CountDownLatch allBlocked = new CountDownLatch(KEYS);
            Set<Long> failed = ConcurrentHashMap.newKeySet();
            try (var processor = ExactlyOnceProcessor.builder(args[0], "virtual")
                    .threadFactory(Thread.ofVirtual().factory())
                    .parallelism(KEYS)
                    .on(IN, (record, outputs) -> {
                        // The latch opens only if each blocked transform frees the carrier thread.
                        allBlocked.countDown();
                        allBlocked.await();
                        boolean virtual = Thread.currentThread().isVirtual();
                        outputs.send(OUT, record.key(), record.value() + " virtual=" + virtual);
                        if (record.offset() % 70 == 0 && failed.add(record.offset())) {
                            throw new IllegalStateException("fails once");
                        }
                    })
                    .build()) {
                processor.start();
                System.in.readAllBytes();
            }
        }
    }
}
