package io.github.kafkatxn.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.google.protobuf.Timestamp;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.loop.RecordLoop;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.producer.ProducerSettings;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Counts the calls of a deserializer that fails in Jackson 2 or Protobuf. It needs no Spring. */
@WithKafka
class UnreadableRecordsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    /** Reads from elsewhere to deserialize a URI. */
    private static final ObjectMapper JSON = new ObjectMapper()
            .registerModule(new SimpleModule().addDeserializer(URI.class, new JsonDeserializer<URI>() {
                @Override
                public URI deserialize(JsonParser parser, DeserializationContext context) throws IOException {
                    return URI.create(new String(closedStream().readAllBytes(), StandardCharsets.UTF_8));
                }
            }));

    private enum Failure {
        JSON_SYNTAX(1),
        JSON_OF_ANOTHER_TYPE(1),
        BINARY_INSTEAD_OF_JSON(1),
        TRUNCATED_PROTOBUF(1),
        IO(3),
        IO_IN_JACKSON(3),
        IO_IN_JACKSON_WITHOUT_CAUSE(3),
        IO_IN_PROTOBUF(3);

        final int calls;

        Failure(int calls) {
            this.calls = calls;
        }

        Object read() throws IOException {
            return switch (this) {
                case JSON_SYNTAX -> JSON.readTree("{cents");
                case JSON_OF_ANOTHER_TYPE -> JSON.readValue("[\"many\"]", int[].class);
                case BINARY_INSTEAD_OF_JSON -> JSON.readTree(new byte[] {0, 0, 0, 0, 7, 2, 4, 6});
                case TRUNCATED_PROTOBUF -> Timestamp.parseFrom(new byte[] {8});
                case IO -> closedStream().read();
                case IO_IN_JACKSON -> JSON.readValue("[1]", URI[].class);
                case IO_IN_JACKSON_WITHOUT_CAUSE -> JSON.readValue("1", URI.class);
                case IO_IN_PROTOBUF -> Timestamp.parser().parseFrom(closedStream());
            };
        }
    }

    private final Map<Failure, Integer> calls = new ConcurrentHashMap<>();
    private final Topic<String, String> input = Topic.of(
            "in", Serdes::String, () -> Serdes.serdeFrom(new StringSerializer(), (topic, bytes) -> deserialize(bytes)));
    private ReferenceCluster kafka;

    @BeforeEach
    void produceOneRecordForEachFailure(ReferenceCluster cluster) throws Exception {
        kafka = cluster;
        kafka.createTopics("in", "dead");
        try (var producer = new KafkaProducer<>(
                Map.of("bootstrap.servers", kafka.bootstrapServers()),
                new StringSerializer(),
                new StringSerializer())) {
            for (Failure failure : Failure.values()) {
                producer.send(new ProducerRecord<>("in", failure.name())).get();
            }
        }
    }

    @Test
    void aProcessorRepeatsFailedIoButNoParseError() {
        try (var processor = ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "readers")
                .on(input, (record, outputs) -> {})
                .deadLetterTopic("dead")
                .build()) {
            processor.start();
            await().atMost(TIMEOUT).until(this::allAreDeadLetters);
        }
        assertCalls();
    }

    @Test
    void aLoopRepeatsFailedIoButNoParseError() {
        ProducerSettings settings = ProducerSettings.builder()
                .bootstrapServers(kafka.bootstrapServers())
                .transactionalId("reader")
                .build();
        try (var loop = RecordLoop.builder(settings)
                .on(input, (record, outputs) -> {})
                .deadLetterTopic("dead")
                .consume("readers")) {
            await().atMost(TIMEOUT)
                    .pollInSameThread()
                    .until(() -> loop.transact(Duration.ofMillis(100)), result -> allAreDeadLetters());
        }
        assertCalls();
    }

    private String deserialize(byte[] bytes) {
        Failure failure = Failure.valueOf(new String(bytes, StandardCharsets.UTF_8));
        calls.merge(failure, 1, Integer::sum);
        try {
            return failure.read().toString();
        } catch (IOException e) {
            throw new SerializationException(e);
        }
    }

    private boolean allAreDeadLetters() {
        return kafka.records("dead").size() == Failure.values().length;
    }

    private void assertCalls() {
        assertThat(EnumSet.allOf(Failure.class))
                .allSatisfy(failure -> assertThat(calls.get(failure)).isEqualTo(failure.calls));
    }

    private static InputStream closedStream() throws IOException {
        InputStream stream = InputStream.nullInputStream();
        stream.close();
        return stream;
    }
}
