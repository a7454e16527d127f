package io.github.kafkatxn.contract.promise;

import io.github.kafkatxn.loop.LoopOutputs;
import io.github.kafkatxn.loop.TransactionalLoop;
import io.github.kafkatxn.processor.Outputs;
import io.github.kafkatxn.processor.Topic;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serializer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Runs the transforms in a loop whose code receives a list of records. */
final class ListLoop {

    private ListLoop() {}

    static Application start(Setup setup) {
        // The serdes of an output run inside the producer's serializer, where the loop expects their exceptions.
        Serializer<Supplier<byte[]>> deferred = (topic, bytes) -> bytes.get();
        var builder = TransactionalLoop.builder(LoopApplication.producerSettings(setup), () -> deferred, () -> deferred)
                .consumerProperties(setup.connection)
                .consumerProperties(setup.consumerProperties);
        setup.loopListener.ifPresent(builder::listener);
        var loop =
                builder.consume(setup.group, setup.inputs.keySet(), StringDeserializer::new, StringDeserializer::new);
        return new LoopApplication(
                setup,
                () -> loop.transact(
                        LoopApplication.POLL,
                        (records, outputs) -> transform(setup, records, new DirectOutputs(outputs))),
                loop::wakeup,
                loop);
    }

    /** After an interrupt, this code returns without an exception and leaves out the other records. */
    private static void transform(Setup setup, List<ConsumerRecord<String, String>> records, Outputs outputs)
            throws Exception {
        setup.bulkCall.accept(records.size());
        for (ConsumerRecord<String, String> record : records) {
            if (Thread.currentThread().isInterrupted()) {
                return;
            }
            Objects.requireNonNull(setup.inputs.get(record.topic())).transform().transform(record, outputs);
        }
    }

    private record DirectOutputs(LoopOutputs<Supplier<byte[]>, Supplier<byte[]>> outputs) implements Outputs {

        @Override
        public <K, V> void send(Topic<K, V> topic, ProducerRecord<K, V> record) {
            Supplier<byte[]> key = () -> serialize(topic.newKeySerde(), record.topic(), record.key());
            Supplier<byte[]> value = () -> serialize(topic.newValueSerde(), record.topic(), record.value());
            outputs.send(new ProducerRecord<>(
                    record.topic(), record.partition(), record.timestamp(), key, value, record.headers()));
        }

        private static <T> byte[] serialize(Serde<T> serde, String topic, T data) {
            try (serde) {
                return serde.serializer().serialize(topic, data);
            }
        }
    }
}
