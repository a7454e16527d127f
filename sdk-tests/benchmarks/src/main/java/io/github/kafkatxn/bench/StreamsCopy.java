package io.github.kafkatxn.bench;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Produced;

/** Copies with Kafka Streams and {@code exactly_once_v2}. */
final class StreamsCopy {
    private StreamsCopy() {}

    /** Commits as rarely as the processor does in a backlog. */
    static Copy tuned(Shape shape) {
        Map<String, Object> settings = new HashMap<>(Map.of(
                "commit.interval.ms", 250, "consumer.max.poll.records", 5_000, "consumer.receive.buffer.bytes", -1));
        Clients.tunedProducer(shape).forEach((name, value) -> settings.put("producer." + name, value));
        return (bootstrapServers, group, input, output) -> start(bootstrapServers, group, input, output, settings);
    }

    private static Copy.Running start(
            String bootstrapServers, String group, String input, String output, Map<String, Object> settings)
            throws Exception {
        StreamsBuilder builder = new StreamsBuilder();
        builder.stream(input, Consumed.with(Serdes.ByteArray(), Serdes.ByteArray()))
                .to(output, Produced.with(Serdes.ByteArray(), Serdes.ByteArray()));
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
