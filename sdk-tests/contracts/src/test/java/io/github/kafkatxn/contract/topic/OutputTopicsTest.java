package io.github.kafkatxn.contract.topic;

import static io.github.kafkatxn.contract.support.ClusterProbe.commitStart;
import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.ClusterProbe;
import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.contract.support.WithThreeNodes;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.processor.Topic;
import java.net.ConnectException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.clients.producer.ProducerInterceptor;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.Serializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The configuration of an output topic is unusual, or changes while a processor runs. */
@WithThreeNodes
@Timeout(180)
@Tag("exhaustive")
class OutputTopicsTest {
    private static final Topic<String, String> IN = Topic.of("in", Serdes::String, Serdes::String);
    private static final Topic<String, String> OUT = Topic.of("out", Serdes::String, Serdes::String);
    private static final String INCOMPRESSIBLE =
            Stream.generate(() -> UUID.randomUUID().toString()).limit(1_000).collect(Collectors.joining());

    @Test
    void aTooLargeOutputBeforeATinyOneMakesADeadLetter(ReferenceCluster kafka) throws Exception {
        kafka.createTopics("in:1", "dead:1");
        try (Admin admin = admin(kafka);
                var processor = builder(kafka)
                        .deadLetterTopic("dead")
                        .producerProperty("transaction.timeout.ms", 4_000)
                        .on(IN, (input, outputs) -> {
                            outputs.send(OUT, "k", "x".repeat(input.value().equals("large") ? 6_000 : 100));
                            outputs.send(OUT, "k", null);
                        })
                        .build()) {
            createOutputTopic(admin, "max.message.bytes", "5000");
            // These records need more than the few small transactions that follow a failure.
            Collections.nCopies(1_500, "backlog").forEach(value -> kafka.produce("in", null, value));
            List.of("large", "last").forEach(value -> kafka.produce("in", null, value));
            processor.start();
            kafka.awaitLagZero("g");

            assertThat(kafka.records("out")).hasSize(2 * 1_501);
            assertThat(kafka.records("dead")).extracting(TopicRecord::value).containsExactly("large");
        }
    }

    /** With compression, the brokers accept the outputs of the other records, which are even larger. */
    @ParameterizedTest
    @CsvSource({"none, 1", "lz4, 42000"})
    void aTooLargeOutputBetweenTinyOnesMakesADeadLetter(String compression, int goodBytes, ReferenceCluster kafka)
            throws Exception {
        kafka.createTopics("in:1", "dead:1");
        try (Admin admin = admin(kafka);
                var processor = builder(kafka)
                        .deadLetterTopic("dead")
                        .producerProperty("compression.type", compression)
                        .producerProperty("transaction.timeout.ms", 4_000)
                        .on(IN, (input, outputs) -> {
                            outputs.send(OUT, "k", null);
                            outputs.send(
                                    OUT, "k", input.value().equals("large") ? INCOMPRESSIBLE : "x".repeat(goodBytes));
                            outputs.send(OUT, "k", null);
                        })
                        .build()) {
            createOutputTopic(admin, "max.message.bytes", "20000");
            for (int i = 1; i <= 60; i++) {
                kafka.produce("in", null, i % 17 == 0 ? "large" : "good");
            }
            processor.start();
            kafka.awaitLagZero("g");

            assertThat(kafka.records("out")).hasSize(3 * 57);
            assertThat(kafka.records("dead")).extracting(TopicRecord::value).containsExactly("large", "large", "large");
        }
    }

    /** The second large output is not part of the transaction that times out. */
    @Test
    void onlyTheFirstTooLargeOutputCausesATimeout(ReferenceCluster kafka) throws Exception {
        kafka.createTopics("in:1", "dead:1");
        ProcessorEvents events = new ProcessorEvents();
        try (Admin admin = admin(kafka);
                var processor = builder(kafka)
                        .listener(events)
                        .deadLetterTopic("dead")
                        .producerProperty("compression.type", "lz4")
                        .on(IN, (input, outputs) -> {
                            for (int i = input.value().equals("many") ? 40 : 1; i > 0; i--) {
                                outputs.send(OUT, "k", null);
                                outputs.send(
                                        OUT, "k", input.value().equals("large") ? INCOMPRESSIBLE : "x".repeat(9_000));
                            }
                        })
                        .build()) {
            createOutputTopic(admin, "max.message.bytes", "20000");
            processor.start();
            // The small transactions after the timeout end before the second large output.
            for (String value : List.of("large", "a", "b", "c", "d", "e")) {
                kafka.produce("in", null, value);
                kafka.awaitLagZero("g");
            }
            int timeouts = events.repeats().size();

            kafka.produce("in", null, "large");
            kafka.awaitLagZero("g");

            assertThat(kafka.records("dead")).extracting(TopicRecord::value).containsExactly("large", "large");
            assertThat(events.repeats()).hasSize(timeouts);

            FaultRule requests = kafka.faults().on(ApiKey.PRODUCE).everyTime().observe();
            kafka.produce("in", null, "many");
            kafka.awaitLagZero("g");
            assertThat(requests.hits()).as("requests for later valid outputs").isLessThan(32);
        }
    }

    @ParameterizedTest
    @CsvSource({"lz4, 9000, 0", "none, 100, 1"})
    void manyOutputsNeedFewRequestsAfterATimeout(String compression, int bytes, int growth, ReferenceCluster kafka) {
        kafka.createTopics("in:1", "out:1");
        kafka.produce("in", null, "many");
        FaultRule outage = kafka.faults().on(ApiKey.PRODUCE).everyTime().answerWith(Errors.NOT_ENOUGH_REPLICAS);
        ProcessorEvents events = new ProcessorEvents();
        try (var processor = builder(kafka)
                .listener(events)
                .producerProperty("compression.type", compression)
                .producerProperty("transaction.timeout.ms", 4_000)
                .on(IN, (input, outputs) -> {
                    for (int i = 0; i < 100; i++) {
                        outputs.send(OUT, "k", null);
                        outputs.send(OUT, "k", "x".repeat(bytes + i * growth));
                    }
                })
                .build()) {
            processor.start();
            eventually("a timeout").until(() -> !events.repeats().isEmpty());
            FaultRule requests = kafka.faults().on(ApiKey.PRODUCE).everyTime().delay(Duration.ofMillis(1));
            outage.remove();
            kafka.awaitLagZero("g");

            assertThat(kafka.records("out")).hasSize(200);
            assertThat(requests.hits()).isLessThan(32);
        }
    }

    @Test
    void theConfiguredTransactionTimeoutAppliesAgainAfterFastCommits(ReferenceCluster kafka) {
        kafka.createTopics("in:1", "out:1");
        kafka.produce("in", null, "first");
        FaultRule outage = kafka.faults().on(ApiKey.PRODUCE).everyTime().answerWith(Errors.NOT_ENOUGH_REPLICAS);
        try (Admin admin = admin(kafka);
                var processor = builder(kafka)
                        .instance("one")
                        .producerProperty("transaction.timeout.ms", 4_000)
                        .on(IN, (input, outputs) -> outputs.send(OUT, "k", input.value()))
                        .build()) {
            processor.start();
            outage.awaitHit();
            eventually("a longer transaction timeout")
                    .until(() -> !transactionTimeouts(admin).equals(Set.of(4_000L)));
            outage.remove();

            eventually("the configured transaction timeout")
                    .pollInterval(Duration.ofMillis(10))
                    .until(() -> {
                        kafka.produce("in", null, "next");
                        return transactionTimeouts(admin).equals(Set.of(4_000L));
                    });
        }
    }

    private static Set<Long> transactionTimeouts(Admin admin) {
        return ClusterProbe.get(admin.describeTransactions(List.of("g/one/0/0", "g/one/0/1"))
                        .all())
                .values()
                .stream()
                .map(TransactionDescription::transactionTimeoutMs)
                .collect(Collectors.toSet());
    }

    @Test
    void manyForbiddenOutputsNeedFewRequests(ReferenceCluster kafka) throws Exception {
        kafka.createTopics("in:1", "dead:1");
        try (Admin admin = admin(kafka);
                var processor = builder(kafka)
                        .deadLetterTopic("dead")
                        .maxAttempts(1)
                        .on(IN, (input, outputs) -> outputs.send(OUT, null, input.value()))
                        .build()) {
            createOutputTopic(admin, "cleanup.policy", "compact");
            Collections.nCopies(200, "no key").forEach(value -> kafka.produce("in", null, value));
            FaultRule described =
                    kafka.faults().on(ApiKey.DESCRIBE_CONFIGS).everyTime().delayAnswer(Duration.ofMillis(1));
            processor.start();
            kafka.awaitLagZero("g");

            assertThat(kafka.records("dead")).hasSize(200);
            assertThat(described.hits()).isLessThan(200);
        }
    }

    @Test
    void aKeyMovesToANewPartitionOnlyOnce(ReferenceCluster kafka) throws Exception {
        kafka.createTopics("in:1", "out:1");
        try (Admin admin = admin(kafka);
                var processor = builder(kafka)
                        .on(IN, (input, outputs) -> outputs.send(OUT, "d", input.value()))
                        .build()) {
            processor.start();
            for (int i = 10; i < 30; i++) {
                if (i == 16) {
                    admin.createPartitions(Map.of("out", NewPartitions.increaseTo(7)))
                            .all()
                            .get();
                    // Only one of the two producers asks for the new metadata.
                    kafka.faults().on(ApiKey.PRODUCE).topic("out").answerWith(Errors.NOT_LEADER_OR_FOLLOWER);
                }
                kafka.produce("in", null, Integer.toString(i));
                kafka.awaitLagZero("g");
            }
        }

        assertThat(kafka.records("out").stream()
                        .sorted(Comparator.comparing(record -> String.valueOf(record.value())))
                        .map(TopicRecord::partition))
                .hasSize(20)
                .isSorted();
    }

    /** Stops the processor when a lane closes a producer. */
    public static final class StopAtClose implements ProducerInterceptor<byte[], byte[]> {
        private Runnable stop = () -> {};

        @Override
        public void configure(Map<String, ?> properties) {
            stop = (Runnable) Objects.requireNonNull(properties.get("stop"));
        }

        @Override
        public ProducerRecord<byte[], byte[]> onSend(ProducerRecord<byte[], byte[]> record) {
            return record;
        }

        @Override
        public void close() {
            stop.run();
        }
    }

    @Test
    void aStopWhileAProducerIsReplacedCommitsTheOutputs(ReferenceCluster kafka) throws Exception {
        // For so many partitions, the lane replaces each producer by one with smaller record batches.
        kafka.createTopics("in:1", "out:64");
        kafka.produce("in", null, "only");
        // Otherwise the record could join the transaction for the start offset, which needs no new producer.
        commitStart(kafka, "g", "in", 1);
        AtomicReference<ExactlyOnceProcessor> running = new AtomicReference<>();
        Runnable stop = () -> Objects.requireNonNull(running.get()).stop();
        try (var processor = builder(kafka)
                .producerProperty("interceptor.classes", StopAtClose.class.getName())
                .producerProperty("stop", stop)
                .on(IN, (input, outputs) -> outputs.send(OUT, null, input.value()))
                .build()) {
            running.set(processor);
            processor.start();

            assertThat(processor.awaitStop(Duration.ofSeconds(60))).isPresent();
        }

        assertThat(kafka.records("out")).extracting(TopicRecord::value).containsExactly("only");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @SuppressWarnings("unchecked") // The class of the list has no type argument.
    void theElementsOfAListSerdeAreConfigured(boolean fromParts, ReferenceCluster kafka) {
        kafka.createTopics("in:1", "out:1");
        kafka.produce("in", null, "text");
        Topic<String, List<List<String>>> lists = Topic.of("out", Serdes::String, () -> {
            Serde<List<List<String>>> serde =
                    Serdes.ListSerde(ArrayList.class, Serdes.ListSerde(ArrayList.class, Serdes.String()));
            return fromParts ? Serdes.serdeFrom(serde.serializer(), serde.deserializer()) : serde;
        });
        try (var processor = builder(kafka)
                .producerProperty("serializer.encoding", "UTF-16BE")
                .on(IN, (input, outputs) -> outputs.send(lists, null, List.of(List.of(input.value()))))
                .build()) {
            processor.start();
            eventually("an output or a stop")
                    .until(() -> !kafka.records("out").isEmpty()
                            || processor.stopReason().isPresent());

            assertThat(processor.stopReason()).isEmpty();
        }

        assertThat(kafka.records("out").get(0).value()).endsWith("\0t\0e\0x\0t");
    }

    @Test
    void aSerializerPrefersThePropertiesOfTheProducers(ReferenceCluster kafka) {
        kafka.createTopics("in:1", "out:1");
        kafka.produce("in", null, "text");
        try (var processor = builder(kafka)
                .consumerProperty("serializer.encoding", "UTF-16")
                .producerProperty("serializer.encoding", "UTF-8")
                .on(IN, (input, outputs) -> outputs.send(OUT, null, input.value()))
                .build()) {
            processor.start();
            kafka.awaitLagZero("g");
        }

        assertThat(kafka.records("out")).extracting(TopicRecord::value).containsExactly("text");
    }

    @ParameterizedTest
    @CsvSource({"false, out", "true, dead"})
    void anOutageOfASerializerCountsUnlessTheTransformRejectsTheRecord(
            boolean rejects, String topicOfRecord, ReferenceCluster kafka) {
        kafka.createTopics("in:1", "out:1", "dead:1");
        kafka.produce("in", null, "a");
        AtomicBoolean away = new AtomicBoolean(true);
        Serializer<String> registered = (topic, value) -> {
            if (away.getAndSet(false)) {
                throw new SerializationException("no schema", new ConnectException("Connection refused"));
            }
            return value.getBytes(StandardCharsets.UTF_8);
        };
        var out = Topic.of("out", Serdes::String, () -> Serdes.serdeFrom(registered, new StringDeserializer()));

        try (var processor = builder(kafka)
                .deadLetterTopic("dead")
                .maxAttempts(1)
                .on(IN, (input, outputs) -> {
                    try {
                        outputs.send(out, null, input.value());
                    } catch (RuntimeException e) {
                        throw rejects
                                ? new RejectedRecordException("too slow")
                                : new IllegalStateException("cannot publish");
                    }
                })
                .build()) {
            processor.start();
            kafka.awaitLagZero("g");
        }

        assertThat(kafka.records(topicOfRecord)).extracting(TopicRecord::value).containsExactly("a");
    }

    private static ProcessorBuilder<ExactlyOnceProcessor> builder(ReferenceCluster kafka) {
        return ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "g");
    }

    private static void createOutputTopic(Admin admin, String property, String value) throws Exception {
        admin.createTopics(List.of(new NewTopic("out", 1, (short) 3).configs(Map.of(property, value))))
                .all()
                .get();
    }

    private static Admin admin(ReferenceCluster kafka) {
        return Admin.create(Map.of("bootstrap.servers", kafka.bootstrapServers()));
    }
}
