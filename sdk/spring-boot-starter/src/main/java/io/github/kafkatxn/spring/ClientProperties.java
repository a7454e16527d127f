package io.github.kafkatxn.spring;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.SslConfigs;
import org.apache.kafka.common.serialization.Serializer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.BeanUtils;
import org.springframework.boot.kafka.autoconfigure.KafkaConnectionDetails;
import org.springframework.boot.kafka.autoconfigure.KafkaProperties;
import org.springframework.boot.kafka.autoconfigure.SslBundleSslEngineFactory;
import org.springframework.boot.ssl.SslBundle;

/** Derives the properties of the Kafka clients from {@code spring.kafka.*} and the connection details. */
@SuppressWarnings(
        "removal") // KafkaConfigBuilder replaces the build methods in Spring Boot 4.2, but 4.0 and 4.1 lack it.
final class ClientProperties {
    private static final Logger LOG = LoggerFactory.getLogger(Processors.class);

    /** The library chooses these itself. Their values in {@code spring.kafka.*} are for listeners and templates. */
    private static final Set<String> IGNORED = Set.of(
            ConsumerConfig.GROUP_ID_CONFIG,
            ConsumerConfig.ISOLATION_LEVEL_CONFIG,
            ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG,
            ConsumerConfig.AUTO_COMMIT_INTERVAL_MS_CONFIG,
            ConsumerConfig.SHARE_ACKNOWLEDGEMENT_MODE_CONFIG,
            ConsumerConfig.SHARE_ACQUIRE_MODE_CONFIG,
            ConsumerConfig.KEY_DESERIALIZER_CLASS_CONFIG,
            ConsumerConfig.VALUE_DESERIALIZER_CLASS_CONFIG,
            ProducerConfig.KEY_SERIALIZER_CLASS_CONFIG,
            ProducerConfig.VALUE_SERIALIZER_CLASS_CONFIG,
            ProducerConfig.TRANSACTIONAL_ID_CONFIG,
            ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG,
            ProducerConfig.ACKS_CONFIG,
            ProducerConfig.RETRIES_CONFIG);

    /** The library derives these from the transaction timeout. Values meant for a KafkaTemplate can exceed it. */
    private static final Set<String> PRODUCER_TIMEOUTS = Set.of(
            ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG,
            ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG,
            ProducerConfig.MAX_BLOCK_MS_CONFIG);

    /** A share consumer rejects some of these properties. With the others, a share processor could become slow. */
    private static final Set<String> IGNORED_FOR_SHARE_GROUPS = Set.of(
            ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG,
            ConsumerConfig.FETCH_MIN_BYTES_CONFIG,
            ConsumerConfig.MAX_POLL_RECORDS_CONFIG,
            ConsumerConfig.AUTO_OFFSET_RESET_CONFIG,
            ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG,
            ConsumerConfig.HEARTBEAT_INTERVAL_MS_CONFIG,
            ConsumerConfig.GROUP_INSTANCE_ID_CONFIG,
            ConsumerConfig.GROUP_PROTOCOL_CONFIG,
            ConsumerConfig.GROUP_REMOTE_ASSIGNOR_CONFIG,
            ConsumerConfig.INTERCEPTOR_CLASSES_CONFIG,
            ConsumerConfig.PARTITION_ASSIGNMENT_STRATEGY_CONFIG);

    private final KafkaProperties kafka;
    private final KafkaConnectionDetails connection;

    ClientProperties(KafkaProperties kafka, KafkaConnectionDetails connection) {
        this.kafka = kafka;
        this.connection = connection;
    }

    /** {@return the default group of the application's {@code @KafkaListener} methods, or null} */
    @Nullable
    Object listenerGroupId() {
        return kafka.buildConsumerProperties().get(ConsumerConfig.GROUP_ID_CONFIG);
    }

    Map<String, Object> consumer(String beanName, boolean shareGroup) {
        Map<String, Object> properties = adapt(kafka.buildConsumerProperties(), connection.getConsumer(), beanName);
        if (shareGroup) {
            properties.keySet().removeAll(IGNORED_FOR_SHARE_GROUPS);
        }
        return properties;
    }

    Map<String, Object> producer(String beanName) {
        Map<String, Object> properties = adapt(kafka.buildProducerProperties(), connection.getProducer(), beanName);
        properties.keySet().removeAll(PRODUCER_TIMEOUTS);
        return properties;
    }

    /**
     * {@return the properties of the pool or the outbox, whose producers see only serialized records} The application
     * must switch its partitioner off explicitly, because its keys then go to other partitions.
     */
    Map<String, Object> producerWithoutPartitioner(String beanName, String prefix, Map<String, String> overrides) {
        Map<String, Object> properties = producer(beanName);
        properties.putAll(overrides);
        Object partitioner = properties.remove(ProducerConfig.PARTITIONER_CLASS_CONFIG);
        if (partitioner != null && !partitioner.equals("")) {
            throw new IllegalArgumentException(prefix + " cannot use partitioner.class=" + partitioner + ". Set "
                    + prefix + ".producer-properties.partitioner.class to an empty string. Kafka's default"
                    + " partitioner then applies to each record that does not name its partition");
        }
        return properties;
    }

    /**
     * Removes {@code spring.json.*}. These settings are for listeners and templates, and would override the type of the
     * serde of a topic.
     *
     * @param kept the properties that the application has set for this client alone
     * @param setting where the application can set them
     */
    static Map<String, Object> withoutJsonSettings(Map<String, Object> properties, Set<String> kept, String setting) {
        List<String> ignored = properties.keySet().stream()
                .filter(key -> key.startsWith("spring.json.") && !kept.contains(key))
                .toList();
        if (!ignored.isEmpty()) {
            LOG.info(
                    "Ignoring {} from spring.kafka.*, because they are meant for listeners and templates."
                            + " Configure a JSON serde either with its methods or in {}, not both",
                    ignored,
                    setting);
            ignored.forEach(properties::remove);
        }
        return properties;
    }

    /** {@return a new instance of the class that {@code key.serializer} or {@code value.serializer} names} */
    @SuppressWarnings("unchecked") // As with KafkaTemplate, the application chooses types that suit its serializers.
    Serializer<Object> newSerializer(String property, Map<String, String> overrides) {
        Map<String, Object> properties = new HashMap<>(kafka.buildProducerProperties());
        properties.putAll(overrides);
        Class<?> type = (Class<?>) ConfigDef.parseType(property, properties.get(property), ConfigDef.Type.CLASS);
        return BeanUtils.instantiateClass(type, Serializer.class);
    }

    private static Map<String, Object> adapt(
            Map<String, Object> given, KafkaConnectionDetails.Configuration details, String beanName) {
        Map<String, Object> properties = new HashMap<>(given);
        properties.keySet().removeAll(IGNORED);
        // Clients with the same id would overwrite each other's metrics.
        properties.computeIfPresent(CommonClientConfigs.CLIENT_ID_CONFIG, (_, id) -> id + "-" + beanName);
        properties.put(CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG, String.join(",", details.getBootstrapServers()));
        String protocol = details.getSecurityProtocol();
        if (protocol != null && !protocol.isEmpty()) {
            properties.put(CommonClientConfigs.SECURITY_PROTOCOL_CONFIG, protocol);
        }
        SslBundle bundle = details.getSslBundle();
        if (bundle != null) {
            properties.put(SslConfigs.SSL_ENGINE_FACTORY_CLASS_CONFIG, SslBundleSslEngineFactory.class);
            properties.put(SslBundle.class.getName(), bundle);
        }
        return properties;
    }
}
