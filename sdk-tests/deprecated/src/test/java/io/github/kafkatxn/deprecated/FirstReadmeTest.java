package io.github.kafkatxn.deprecated;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.processor.StopReason;
import java.io.ByteArrayOutputStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compiles and runs the Java blocks in the README of commit b84020d6. The files in {@code resources/readme} are exact
 * copies. The test replaces only {@code localhost:9092}, because another Kafka can use that port.
 */
@WithKafka
class FirstReadmeTest {
    private static final String PROGRAM = """
            import static org.assertj.core.api.Assertions.*;
            import io.github.kafkatxn.apache.*;
            import io.github.kafkatxn.cluster.*;
            import io.github.kafkatxn.cluster.fault.*;
            import io.github.kafkatxn.cluster.junit.*;
            import io.github.kafkatxn.processor.*;
            import io.github.kafkatxn.producer.*;
            import io.github.kafkatxn.result.*;
            import java.time.Duration;
            import org.apache.kafka.clients.producer.ProducerRecord;
            import org.apache.kafka.common.protocol.ApiKeys;
            import org.apache.kafka.common.serialization.*;
            import org.junit.jupiter.api.Test;

            public record Program(ReferenceCluster cluster) implements java.util.concurrent.Callable<Object> {
                String pay(String order) { return "paid " + order; }
                String work(String job) { return "done " + job; }
                MEMBERS
            }
            """;

    @TempDir
    Path folder;

    private ReferenceCluster kafka;
    private URLClassLoader loader;

    @BeforeEach
    void createTopics(ReferenceCluster cluster) throws Exception {
        kafka = cluster;
        kafka.createTopics("orders", "payments", "jobs", "jobs-dead", "results");
        loader = new URLClassLoader(
                new URL[] {folder.toUri().toURL()}, getClass().getClassLoader());
    }

    @AfterEach
    void closeLoader() throws Exception {
        loader.close();
    }

    @Test
    void theProcessorPays() throws Exception {
        kafka.produce("orders", "42", "order");

        runUntilOutput("processor", "payments");

        assertThat(kafka.records("payments")).extracting(TopicRecord::value).containsExactly("paid order");
    }

    @Test
    void theShareProcessorWorks() throws Exception {
        kafka.configureShareGroup("workers");
        kafka.produce("jobs", "42", "job");

        runUntilOutput("share-processor", "results");

        assertThat(kafka.records("results")).extracting(TopicRecord::value).containsOnly("done job");
    }

    @Test
    void theProducerCommitsWithAndWithoutAFault() throws Exception {
        compile("producer", """
                public Object call() {
                    var settings = ProducerSettings.builder()
                            .bootstrapServers(cluster.bootstrapServers()).transactionalId("a").build();
                    TransactionalProducer<String, String> producer =
                            TransactionalProducer.create(settings, StringSerializer::new, StringSerializer::new);
                    try { BLOCK } finally { producer.close(); }
                    return null;
                }""").call();
        // The next block allows 2 s for each call, so it runs after the JVM has loaded the classes of the producer.
        compile("fault", "BLOCK public Object call() { aCommitWithoutAnAnswerIsAskedForAgain(cluster); return null; }")
                .call();

        await().untilAsserted(() -> assertThat(kafka.records("payments"))
                .extracting(TopicRecord::value)
                .containsExactly("100 EUR", "100 EUR"));
    }

    @Test
    @Tag("exhaustive")
    void aRealBrokerRestarts() throws Exception {
        compile("apache-kafka", "public Object call() { BLOCK return null; }").call();
    }

    private void runUntilOutput(String block, String topic) throws Exception {
        var program = new FutureTask<>(compile(block, "public Object call() { BLOCK }"));
        Thread thread = new Thread(program);
        thread.start();
        try {
            await().atMost(Duration.ofMinutes(1))
                    .until(() -> program.isDone() || !kafka.records(topic).isEmpty());
        } finally {
            thread.interrupt();
        }
        assertThat((StopReason) program.get(1, TimeUnit.MINUTES)).matches(StopReason::isRequested);
    }

    private Callable<?> compile(String block, String members) throws Exception {
        String name = block.replace("-", "") + "Program";
        String code = Files.readString(Path.of("src/test/resources/readme", block + ".txt"))
                .replace("localhost:9092", kafka.bootstrapServers());
        Path source = Files.writeString(
                folder.resolve(name + ".java"),
                PROGRAM.replace("Program", name).replace("MEMBERS", members).replace("BLOCK", code));
        var errors = new ByteArrayOutputStream();
        int status = ToolProvider.getSystemJavaCompiler().run(null, errors, errors, "-proc:none", source.toString());
        assertThat(status).as(errors.toString(Charset.defaultCharset())).isZero();
        return (Callable<?>)
                loader.loadClass(name).getConstructor(ReferenceCluster.class).newInstance(kafka);
    }
}
