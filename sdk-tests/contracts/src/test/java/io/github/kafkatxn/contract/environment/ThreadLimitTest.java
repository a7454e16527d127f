package io.github.kafkatxn.contract.environment;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.UnixOperatingSystemMXBean;
import io.github.kafkatxn.internal.config.ClientSettings;
import io.github.kafkatxn.internal.wire.BrokerConnections;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionPool;
import io.github.kafkatxn.producer.TransactionalProducer;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The process cannot create more threads. After each test, no thread of a producer may be left. */
@Isolated("all producers share the thread that watches their deadlines")
class ThreadLimitTest {
    private final String id = "limit-" + UUID.randomUUID();
    private final ProducerSettings settings = ProducerSettings.builder()
            .bootstrapServers("localhost:1")
            .transactionalId(id)
            .callTimeout(Duration.ofSeconds(2))
            .build();

    /** The number of threads that the thread of the test may still create. */
    private final AtomicInteger freeThreads = new AtomicInteger(Integer.MAX_VALUE);

    /** The constructor of each thread calls {@code childValue}. */
    private final InheritableThreadLocal<Boolean> limited = new InheritableThreadLocal<>() {
        @Override
        protected Boolean childValue(Boolean parentIsLimited) {
            if (parentIsLimited && freeThreads.getAndDecrement() <= 0) {
                throw new OutOfMemoryError("unable to create native thread");
            }
            return false;
        }
    };

    @BeforeEach
    void awaitTheEndOfOtherProducers() {
        eventually("the end of the shared thread").until(() -> !isRunning("kafka-txn-deadlines"));
    }

    @AfterEach
    void noThreadIsLeft() {
        limited.remove();
        eventually("the end of all threads").until(() -> !isRunning(id) && !isRunning("kafka-txn-deadlines"));
    }

    /** The only free thread becomes the I/O thread of the client. */
    @Test
    void initClosesItsClient() {
        try (var producer = TransactionalProducer.create(settings, StringSerializer::new, StringSerializer::new)) {
            allowThreads(1);

            assertThatCode(() -> assertThat(
                                    producer.init().error().orElseThrow().cause())
                            .isInstanceOf(OutOfMemoryError.class))
                    .doesNotThrowAnyException();
        }
    }

    /** The diagnosis needs one thread for its admin client, and one for the lookup of the coordinator. */
    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void theDiagnosisOfInitDoesNotThrow(int threads) {
        try (var producer = TransactionalProducer.create(settings, StringSerializer::new, StringSerializer::new)) {
            allowThreads(threads);

            assertThatCode(() -> assertThat(
                                    producer.init().error().orElseThrow().message())
                            .contains("unable to create native thread"))
                    .doesNotThrowAnyException();
        }
    }

    @Test
    void aPoolThatCannotStartStopsItsFirstProducers() {
        allowThreads(2);

        assertThatThrownBy(() -> TransactionPool.start(settings, 4, StringSerializer::new, StringSerializer::new))
                .isInstanceOf(OutOfMemoryError.class);
    }

    @Test
    void aPoolCanCloseItsProducers() {
        var pool = TransactionPool.start(settings, 2, StringSerializer::new, StringSerializer::new);
        eventually("a client").until(() -> isRunning("kafka-producer-network-thread | producer-" + id));
        allowThreads(0);

        assertThatCode(pool::close).doesNotThrowAnyException();
    }

    @Test
    @EnabledOnOs({OS.LINUX, OS.MAC})
    void connectionsWithoutAThreadLeaveNoFilesOpen() {
        var config = BrokerConnections.config(ClientSettings.of(settings.properties()));
        var system = (UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
        long before = system.getOpenFileDescriptorCount();
        allowThreads(0);

        for (int i = 0; i < 200; i++) {
            assertThatThrownBy(() -> BrokerConnections.open(config)).isInstanceOf(OutOfMemoryError.class);
        }

        assertThat(system.getOpenFileDescriptorCount()).isLessThan(before + 200);
    }

    private void allowThreads(int count) {
        freeThreads.set(count);
        limited.set(true);
    }

    private static boolean isRunning(String name) {
        return Thread.getAllStackTraces().keySet().stream()
                .anyMatch(thread -> thread.getName().contains(name));
    }
}
