package io.github.kafkatxn.contract.plugin;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.kafka.clients.consumer.ConsumerInterceptor;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.Partitioner;
import org.apache.kafka.clients.producer.ProducerInterceptor;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Cluster;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Notes the calls that plugins receive. Those that Kafka creates find it in the property {@link #PROPERTY}. */
final class Journal {
    static final String PROPERTY = "journal";

    private record Call(Class<?> plugin, String method, String argument) {}

    private final Queue<Call> calls = new ConcurrentLinkedQueue<>();

    /** {@return one argument for each call of this method} */
    List<String> of(Class<?> plugin, String method) {
        return calls.stream()
                .filter(call -> call.plugin.equals(plugin) && call.method.equals(method))
                .map(Call::argument)
                .toList();
    }

    private void note(Object plugin, String method, String argument) {
        calls.add(new Call(plugin.getClass(), method, argument));
    }

    private static String describe(Map<String, ?> properties, boolean isKey) {
        return (isKey ? "key" : "value") + " " + properties.get("registry") + " " + properties.get("format");
    }

    final class Writer extends StringSerializer {
        @Override
        public void configure(Map<String, ?> properties, boolean isKey) {
            note(this, "configure", describe(properties, isKey));
        }

        @Override
        public void close() {
            note(this, "close", "");
        }
    }

    final class Reader extends StringDeserializer {
        @Override
        public void configure(Map<String, ?> properties, boolean isKey) {
            note(this, "configure", describe(properties, isKey));
        }

        @Override
        public void close() {
            note(this, "close", "");
        }
    }

    /** A plugin that Kafka creates from the name of its class. */
    public abstract static class Named {
        private Journal journal = new Journal();

        public void configure(Map<String, ?> properties) {
            journal = (Journal) Objects.requireNonNull(properties.get(PROPERTY));
            journal.note(this, "configure", "");
        }

        void received(Object value) {
            journal.note(this, "record", value.getClass().getSimpleName());
        }

        public void close() {
            journal.note(this, "close", "");
        }
    }

    public static final class OnSend extends Named implements ProducerInterceptor<Object, Object> {
        @Override
        public ProducerRecord<Object, Object> onSend(ProducerRecord<Object, Object> record) {
            received(record.value());
            return record;
        }
    }

    public static final class OnConsume extends Named implements ConsumerInterceptor<Object, Object> {
        @Override
        public ConsumerRecords<Object, Object> onConsume(ConsumerRecords<Object, Object> records) {
            records.forEach(record -> received(record.value()));
            return records;
        }

        @Override
        public void onCommit(Map<TopicPartition, OffsetAndMetadata> offsets) {}
    }

    public static final class FirstPartition extends Named implements Partitioner {
        @Override
        public int partition(String topic, Object key, byte[] keyBytes, Object value, byte[] bytes, Cluster cluster) {
            received(value);
            return 0;
        }
    }
}
