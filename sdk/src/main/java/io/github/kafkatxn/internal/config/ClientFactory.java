package io.github.kafkatxn.internal.config;

import java.util.Map;
import java.util.function.Function;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.Serializer;

/**
 * Creates all Kafka clients of this library, each with the current credentials. The caller closes them. A failure is
 * reported as {@link Bootstrap#create} says.
 */
public final class ClientFactory {
    private ClientFactory() {}

    public static <K, V> KafkaProducer<K, V> producer(ClientSettings settings, Serializer<K> key, Serializer<V> value) {
        return create(settings, properties -> new KafkaProducer<>(properties, key, value));
    }

    public static <K, V> KafkaConsumer<K, V> consumer(
            ClientSettings settings, Deserializer<K> key, Deserializer<V> value) {
        return create(settings, properties -> new KafkaConsumer<>(properties, key, value));
    }

    public static KafkaConsumer<byte[], byte[]> consumer(ClientSettings settings) {
        return consumer(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    }

    /** Throws the exception of the constructor unchanged, as the public share consumer promises. */
    public static <K, V> KafkaShareConsumer<K, V> shareConsumer(
            ClientSettings settings, Deserializer<K> key, Deserializer<V> value) {
        return new KafkaShareConsumer<>(checked(settings), key, value);
    }

    public static Admin admin(ClientSettings settings) {
        return create(settings, Admin::create);
    }

    /** {@return the configuration of network clients that are created now, with the settings of a producer} */
    public static AbstractConfig networkConfig(ClientSettings producer) {
        return new AbstractConfig(ProducerConfig.configDef(), checked(producer), false);
    }

    private static <T> T create(ClientSettings settings, Function<Map<String, Object>, T> constructor) {
        return Bootstrap.create(settings.values(), () -> constructor.apply(checked(settings)));
    }

    private static Map<String, Object> checked(ClientSettings settings) {
        Map<String, Object> properties = settings.forNewClient();
        JaasText.check(properties);
        return properties;
    }
}
