package io.github.kafkatxn.contract.environment;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.contract.support.ProcessorFixture;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorListener;
import io.github.kafkatxn.processor.ShareProcessor;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.StopReason.Kind;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionListener;
import io.github.kafkatxn.producer.TransactionPool;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.BatchResult;
import io.github.kafkatxn.result.ErrorCategory;
import io.github.kafkatxn.result.TxnError;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.clients.producer.Partitioner;
import org.apache.kafka.clients.producer.ProducerInterceptor;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RoundRobinPartitioner;
import org.apache.kafka.common.Cluster;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.MetricName;
import org.apache.kafka.common.errors.NetworkException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.metrics.JmxReporter;
import org.apache.kafka.common.metrics.Monitorable;
import org.apache.kafka.common.metrics.PluginMetrics;
import org.apache.kafka.common.metrics.Sensor;
import org.apache.kafka.common.security.authenticator.AbstractLogin.DefaultLoginCallbackHandler;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.ListSerializer;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.Serializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Settings and topics that are far from the usual ones. */
@Tag("exhaustive")
@OnCluster(REFERENCE)
class ExtremeSettingsTest extends ProcessorFixture {
    @ParameterizedTest
    @CsvSource({
        "interceptor.classes, no.such.Interceptor, no.such.Interceptor",
        "interceptor.classes, org.apache.kafka.clients.producer.ProducerInterceptor, ProducerInterceptor",
        "interceptor.classes, java.lang.String, java.lang.String",
        "interceptor.classes, io.github.kafkatxn.contract.environment.ExtremeSettingsTest$WithoutLibrary, class path",
        "security.protocol, SSL, NoSuchFileException: no-such-truststore"
    })
    void aProducerThatCannotBeCreatedStopsTheStart(String property, String value, String named) {
        Topics topics = topics(1);

        StopReason reason = awaitStop(start(withDefaults(topics)
                .producerProperty(property, value)
                .producerProperty("ssl.truststore.location", "no-such-truststore")
                .giveUpAfter(Duration.ofSeconds(20))
                .on(topics.input(), topics.copy())));

        assertThat(reason.kind()).isEqualTo(StopReason.Kind.CONFIGURATION);
        assertThat(reason.message()).contains("Cannot create the producer", named);
    }

    @Test
    void aRunningProcessorTriesAgainIfItCannotCreateAProducer() {
        Topics topics = topics(1);
        AtomicBoolean failNext = new AtomicBoolean();
        feed(topics, 0, 1);
        start(withDefaults(topics)
                .instance("a")
                .producerProperty("interceptor.classes", FailingOnce.class.getName())
                .producerProperty(FailingOnce.FAIL_NEXT, failNext)
                .on(topics.input(), topics.copy()));
        awaitLagZero(topics);

        failNext.set(true);
        fence(topics.group() + "/a/0/0");
        fence(topics.group() + "/a/0/1");
        feed(topics, 0, 1);

        assertCopied(topics);
        assertThat(failNext).isFalse();
    }

    @Test
    void aRunningPoolTriesAgainIfItCannotCreateAProducer() {
        String out = topic("out", 1);
        AtomicBoolean failNext = new AtomicBoolean();
        AtomicReference<String> id = new AtomicReference<>();
        ProducerSettings settings = ProducerSettings.builder()
                .bootstrapServers(bootstrapServers())
                .transactionalId(unique("pool"))
                .property("interceptor.classes", FailingOnce.class.getName())
                .property(FailingOnce.FAIL_NEXT, failNext)
                .listener(new TransactionListener() {
                    @Override
                    public void onBegin(String transactionalId) {
                        id.set(transactionalId);
                    }
                })
                .build();

        try (var pool =
                TransactionPool.<String, String>start(settings, 1, StringSerializer::new, StringSerializer::new)) {
            var _ = pool.run(Duration.ofMinutes(1), batch -> batch.send(new ProducerRecord<>(out, "a")));
            failNext.set(true);
            fence(Objects.requireNonNull(id.get()));

            assertThat(pool.run(Duration.ofMinutes(1), batch -> batch.send(new ProducerRecord<>(out, "b"))))
                    .isInstanceOf(BatchResult.Committed.class);
            assertThat(failNext).isFalse();
        }
    }

    /** Fails like an interceptor that cannot reach another system at the moment. */
    public static final class FailingOnce implements ProducerInterceptor<byte[], byte[]> {
        static final String FAIL_NEXT = "test.fail.next";

        @Override
        public void configure(Map<String, ?> configs) {
            if (((AtomicBoolean) Objects.requireNonNull(configs.get(FAIL_NEXT))).getAndSet(false)) {
                throw new IllegalStateException("the audit service is unavailable");
            }
        }

        @Override
        public ProducerRecord<byte[], byte[]> onSend(ProducerRecord<byte[], byte[]> record) {
            return record;
        }

        @Override
        public void close() {}
    }

    /** A lane of a share group replaces its first consumer after it has checked the cluster, and after each pause. */
    @Test
    void aRunningProcessorTriesAgainIfItCannotCreateAConsumer() throws InterruptedException {
        Topics topics = topics(1);
        AtomicInteger consumers = new AtomicInteger();
        Duration giveUpAfter = Duration.ofSeconds(5);

        ShareProcessor processor = start(connected(ShareProcessor.builder(bootstrapServers(), topics.group()))
                .atLeastOnce()
                .acceptGroupDefaults()
                .deadLetterTopic(topics.deadLetters())
                .giveUpAfter(giveUpAfter)
                .consumerProperty("metric.reporters", EverySecondConsumerFails.class.getName())
                .consumerProperty(EverySecondConsumerFails.CONSUMERS, consumers)
                .on(topics.input(), topics.copy()));
        eventually("a third consumer, or a stop")
                .until(() -> consumers.get() > 2 || processor.stopReason().isPresent());
        processor.pause();
        takeTime(giveUpAfter.plusSeconds(1));
        processor.resume();
        eventually("a fifth consumer, or a stop")
                .until(() -> consumers.get() > 4 || processor.stopReason().isPresent());

        assertThat(processor.stopReason()).isEmpty();
    }

    @Test
    void aPoolAndAProducerAcceptAListSerializerThatChangesItsProperties() {
        String out = topic("out", 1);
        ProducerSettings settings = ProducerSettings.builder()
                .bootstrapServers(bootstrapServers())
                .transactionalId(unique("lists"))
                .build();
        Supplier<ListSerializer<String>> lists = () -> new ListSerializer<>(new StringSerializer() {
            @Override
            public void configure(Map<String, ?> configs, boolean isKey) {
                configs.remove("acks");
            }
        });

        try (var pool = TransactionPool.<String, List<String>>start(settings, 1, StringSerializer::new, lists);
                var producer =
                        TransactionalProducer.<String, List<String>>create(settings, StringSerializer::new, lists)) {
            assertThat(pool.run(Duration.ofMinutes(1), batch -> batch.send(new ProducerRecord<>(out, List.of("a")))))
                    .isInstanceOf(BatchResult.Committed.class);
            assertThat(producer.init().error()).isEmpty();
        }
    }

    @Test
    void aSessionTimeoutThatTheBrokersRejectIsNamed() {
        Topics topics = topics(1);

        StopReason reason = awaitStop(start(withDefaults(topics)
                .consumerProperty("session.timeout.ms", 2_000_000)
                .on(topics.input(), topics.copy())));

        assertThat(reason.message()).contains("change session.timeout.ms");
    }

    @Test
    void anAdminClientThatCannotBeCreatedStopsTheStart() {
        Topics topics = topics(1);

        StopReason reason = awaitStop(start(withDefaults(topics)
                .consumerProperty("metric.reporters", NeedsGroupId.class.getName())
                .giveUpAfter(Duration.ofSeconds(20))
                .on(topics.input(), topics.copy())));

        assertThat(reason.kind()).isEqualTo(StopReason.Kind.CONFIGURATION);
        assertThat(reason.message()).contains("Cannot create the admin client", "no group id");
    }

    /** Works only in a consumer. */
    public static final class NeedsGroupId extends JmxReporter {
        @Override
        public void configure(Map<String, ?> configs) {
            Objects.requireNonNull(configs.get("group.id"), "no group id");
        }
    }

    @Test
    void partitionersAreOpenOnlyWhileTheProcessorRuns() {
        Topics topics = topics(1);
        Set<Object> open = ConcurrentHashMap.newKeySet();
        Processor processor = create(withDefaults(topics)
                .lanes(2)
                .producerProperty("partitioner.class", CountedPartitioner.class.getName())
                .producerProperty(CountedPartitioner.OPEN, open)
                .on(topics.input(), topics.copy()));
        assertThat(open).isEmpty();

        processor.start();
        eventually("a partitioner with its own id for each lane").until(() -> open.size() == 2);
        processor.close();
        processor.close();

        assertThat(open).isEmpty();
        assertThat(processor.stopReason()).map(StopReason::kind).contains(StopReason.Kind.REQUESTED);
    }

    @Test
    void monitorablePluginsReceiveTheirMetrics() {
        Topics topics = topics(1);
        feed(topics, 0, 3);
        Supplier<Serde<String>> measured = () -> Serdes.serdeFrom(new Measured(), new Measured());
        Topic<String, String> out = Topic.of(topics.out(), measured, measured);
        start(withDefaults(topics)
                .producerProperty("partitioner.class", Measured.class)
                .on(
                        Topic.of(topics.in(), measured, measured),
                        (record, outputs) -> outputs.send(out, record.key(), record.value())));
        assertExactlyOnce(topics);

        ProducerSettings settings = ProducerSettings.builder()
                .bootstrapServers(bootstrapServers())
                .transactionalId(unique("producer"))
                .build();
        ProducerRecord<String, String> record = new ProducerRecord<>(topics.out(), "key", "value");
        try (var pool = TransactionPool.<String, String>start(settings, 1, Measured::new, Measured::new);
                var producer = TransactionalProducer.<String, String>create(settings, Measured::new, Measured::new)) {
            assertThat(pool.run(Duration.ofMinutes(1), batch -> batch.send(record)))
                    .isInstanceOf(BatchResult.Committed.class);
            producer.init().orElseThrow();
            var transaction = producer.beginTransaction().orElseThrow();
            assertThat(transaction.send(record)).succeedsWithin(Duration.ofMinutes(1));
        }
    }

    @Test
    void aDeserializerThatRejectsItsMetricsStopsTheProcessor() {
        Topics topics = topics(1);
        feed(topics, 0, 1);
        Topic<String, String> in =
                Topic.of(topics.in(), Serdes::String, () -> Serdes.serdeFrom(new StringSerializer(), new WrongTags()));

        StopReason reason = awaitStop(start(withDefaults(topics).on(in, topics.copy())));

        assertThat(reason.kind()).isEqualTo(Kind.CONFIGURATION);
        assertThat(reason.message()).contains("serde", "wrong tags");
    }

    @Test
    void aSerdeThatCannotCreateItsDeserializerStopsTheProcessor() {
        class Incomplete implements Serde<String> {
            @Override
            public Serializer<String> serializer() {
                return new StringSerializer();
            }

            @Override
            public Deserializer<String> deserializer() {
                throw new IllegalStateException("no registry URL");
            }
        }
        Topics topics = topics(1);
        feed(topics, 0, 1);

        Processor processor =
                start(withDefaults(topics).on(Topic.of(topics.in(), Serdes::String, Incomplete::new), topics.copy()));

        assertThat(awaitStop(processor)).asString().contains("CONFIGURATION", "no registry URL");
    }

    @Test
    void aPartitionerThatCannotBeConfiguredStopsTheStart() {
        Topics topics = topics(1);
        Processor processor = start(withDefaults(topics)
                .producerProperty("partitioner.class", FailingPartitioner.class)
                .producerProperty(FailingOnce.FAIL_NEXT, new AtomicBoolean(true))
                .on(topics.input(), topics.copy()));

        assertThat(awaitStop(processor)).asString().contains("CONFIGURATION", "partitioner.class", "audit service");
    }

    public static final class FailingPartitioner extends RoundRobinPartitioner {
        @Override
        public void configure(Map<String, ?> configs) {
            new FailingOnce().configure(configs);
        }
    }

    public static final class WrongTags extends Measured {
        @Override
        public void withPluginMetrics(PluginMetrics metrics) {
            throw new IllegalArgumentException("wrong tags");
        }
    }

    /** Fails unless it has received its metrics. */
    public static class Measured implements Serializer<String>, Deserializer<String>, Partitioner, Monitorable {
        private Optional<Sensor> calls = Optional.empty();

        @Override
        public void withPluginMetrics(PluginMetrics metrics) {
            calls = Optional.of(metrics.addSensor("calls"));
        }

        @Override
        public byte[] serialize(String topic, String data) {
            calls.orElseThrow().record();
            return data.getBytes(StandardCharsets.UTF_8);
        }

        @Override
        public String deserialize(String topic, byte[] data) {
            calls.orElseThrow().record();
            return new String(data, StandardCharsets.UTF_8);
        }

        @Override
        public int partition(
                String topic, Object key, byte[] keyBytes, Object value, byte[] valueBytes, Cluster cluster) {
            calls.orElseThrow().record();
            return 0;
        }

        @Override
        public void configure(Map<String, ?> configs) {}

        @Override
        public void configure(Map<String, ?> configs, boolean isKey) {}

        @Override
        public void close() {}
    }

    /** Collects the client ids of its open instances. */
    public static final class CountedPartitioner extends RoundRobinPartitioner {
        static final String OPEN = "test.open";

        private Runnable remove = () -> {};

        @Override
        @SuppressWarnings("unchecked")
        public void configure(Map<String, ?> configs) {
            Set<Object> open = (Set<Object>) Objects.requireNonNull(configs.get(OPEN));
            Object id = Objects.requireNonNull(configs.get("client.id"));
            open.add(id);
            remove = () -> open.remove(id);
        }

        @Override
        public void close() {
            remove.run();
        }
    }

    /** Counts the consumers, and fails in every second one. */
    public static final class EverySecondConsumerFails extends JmxReporter {
        static final String CONSUMERS = "test.consumers";

        @Override
        public void configure(Map<String, ?> configs) {
            if (configs.containsKey("group.id")
                    && configs.get(CONSUMERS) instanceof AtomicInteger consumers
                    && consumers.incrementAndGet() % 2 == 0) {
                throw new IllegalStateException("the metrics service is unavailable");
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"MissingJar, NoClassDefFoundError, class path", "FailedAssertion, AssertionError, correct the code"})
    void aPoolDoesNotAskForARetryAfterAnErrorOfAnInterceptor(String interceptor, String error, String advice) {
        String out = topic("out", 1);
        ProducerSettings settings = ProducerSettings.builder()
                .bootstrapServers(bootstrapServers())
                .transactionalId(unique("pool"))
                .property("interceptor.classes", ExtremeSettingsTest.class.getName() + "$" + interceptor)
                .build();

        try (var pool =
                TransactionPool.<String, String>start(settings, 1, StringSerializer::new, StringSerializer::new)) {
            assertThat(pool.run(Duration.ofMinutes(1), batch -> batch.send(new ProducerRecord<>(out, "a"))))
                    .isInstanceOfSatisfying(BatchResult.NotCommitted.class, failed -> {
                        assertThat(failed.error().action()).isEqualTo(Action.STOP);
                        assertThat(failed.error().message()).contains(error, advice);
                    });
        }
    }

    /** Fails like an interceptor whose library is not on the class path. */
    public static class MissingJar implements ProducerInterceptor<byte[], byte[]> {
        @Override
        public void configure(Map<String, ?> configs) {}

        @Override
        public ProducerRecord<byte[], byte[]> onSend(ProducerRecord<byte[], byte[]> record) {
            throw new NoClassDefFoundError("tracing/Span");
        }

        @Override
        public void close() {}
    }

    public static final class FailedAssertion extends MissingJar {
        @Override
        public ProducerRecord<byte[], byte[]> onSend(ProducerRecord<byte[], byte[]> record) {
            throw new AssertionError("no trace id");
        }
    }

    /** Needs the missing library already at the start. */
    public static final class WithoutLibrary extends MissingJar {
        @Override
        public void configure(Map<String, ?> configs) {
            throw new NoClassDefFoundError("tracing/Tracer");
        }
    }

    @Test
    void initNamesAllCausesIfASerializerCannotBeConfigured() {
        class Unconfigurable extends StringSerializer {
            @Override
            public void configure(Map<String, ?> configs, boolean isKey) {
                throw new KafkaException(
                        "no schema", new IllegalStateException("registry", new IOException("wrong password")));
            }
        }
        ProducerSettings settings = ProducerSettings.builder()
                .bootstrapServers(bootstrapServers())
                .transactionalId(unique("producer"))
                .build();

        try (var producer =
                TransactionalProducer.<String, String>create(settings, StringSerializer::new, Unconfigurable::new)) {
            TxnError error = producer.init().error().orElseThrow();

            assertThat(error.category()).isEqualTo(ErrorCategory.INVALID_CONFIGURATION);
            assertThat(error.action()).isEqualTo(Action.STOP);
            assertThat(error.message())
                    .contains("Cannot create the producer", "no schema", "registry", "IOException: wrong password")
                    .doesNotContain("wrong time");
        }
    }

    /** The client wraps the exception of a SASL plugin several times. */
    @Test
    void initCanBeRepeatedAfterARetriableExceptionOfALoginPlugin() {
        ProducerSettings settings = ProducerSettings.builder()
                .bootstrapServers(bootstrapServers())
                .transactionalId(unique("producer"))
                .property("security.protocol", "SASL_PLAINTEXT")
                .property("sasl.mechanism", "PLAIN")
                .property("sasl.jaas.config", PlainLoginModule.class.getName() + " required;")
                .property("sasl.login.callback.handler.class", UnavailableSecrets.class.getName())
                .build();

        try (var producer =
                TransactionalProducer.<String, String>create(settings, StringSerializer::new, StringSerializer::new)) {
            assertThat(producer.init().error().orElseThrow().action()).isEqualTo(Action.RETRY_CALL);
        }
    }

    /** Fails like a plugin that cannot fetch its password at the moment. */
    public static final class UnavailableSecrets extends DefaultLoginCallbackHandler {
        @Override
        public void configure(Map<String, ?> configs, String mechanism, List<AppConfigurationEntry> entries) {
            throw new TimeoutException("the secret store is unavailable");
        }
    }

    /** The lane first commits the position at which it starts. */
    @Test
    void aStopDoesNotWaitForTheLoginsOfAllLanes() {
        Topics topics = topics(1);
        SlowLogin.Attempts attempts = new SlowLogin.Attempts(new AtomicInteger(), new CompletableFuture<>());
        Processor processor = start(withDefaults(topics)
                .lanes(4)
                .consumerProperty("security.protocol", "SASL_PLAINTEXT")
                .consumerProperty("sasl.mechanism", "PLAIN")
                .consumerProperty("sasl.jaas.config", PlainLoginModule.class.getName() + " required;")
                .consumerProperty("sasl.login.callback.handler.class", SlowLogin.class.getName())
                .consumerProperty(SlowLogin.ATTEMPTS, attempts)
                .on(topics.input(), topics.copy()));
        eventually("the first login").until(() -> attempts.begun().get() > 0);

        processor.stop();
        attempts.mayFail().complete(null);

        assertThat(awaitStop(processor).kind()).isEqualTo(Kind.REQUESTED);
        assertThat(attempts.begun()).hasValue(1);
    }

    public static final class SlowLogin extends DefaultLoginCallbackHandler {
        static final String ATTEMPTS = "test.attempts";

        record Attempts(AtomicInteger begun, CompletableFuture<Void> mayFail) {}

        @Override
        public void configure(Map<String, ?> configs, String mechanism, List<AppConfigurationEntry> entries) {
            Attempts attempts = (Attempts) Objects.requireNonNull(configs.get(ATTEMPTS));
            attempts.begun().incrementAndGet();
            attempts.mayFail().join();
            throw new NetworkException("the token service is unavailable");
        }
    }

    @Test
    void aLongCommitIntervalDoesNotDelayTheFirstRecord() {
        Topics topics = topics(1);
        start(withDefaults(topics)
                .producerProperty("transaction.timeout.ms", 600_000)
                .commitInterval(Duration.ofMinutes(5))
                .on(topics.input(), topics.copy()));
        probe().awaitCommittedOffset(topics.group(), topics.partition(0), 0);

        feed(topics, 0, 1);

        assertCopied(topics);
    }

    @Test
    void anOffsetResetToATimeBefore1970ReadsAllRecords() {
        Topics topics = topics(1);
        feed(topics, 0, 3);

        start(withDefaults(topics)
                .consumerProperty("auto.offset.reset", "by_duration:P99999D")
                .on(topics.input(), topics.copy()));

        assertCopied(topics);
    }

    /**
     * A producer keeps {@code batch.size} bytes for each partition to which it has sent. If that exceeded its buffer,
     * it would send a record batch for each record.
     */
    @Test
    void aProducerHasASmallRecordBatchForEachOfManyOutputPartitions() {
        Set<Integer> batchSizes = ConcurrentHashMap.newKeySet();
        Topics topics = topics(1);
        Topic<String, String> out = strings(topic("many", 160));
        ProcessorEvents events = new ProcessorEvents();
        Map<String, Supplier<Map<MetricName, ? extends Metric>>> clients = new ConcurrentHashMap<>();

        start(withLongTimeouts(withDefaults(topics))
                .listener(events)
                .listener(new ProcessorListener() {
                    @Override
                    public void onClientCreated(
                            int lane, String id, Supplier<Map<MetricName, ? extends Metric>> metrics) {
                        clients.put(id, metrics);
                    }
                })
                .producerProperty("linger.ms", 10_000)
                .producerProperty("interceptor.classes", BatchSizeInterceptor.class.getName())
                .producerProperty(BatchSizeInterceptor.SIZES, batchSizes)
                .on(
                        topics.input(),
                        (record, outputs) -> IntStream.range(0, 480)
                                .forEach(i -> outputs.send(out, new ProducerRecord<>(out.name(), i % 160, "", "")))));
        probe().awaitCommittedOffset(topics.group(), topics.partition(0), 0);
        feed(topics, 0, 1);
        awaitLagZero(topics);

        assertThat(clients.values().stream()
                        .flatMap(metrics -> metrics.get().entrySet().stream())
                        .filter(metric -> metric.getKey().name().equals("bufferpool-wait-time-ns-total"))
                        .map(metric -> metric.getValue().metricValue()))
                .as("waits for memory")
                .containsOnly(0.0);
        assertThat(events.outages()).isEmpty();
        assertThat(batchSizes).as("at least the default of Kafka").hasSize(1).allMatch(size -> size >= 16_384);
    }

    /** Collects the {@code batch.size} of each producer that sends a record. */
    public static final class BatchSizeInterceptor implements ProducerInterceptor<byte[], byte[]> {
        static final String SIZES = "test.sizes";

        private Runnable collect = () -> {};

        @Override
        @SuppressWarnings("unchecked")
        public void configure(Map<String, ?> configs) {
            Set<Object> sizes = (Set<Object>) Objects.requireNonNull(configs.get(SIZES));
            collect = () -> sizes.add(configs.get("batch.size"));
        }

        @Override
        public ProducerRecord<byte[], byte[]> onSend(ProducerRecord<byte[], byte[]> record) {
            collect.run();
            return record;
        }

        @Override
        public void close() {}
    }
}
