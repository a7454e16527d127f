package io.github.kafkatxn.contract;

import static io.github.kafkatxn.contract.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.jdbc.Database;
import io.github.kafkatxn.jdbc.Outbox;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.ProcessorListener;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionPool;
import io.github.kafkatxn.producer.TransactionalProducer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;
import org.h2.jdbcx.JdbcDataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** The heap is full for a moment, so even the code that handles an {@link OutOfMemoryError} fails. */
class FullHeapTest {
    @Test
    void theThreadsOfAPoolAndAnOutboxSurvive(@TempDir Path folder) throws Exception {
        Path output = folder.resolve("output");
        Process application = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx48m",
                        "-XX:+UseSerialGC",
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Application.class.getName())
                .redirectErrorStream(true)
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
                LoggerFactory.getLogger(Application.class)
                        .warn("No broker", producer.init().error().orElseThrow().cause());
            }

            fillHeapFor(Duration.ofSeconds(4).toNanos());

            Thread.getAllStackTraces().keySet().forEach(thread -> System.out.println("alive: " + thread.getName()));
            Runtime.getRuntime().halt(0);
        }

        private static void fillHeapFor(long nanos) {
            long end = System.nanoTime() + nanos;
            for (int size = 1 << 18; System.nanoTime() - end < 0; ) {
                try {
                    Object[] more = new Object[size];
                    more[0] = garbage;
                    garbage = more;
                } catch (OutOfMemoryError e) {
                    size = Math.max(1, size / 8);
                }
            }
            garbage = null;
        }
    }
}
