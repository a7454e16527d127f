package io.github.kafkatxn.contract.environment;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.contract.support.SmallJvm;
import io.github.kafkatxn.processor.Processor;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.spi.ToolProvider;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The SDK is an automatic module, so it cannot require modules of the JDK, such as {@code java.sql}. */
@Tag("exhaustive")
@Timeout(180)
@WithKafka
class ModulePathTest {
    private static final String MODULE =
            "module app { requires io.github.kafkatxn.sdk; requires kafka.clients; requires org.slf4j; }";
    private static final String MAIN = """
            package app;

            import io.github.kafkatxn.processor.*;
            import java.util.concurrent.atomic.AtomicBoolean;
            import org.apache.kafka.common.serialization.Serdes;

            public class Main {
                public static void main(String[] args) {
                    if (ModuleLayer.boot().findModule("java.sql").isPresent()) {
                        throw new AssertionError("the test needs a JVM without java.sql");
                    }
                    AtomicBoolean outage = new AtomicBoolean(true);
                    System.out.println(ExactlyOnceProcessor.builder(args[0], "modular")
                            .deadLetterTopic("dead")
                            .replayTopic("replays") // Kafka's consumer then creates an assignor of the SDK.
                            .on(Topic.of("in", Serdes::String, Serdes::String), (record, outputs) -> {
                                throw outage.getAndSet(false) ? new java.net.ConnectException() : new Exception();
                            })
                            .build()
                            .run());
                }
            }
            """;

    @Test
    void aModularApplicationHandlesAnOutageAndAFailingRecord(ReferenceCluster cluster, @TempDir Path folder)
            throws Exception {
        cluster.createTopics("in", "dead", "replays");
        cluster.produce("in", "key", "value");
        String libraries = Stream.of(
                        sdkJar(folder),
                        location(KafkaProducer.class.getName()),
                        location("org.slf4j.Logger"),
                        location("io.github.resilience4j.retry.Retry"),
                        location("io.github.resilience4j.core.IntervalFunction"))
                .map(Path::toString)
                .collect(Collectors.joining(File.pathSeparator));
        Path classes = folder.resolve("classes");
        run(
                "javac",
                "-p",
                libraries,
                "-d",
                classes,
                Files.writeString(folder.resolve("module-info.java"), MODULE),
                Files.writeString(folder.resolve("Main.java"), MAIN));
        Path log = folder.resolve("log");

        Process application = SmallJvm.command(List.of(
                        "-p",
                        libraries + File.pathSeparator + classes,
                        "-m",
                        "app/app.Main",
                        cluster.bootstrapServers()))
                .redirectOutput(log.toFile())
                .start();
        try {
            eventually("the dead letter")
                    .until(() ->
                            !application.isAlive() || !cluster.records("dead").isEmpty());
            assertThat(cluster.records("dead")).as(Files.readString(log)).hasSize(1);
        } finally {
            application.destroyForcibly().waitFor();
        }
    }

    /** Before the phase {@code package}, the SDK is a folder of classes. */
    private static Path sdkJar(Path folder) throws Exception {
        Path sdk = location(Processor.class.getName());
        if (!Files.isDirectory(sdk)) {
            return sdk;
        }
        Path jar = folder.resolve("io.github.kafkatxn.sdk.jar");
        run("jar", "cf", jar, "-C", sdk, ".");
        return jar;
    }

    private static Path location(String className) throws Exception {
        return Path.of(Class.forName(className)
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toURI());
    }

    private static void run(String tool, Object... arguments) {
        String[] words = Stream.of(arguments).map(Object::toString).toArray(String[]::new);
        assertThat(ToolProvider.findFirst(tool).orElseThrow().run(System.out, System.err, words))
                .as(tool)
                .isZero();
    }
}
