package io.github.kafkatxn.contract.environment;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.contract.support.SmallJvm;
import io.github.kafkatxn.jdbc.Database;
import io.github.kafkatxn.jdbc.Outbox;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.ProcessorListener;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionPool;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.BatchResult.Committed;
import io.github.kafkatxn.result.BatchResult.NotCommitted;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.producer.ProducerInterceptor;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.h2.jdbcx.JdbcDataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The heap is full for a moment, so even the code that handles an {@link OutOfMemoryError} fails. */
@Timeout(240)
class FullHeapTest {
    @Test
    @Tag("exhaustive")
    void theThreadsOfAPoolAndAnOutboxSurvive(@TempDir Path folder) throws Exception {
        Path output = folder.resolve("output");
        Process application = SmallJvm.command(List.of("-Xmx48m", "-XX:+UseSerialGC"), Application.class)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(application.waitFor(3, TimeUnit.MINUTES)).isTrue();
        } finally {
            application.destroyForcibly();
        }

        assertThat(Files.readString(output))
                .contains("alive: kafka-txn-pool", "alive: kafka-txn-outbox", "alive: kafka-txn-deadlines");
    }

    @Test
    @WithKafka
    void aProcessorStopsEvenIfItCannotDescribeTheErrorAtFirst(ReferenceCluster kafka) {
        kafka.createTopics("in:1");
        kafka.produce("in", null, "a");
        CompletableFuture<StopReason> stopping = new CompletableFuture<>();
        try (var processor = ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "full")
                .on(Topic.of("in", Serdes::String, Serdes::String), (record, outputs) -> {
                    throw new IndescribableError();
                })
                .listener(new ProcessorListener() {
                    @Override
                    public void onStopping(StopReason reason) {
                        stopping.complete(reason);
                    }
                })
                .build()) {
            processor.start();

            eventually("the stop").dontCatchUncaughtExceptions().until(stopping::isDone);
            assertThat(stopping.join().kind()).isEqualTo(StopReason.Kind.UNEXPECTED);
        }
    }

    /** The transform has filled the heap, so closing the serdes fails with the same error. */
    @Test
    @WithKafka
    void theStopReasonNamesTheRecordEvenIfClosingASerdeFails(ReferenceCluster kafka) {
        kafka.createTopics("in:1");
        kafka.produce("in", null, "a");
        OutOfMemoryError preallocated = new UnloggableError();
        Topic<String, String> in = Topic.of(
                "in",
                Serdes::String,
                () -> Serdes.serdeFrom(new StringSerializer(), new StringDeserializer() {
                    @Override
                    public void close() {
                        throw preallocated;
                    }
                }));
        try (var processor = ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "full")
                .on(in, (record, outputs) -> {
                    throw preallocated;
                })
                .build()) {
            assertThat(processor.run().message()).contains("in-0 offset 0");
        }
    }

    @Test
    @WithKafka
    void aPoolReportsAnErrorThatItCannotLog(ReferenceCluster kafka) {
        kafka.createTopics("out:1");
        ProducerSettings settings = ProducerSettings.builder()
                .bootstrapServers(kafka.bootstrapServers())
                .transactionalId("full")
                .property("interceptor.classes", FailingInterceptor.class.getName())
                .build();
        try (var pool = TransactionPool.start(settings, 1, StringSerializer::new, StringSerializer::new)) {
            assertThat(pool.run(Duration.ofSeconds(20), batch -> batch.send(new ProducerRecord<>("out", "key", "a"))))
                    .isInstanceOfSatisfying(
                            NotCommitted.class,
                            failed -> assertThat(failed.error().description()).doesNotContain("deadline", "brokers"));

            assertThat(pool.run(Duration.ofSeconds(60), batch -> batch.send(new ProducerRecord<>("out", "b"))))
                    .isInstanceOf(Committed.class);
        }
    }

    /** Fails for records with a key. */
    public static final class FailingInterceptor implements ProducerInterceptor<byte[], byte[]> {
        @Override
        public ProducerRecord<byte[], byte[]> onSend(ProducerRecord<byte[], byte[]> record) {
            if (record.key() == null) {
                return record;
            }
            throw new UnloggableError();
        }

        @Override
        public void configure(Map<String, ?> properties) {}

        @Override
        public void close() {}
    }

    /** The attempt to log the stack trace of this error throws it again. */
    private static final class UnloggableError extends OutOfMemoryError {
        private static final long serialVersionUID = 1L;

        @Override
        public void printStackTrace(PrintStream log) {
            throw this;
        }
    }

    /** The first attempts to describe this error throw it again. */
    private static final class IndescribableError extends OutOfMemoryError {
        private static final long serialVersionUID = 1L;
        private final AtomicInteger attempts = new AtomicInteger();

        @Override
        public String getMessage() {
            if (attempts.incrementAndGet() <= 3) {
                throw this;
            }
            return "Java heap space";
        }
    }

    /** Without a broker, the threads of the pool and the outbox allocate memory again and again. */
    static final class Application {
        private static Object @Nullable [] garbage;

        private Application() {}

        public static void main(String[] args) throws Exception {
            JdbcDataSource h2 = new JdbcDataSource();
            h2.setURL("jdbc:h2:mem:full;DB_CLOSE_DELAY=-1");
            Database.of(h2).createTables();
            Outbox.builder(Database.of(h2), "localhost:1", "full")
                    .property("request.timeout.ms", 200)
                    .property("max.block.ms", 200)
                    .start();
            ProducerSettings settings = ProducerSettings.builder()
                    .bootstrapServers("localhost:1")
                    .transactionalId("full")
                    .callTimeout(Duration.ofMillis(500))
                    .build();
            TransactionPool.start(settings, 2, StringSerializer::new, StringSerializer::new);
            // This open producer needs the thread that watches deadlines. Its failure also initialises the classes
            // that report errors, which cannot be initialised again after an OutOfMemoryError.
            var producer = TransactionalProducer.create(settings, StringSerializer::new, StringSerializer::new);
            for (int i = 0; i < 4; i++) {
                producer.init().error().orElseThrow().cause().printStackTrace(System.out);
            }

            fillHeapFor(Duration.ofSeconds(4).toNanos());

            Thread.getAllStackTraces().keySet().forEach(thread -> System.out.println("alive: " + thread.getName()));
            Runtime.getRuntime().halt(0);
        }

        private static void fillHeapFor(long nanos) {
            long end = System.nanoTime() + nanos;
            int size = 1 << 18;
            while (size > 1 || System.nanoTime() - end < 0) {
                try {
                    Object[] more = new Object[size];
                    more[0] = garbage;
                    garbage = more;
                } catch (OutOfMemoryError e) {
                    if (size > 1) {
                        size /= 8;
                        end = System.nanoTime() + nanos;
                    }
                }
            }
            garbage = null;
        }
    }
}
