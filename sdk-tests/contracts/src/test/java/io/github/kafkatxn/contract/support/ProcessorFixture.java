package io.github.kafkatxn.contract.support;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.ClusterProbe.helperConfig;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.Topic;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;

/**
 * Creates the processors of a test and closes them after the test. Then none of their threads may be left.
 *
 * <p>The tests run one after the other, because some of them pause the brokers.
 */
@Timeout(value = 180, threadMode = ThreadMode.SEPARATE_THREAD)
public abstract class ProcessorFixture extends TopicsFixture {

    /** The rebalance protocols of a consumer group. */
    public enum Protocol {
        /** JoinGroup and SyncGroup; one member computes the assignment. */
        CLASSIC,
        /** The protocol of KIP-848; the broker computes the assignment. */
        CONSUMER
    }

    private static final List<String> THREADS = List.of(
            "kafka-txn-lane",
            "kafka-txn-commit",
            "kafka-txn-transform",
            "kafka-txn-shutdown",
            "kafka-txn-ledger",
            "kafka-txn-settle");

    private final List<Processor> processors = new CopyOnWriteArrayList<>();

    @AfterEach
    protected void closeProcessors() {
        processors.forEach(Processor::close);
        processors.clear();
        eventually("the end of all threads of closed processors")
                .untilAsserted(() -> assertThat(threads()).isEmpty());
    }

    /** For tests that do not depend on the protocol, and so run on each target. */
    protected Protocol newestProtocol() {
        return target().hasConsumerProtocol() ? Protocol.CONSUMER : Protocol.CLASSIC;
    }

    /** Begins to build a processor with a dead-letter topic and the default timeouts of its clients. */
    protected ProcessorBuilder<ExactlyOnceProcessor> withDefaults(Topics topics) {
        return connected(ExactlyOnceProcessor.builder(bootstrapServers(), topics.group()))
                .deadLetterTopic(topics.deadLetters());
    }

    /** Begins to build a processor with a dead-letter topic and short timeouts. */
    public ProcessorBuilder<ExactlyOnceProcessor> settings(Topics topics, Protocol protocol) {
        return withoutDeadLetters(topics, protocol).deadLetterTopic(topics.deadLetters());
    }

    /** As {@link #settings(Topics, Protocol)}, with a listener for all events. */
    public ProcessorBuilder<ExactlyOnceProcessor> settings(Topics topics, Protocol protocol, ProcessorEvents events) {
        return settings(topics, protocol).listener(events);
    }

    /** Begins to build a processor with short timeouts that stops at a record it cannot process. */
    protected ProcessorBuilder<ExactlyOnceProcessor> withoutDeadLetters(Topics topics, Protocol protocol) {
        ProcessorBuilder<ExactlyOnceProcessor> settings = withShortTimeouts(
                        ExactlyOnceProcessor.builder(bootstrapServers(), topics.group()))
                .consumerProperty("max.poll.interval.ms", 20_000)
                .consumerProperty("group.protocol", groupProtocol(protocol.name()));
        return protocol == Protocol.CLASSIC
                ? settings.consumerProperty("session.timeout.ms", 10_000).consumerProperty("heartbeat.interval.ms", 300)
                : settings;
    }

    protected String bootstrapServers() {
        return String.valueOf(target().clientConfig().get("bootstrap.servers"));
    }

    /** Adds the properties that clients need to connect to the target, and a short shutdown timeout. */
    protected <P extends Processor> ProcessorBuilder<P> connected(ProcessorBuilder<P> settings) {
        target().clientConfig().forEach(settings::clientProperty);
        return settings.shutdownTimeout(Duration.ofSeconds(8)).consumerProperty("fetch.max.wait.ms", 50);
    }

    <P extends Processor> ProcessorBuilder<P> withShortTimeouts(ProcessorBuilder<P> settings) {
        if (target().replicas() == 1) {
            // The default is longer with one replica, and some tests wait for it.
            settings.producerProperty("transaction.timeout.ms", 10_000);
        }
        return connected(settings)
                .producerProperty("max.block.ms", 1_500)
                .consumerProperty("metadata.max.age.ms", 1_000);
    }

    /** For tests that count events or expect a commit during the stop: no call times out on a slow machine. */
    public static <P extends Processor> ProcessorBuilder<P> withLongTimeouts(ProcessorBuilder<P> settings) {
        return settings.shutdownTimeout(Duration.ofSeconds(60))
                .producerProperty("transaction.timeout.ms", 60_000)
                .producerProperty("max.block.ms", 30_000);
    }

    /** Sets a short transaction timeout. Unlike with the defaults, a single request may use almost all of it. */
    public static <P extends Processor> ProcessorBuilder<P> withTransactionTimeout(
            int millis, ProcessorBuilder<P> settings) {
        return withLongTimeouts(settings)
                .producerProperty("transaction.timeout.ms", millis)
                .producerProperty("delivery.timeout.ms", millis)
                .producerProperty("request.timeout.ms", millis - 100);
    }

    /** For tests in which the brokers do not respond. */
    public static <P extends Processor> ProcessorBuilder<P> withShortDeliveryTimeout(ProcessorBuilder<P> settings) {
        return settings.producerProperty("delivery.timeout.ms", 3_000).producerProperty("request.timeout.ms", 2_000);
    }

    /**
     * Waits until a record is committed. Before its first commit, a lane asks the brokers for topic ids. In an outage
     * it would wait for them so long that the group removes the member.
     */
    public static void awaitFirstCommit(ProcessorEvents events) {
        eventually("a committed record").until(() -> events.processed() > 0);
    }

    /** Waits until a call of a producer has failed because no broker responds. */
    public static void awaitUnansweredCall(ProcessorEvents events) {
        eventually("an unanswered call")
                .until(() -> !(events.repeatedCalls().isEmpty()
                        && events.repeats().isEmpty()
                        && events.doubts().isEmpty()));
    }

    /** Builds and starts a processor. */
    protected <P extends Processor> P start(ProcessorBuilder<P> settings) {
        P processor = create(settings);
        processor.start();
        return processor;
    }

    /** Builds a processor without starting it. */
    protected <P extends Processor> P create(ProcessorBuilder<P> settings) {
        P processor = settings.build();
        processors.add(processor);
        return processor;
    }

    /** Waits for a condition. Fails at once if the processor stops. */
    public static void whileRunning(Processor processor, BooleanSupplier condition) {
        eventually("progress of the processor")
                .until(() -> processor.stopReason().isPresent() || condition.getAsBoolean());
        assertThat(processor.stopReason()).isEmpty();
    }

    public static StopReason awaitStop(Processor processor) {
        try {
            Optional<StopReason> reason = processor.awaitStop(Duration.ofSeconds(60));
            return reason.orElseThrow(() -> new AssertionError("the processor has not stopped"));
        } catch (InterruptedException e) {
            throw new AssertionError("interrupted while the processor stops", e);
        }
    }

    /** Simulates work that takes this long, or a time without input. */
    public static void takeTime(Duration time) throws InterruptedException {
        boolean opened = new CountDownLatch(1).await(time.toMillis(), TimeUnit.MILLISECONDS);
        assertThat(opened).isFalse();
    }

    /** Appends 20 records that {@link #changingItsInput} can read. */
    protected void feedWithTypeHeader(Topics topics) {
        List<ProducerRecord<String, String>> records = IntStream.range(0, 20)
                .mapToObj(i -> new ProducerRecord<>(topics.in(), 0, "key" + i, "0:%04d".formatted(i)))
                .toList();
        records.forEach(record -> record.headers().add("type", new byte[] {1}));
        append(topics, records);
    }

    /**
     * Copies the records of {@link #feedWithTypeHeader}. The first attempt for each record fails. The deserializer
     * removes a header, as Spring's JsonDeserializer does, and the transform changes the arrays that it receives.
     */
    public static <P extends Processor> ProcessorBuilder<P> changingItsInput(
            ProcessorBuilder<P> builder, Topics topics, AtomicInteger attempts) {
        Topic<byte[], byte[]> in = Topic.of(
                topics.in(),
                () -> Serdes.serdeFrom(new ByteArraySerializer(), new HeaderRemovingDeserializer()),
                Serdes::ByteArray);
        Topic<byte[], byte[]> out = Topic.of(topics.out(), Serdes::ByteArray, Serdes::ByteArray);
        Set<Long> failed = ConcurrentHashMap.newKeySet();
        return builder.on(in, (record, outputs) -> {
            attempts.incrementAndGet();
            byte[] value = record.value().clone();
            Arrays.fill(record.key(), (byte) 0);
            Arrays.fill(record.value(), (byte) 0);
            if (failed.add(record.offset())) {
                throw new IllegalStateException("fails once");
            }
            outputs.send(out, null, value);
        });
    }

    /** Fails if the header or the key of the record was changed or removed. */
    private static final class HeaderRemovingDeserializer implements Deserializer<byte[]> {
        @Override
        public byte[] deserialize(String topic, byte[] data) {
            throw new AssertionError("called without headers");
        }

        @Override
        public byte[] deserialize(String topic, Headers headers, byte[] data) {
            Header type = headers.lastHeader("type");
            if (type == null || type.value()[0] != 1 || data[0] == 0) {
                throw new SerializationException("the type or the key has changed");
            }
            type.value()[0] = 0;
            headers.remove("type");
            return data;
        }
    }

    /** Fences the producer with this transactional id. */
    protected void fence(String transactionalId) {
        Map<String, Object> config = helperConfig(target().adminConfig());
        config.put("transactional.id", transactionalId);
        try (var other = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            other.initTransactions();
        }
    }

    private static List<String> threads() {
        return Thread.getAllStackTraces().keySet().stream()
                .map(Thread::getName)
                .filter(name -> THREADS.stream().anyMatch(name::startsWith))
                .toList();
    }
}
