package io.github.kafkatxn.contract.promise;

import io.github.kafkatxn.loop.TransactionalLoop;
import io.github.kafkatxn.processor.Outputs;
import io.github.kafkatxn.processor.Topic;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serializer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Runs the transforms in a loop whose code receives a list of records. */
final class ListLoop {

    /** The serdes of an output run inside the producer's serializer, where the loop expects their exceptions. */
    static final Serializer<Supplier<byte[]>> DEFERRED = (topic, bytes) -> bytes.get();

    private ListLoop() {}

    static Application start(Setup setup) {
        var builder = TransactionalLoop.builder(LoopApplication.producerSettings(setup), () -> DEFERRED, () -> DEFERRED)
                .consumerProperties(setup.connection)
                .consumerProperties(setup.consumerProperties);
        setup.loopListener.ifPresent(builder::listener);
        var loop =
                builder.consume(setup.group, setup.inputs.keySet(), StringDeserializer::new, StringDeserializer::new);
        return new LoopApplication(
                setup,
                () -> loop.transact(
                        LoopApplication.POLL, (records, outputs) -> transform(setup, records, outputs::send)),
                loop::wakeup,
                loop);
    }

    /** After an interrupt, this code returns without an exception and leaves out the other records. */
    static void transform(
            Setup setup,
            List<ConsumerRecord<String, String>> records,
            Consumer<ProducerRecord<Supplier<byte[]>, Supplier<byte[]>>> send)
            throws Exception {
        Outputs outputs = new DirectOutputs(send);
        setup.bulkCall.accept(records.size());
        for (ConsumerRecord<String, String> record : records) {
            if (Thread.currentThread().isInterrupted()) {
                return;
            }
            Objects.requireNonNull(setup.inputs.get(record.topic())).transform().transform(record, outputs);
        }
    }

    private record DirectOutputs(Consumer<ProducerRecord<Supplier<byte[]>, Supplier<byte[]>>> target)
            implements Outputs {

        @Override
        public <K, V> void send(Topic<K, V> topic, ProducerRecord<K, V> record) {
            Supplier<byte[]> key = () -> serialize(topic.newKeySerde(), record.topic(), record.key());
            Supplier<byte[]> value = () -> serialize(topic.newValueSerde(), record.topic(), record.value());
            target.accept(new ProducerRecord<>(
                    record.topic(), record.partition(), record.timestamp(), key, value, record.headers()));
        }

        private static <T> byte[] serialize(Serde<T> serde, String topic, T data) {
            try (serde) {
                return serde.serializer().serialize(topic, data);
            }
        }
    }
}
