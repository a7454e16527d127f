package io.github.kafkatxn.bench;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.errors.LogAndContinueExceptionHandler;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.KStream;
import org.apache.kafka.streams.kstream.Produced;

/** Copies with Kafka Streams and {@code exactly_once_v2}. */
final class StreamsCopy {
    private StreamsCopy() {}

    static Copy withDefaults(Serde<?> values) {
        return (bootstrapServers, group, input, output) ->
                start(bootstrapServers, group, input, output, values, Map.of(), false);
    }

    static Copy withDeadLetters(String deadLetterTopic) {
        Map<String, Object> more = Map.of(
                "deserialization.exception.handler",
                LogAndContinueExceptionHandler.class,
                "errors.dead.letter.queue.topic.name",
                deadLetterTopic);
        return tuned(Shape.SIMPLE, Broker.rejectingSerde(), more, false);
    }

    /** Has one thread for each partition, because further ones would be idle. */
    static Copy withSlowTransform() {
        Map<String, Object> more = Map.of(
                "num.stream.threads",
                Shape.SIMPLE.inputPartitions(),
                "consumer.heartbeat.interval.ms",
                Clients.QUICK_HEARTBEAT_MILLIS,
                "consumer.max.poll.records",
                100);
        return tuned(Shape.SIMPLE, Serdes.ByteArray(), more, true);
    }

    /** Commits as rarely as the processor does in a backlog. */
    static Copy tuned(Shape shape) {
        return tuned(shape, shape.values(), Map.of(), false);
    }

    private static Copy tuned(Shape shape, Serde<?> values, Map<String, Object> more, boolean slow) {
        Map<String, Object> settings = new HashMap<>(Map.of(
                "commit.interval.ms", 250, "consumer.max.poll.records", 5_000, "consumer.receive.buffer.bytes", -1));
        Clients.tunedProducer(shape).forEach((name, value) -> settings.put("producer." + name, value));
        settings.putAll(more);
        return (bootstrapServers, group, input, output) ->
                start(bootstrapServers, group, input, output, values, settings, slow);
    }

    private static <V> Copy.Running start(
            String bootstrapServers,
            String group,
            String input,
            String output,
            Serde<V> values,
            Map<String, Object> settings,
            boolean slow)
            throws Exception {
        StreamsBuilder builder = new StreamsBuilder();
        KStream<byte[], V> records = builder.stream(input, Consumed.with(Serdes.ByteArray(), values));
        if (slow) {
            records = records.peek((key, value) -> SlowCall.make());
        }
        records.to(output, Produced.with(Serdes.ByteArray(), values));
        Path state = Files.createTempDirectory("benchmark-streams-");
        Map<String, Object> config = new HashMap<>(settings);
        config.put("bootstrap.servers", bootstrapServers);
        config.put("application.id", group);
        config.put("processing.guarantee", "exactly_once_v2");
        config.put("auto.offset.reset", "earliest");
        config.put("state.dir", state.toString());
        Properties properties = new Properties();
        properties.putAll(config);
        KafkaStreams streams = new KafkaStreams(builder.build(), properties);
        streams.start();
        return () -> {
            if (streams.close(Duration.ofSeconds(10))) {
                streams.cleanUp();
            }
        };
    }
}
