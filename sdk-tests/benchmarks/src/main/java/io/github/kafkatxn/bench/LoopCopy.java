package io.github.kafkatxn.bench;

import io.github.kafkatxn.loop.TransactionalLoop;
import io.github.kafkatxn.producer.ProducerSettings;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.Serde;

/** Copies with {@link TransactionalLoop} and its default settings. A failed transaction fails the benchmark. */
final class LoopCopy {
    private static final Duration POLL = Duration.ofMillis(100);

    private LoopCopy() {}

    static <V> Copy withDefaults(Serde<V> values) {
        return (bootstrapServers, group, input, output) -> {
            ProducerSettings settings = ProducerSettings.builder()
                    .bootstrapServers(bootstrapServers)
                    .transactionalId(group)
                    .build();
            var loop = TransactionalLoop.builder(settings, ByteArraySerializer::new, values::serializer)
                    .consume(group, List.of(input), ByteArrayDeserializer::new, values::deserializer);
            BackgroundLoop thread = BackgroundLoop.start(
                    "loop",
                    () -> loop.transact(
                                    POLL,
                                    (records, outputs) -> records.forEach(record ->
                                            outputs.send(new ProducerRecord<>(output, record.key(), record.value()))))
                            .orElseThrow());
            return () -> {
                try (loop) {
                    thread.close();
                }
            };
        };
    }
}
