package io.github.kafkatxn.spring;

import static org.apache.kafka.clients.CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG;

import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.kafka.autoconfigure.KafkaConnectionDetails;
import org.springframework.boot.kafka.autoconfigure.KafkaProperties;
import org.springframework.core.env.Environment;

/**
 * Refuses Kafka properties that Spring binds, but that would have no effect. The clients would use a default instead,
 * such as another cluster or another offset reset. No message has a value, because a value can be a password.
 */
final class IgnoredProperties {
    private IgnoredProperties() {}

    /**
     * Refuses a name of Kafka in the spelling of Spring, such as {@code auto-offset-reset}, and a list, which Spring
     * turns into one key for each element. Other keys with hyphens can belong to a serde.
     */
    static void refuseKeys(KafkaTxnProperties properties) {
        refuseKeys("kafka-txn.pool.producer-properties", properties.pool().producerProperties());
        refuseKeys("kafka-txn.outbox.producer-properties", properties.outbox().producerProperties());
        properties.processors().forEach((bean, processor) -> {
            String prefix = "kafka-txn.processors." + bean;
            refuseKeys(prefix + ".client-properties", processor.clientProperties());
            refuseKeys(prefix + ".consumer-properties", processor.consumerProperties());
            refuseKeys(prefix + ".producer-properties", processor.producerProperties());
        });
    }

    private static void refuseKeys(String prefix, Map<String, String> own) {
        for (String key : new TreeSet<>(own.keySet())) {
            String name = kafkaName(key);
            if (!name.equals(key) && isKnown(name)) {
                boolean list = !name.equals(key.replace('-', '.'));
                throw new IllegalArgumentException(prefix + "." + key + " has no effect, because Kafka "
                        + (list ? "does not receive a list from there" : "writes its properties with dots")
                        + ". To apply it, write " + prefix + "." + name + (list ? " as one text with commas" : "")
                        + ". To keep a running service as it is, remove it");
            }
        }
    }

    private static String kafkaName(String key) {
        return key.replace('-', '.').replaceFirst("\\.\\d+$", "");
    }

    private static boolean isKnown(String name) {
        return ConsumerConfig.configNames().contains(name)
                || ProducerConfig.configNames().contains(name);
    }

    /**
     * Refuses brokers in {@code spring.kafka.properties} if the clients would connect to Spring's default address
     * instead. A test may override them with {@code spring.kafka.bootstrap-servers} or with a container.
     */
    static void refuseServers(KafkaProperties kafka, KafkaConnectionDetails connection, Environment environment) {
        Binder binder = Binder.get(environment);
        boolean readsProperties = connection.getClass().getPackageName().equals(KafkaProperties.class.getPackageName());
        if (!readsProperties || hasServers(binder, "spring.kafka")) {
            return;
        }
        List<String> used = connection.getBootstrapServers();
        Map.of(
                        "spring.kafka.consumer", kafka.getConsumer().getProperties(),
                        "spring.kafka.producer", kafka.getProducer().getProperties())
                .forEach((client, own) -> {
                    if (!hasServers(binder, client)) {
                        refuseServers("spring.kafka", kafka.getProperties(), used);
                        refuseServers(client, own, used);
                    }
                });
    }

    private static void refuseServers(String prefix, Map<String, String> properties, List<String> used) {
        properties.forEach((key, servers) -> {
            if (kafkaName(key).equals(BOOTSTRAP_SERVERS_CONFIG)
                    && !Stream.of(servers.split(",")).map(String::strip).allMatch(used::contains)) {
                throw new IllegalArgumentException(prefix + ".properties." + key + " has no effect, so the clients"
                        + " would connect to the default, " + String.join(",", used) + ". Move the brokers to "
                        + prefix + ".bootstrap-servers");
            }
        });
    }

    private static boolean hasServers(Binder binder, String prefix) {
        return binder.bind(prefix + ".bootstrap-servers", String[].class).isBound();
    }
}
