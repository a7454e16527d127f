package io.github.kafkatxn.deadletter.internal;

import io.github.kafkatxn.internal.config.ClientSettings;
import io.github.kafkatxn.internal.config.LastValues;
import io.github.kafkatxn.internal.config.PropertyChecks;
import io.github.kafkatxn.internal.config.Timeouts;
import io.github.kafkatxn.internal.record.RecordSize;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.internal.SettingsAccess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.config.ConfigException;
import org.jspecify.annotations.Nullable;

/** The checked settings of {@code DeadLetters}. Each of its clients resolves all variables again. Thread-safe. */
public record LetterSettings(
        String group,
        String deadLetterTopic,
        String stateTopic,
        @Nullable String retryTopic,
        @Nullable String replayTopic,
        Predicate<String> formerGroups,
        @Nullable Set<String> inputTopics,
        @Nullable Pattern inputTopicPattern,
        @Nullable String replayedByGroup,
        Duration timeout,
        Map<String, Object> consumerProperties,
        Map<String, Object> producerProperties,
        LastValues lastValues) {

    /** A producer compares its limits with the uncompressed size. It allocates only the memory that it needs. */
    private static final int LARGEST_RECORD = 96 << 20;

    /** These would change or move the records, or contradict the settings below. */
    private static final Set<String> IGNORED_BY_PRODUCER = Set.of(
            ProducerConfig.TRANSACTIONAL_ID_CONFIG,
            ProducerConfig.KEY_SERIALIZER_CLASS_CONFIG,
            ProducerConfig.VALUE_SERIALIZER_CLASS_CONFIG,
            ProducerConfig.INTERCEPTOR_CLASSES_CONFIG,
            ProducerConfig.PARTITIONER_CLASS_CONFIG,
            ProducerConfig.PARTITIONER_IGNORE_KEYS_CONFIG,
            ProducerConfig.LINGER_MS_CONFIG,
            ProducerConfig.MAX_BLOCK_MS_CONFIG);

    public LetterSettings {
        require(
                !group.isBlank() && group.equals(group.trim()),
                "groupId='" + group + "' is blank, or has blanks at an end");
        require(replayedByGroup == null || !replayedByGroup.isBlank(), "replayedByGroup must not be blank");
        require(inputTopics == null || !inputTopics.isEmpty(), "inputTopics must contain at least one topic");
        require(
                timeout.compareTo(Duration.ofMillis(1)) >= 0 && timeout.compareTo(Duration.ofDays(24)) <= 0,
                "timeout=" + timeout + " must be from 1 ms to 24 days");
        List<String> topics = new ArrayList<>();
        addTopic(topics, "deadLetterTopic", deadLetterTopic);
        addTopic(topics, "stateTopic", stateTopic);
        if (retryTopic != null) {
            addTopic(topics, "retryTopic", retryTopic);
        }
        if (replayTopic != null) {
            addTopic(topics, "replayTopic", replayTopic);
        }
        if (inputTopics != null) {
            inputTopics.forEach(topic -> addTopic(topics, "inputTopics", topic));
        }
        consumerProperties = Map.copyOf(consumerProperties);
        producerProperties = Map.copyOf(producerProperties);
        Map<String, Object> connection = connection(ClientSettings.of(consumerProperties, lastValues), timeout)
                .values();
        PropertyChecks.checkServers(connection);
        PropertyChecks.checkConnections(connection);
        try {
            AdminClientConfig.configDef().parse(connection);
        } catch (ConfigException e) {
            throw new IllegalArgumentException("invalid consumer property: " + e.getMessage(), e);
        }
        producer(ClientSettings.of(producerProperties, lastValues), timeout)
                .transactionalId(group)
                .build();
    }

    /** {@return the topic to which {@code replay} sends, or null} */
    public @Nullable String replayTarget() {
        return replayTopic != null ? replayTopic : retryTopic;
    }

    /** {@return whether the caller has named the input topics, or has given their pattern} */
    public boolean knowsInputs() {
        return inputTopics != null || inputTopicPattern != null;
    }

    /** No pattern matches the topics that have another purpose. */
    boolean isInput(String topic) {
        if (inputTopics != null && inputTopics.contains(topic)) {
            return true;
        }
        return inputTopicPattern != null
                && Stream.of(deadLetterTopic, stateTopic, retryTopic, replayTopic)
                        .noneMatch(topic::equals)
                && inputTopicPattern.matcher(topic).matches();
    }

    boolean isFormerGroup(String other) {
        return !other.equals(group) && !other.isBlank() && other.equals(other.trim()) && formerGroups.test(other);
    }

    /**
     * {@return the settings for the state of a former group} Its letters stay in its own state, under its own
     * transactional id. So a caller that still has the former name cannot replay them a second time.
     */
    LetterSettings ofFormerGroup(String former) {
        return new LetterSettings(
                former,
                deadLetterTopic,
                stateTopic,
                retryTopic,
                replayTopic,
                _ -> false,
                inputTopics,
                inputTopicPattern,
                null,
                timeout,
                consumerProperties,
                producerProperties,
                lastValues);
    }

    public static String defaultStateTopic(String deadLetterTopic) {
        return deadLetterTopic + "-state";
    }

    /**
     * {@return the id of all calls for this group and this dead-letter topic} The ACL for the prefix {@code group/}
     * covers it. It has three parts, whereas the ids of a processor have four.
     */
    String transactionalId(String deadLetterTopicId) {
        return idPrefix() + "dead-letters/" + deadLetterTopicId;
    }

    String idPrefix() {
        return group + "/";
    }

    ClientSettings admin() {
        return connection(ClientSettings.forOneCall(consumerProperties, lastValues), timeout);
    }

    ClientSettings consumer() {
        return admin().edited(all -> {
            all.put(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_committed");
            all.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");
            all.put(ConsumerConfig.ALLOW_AUTO_CREATE_TOPICS_CONFIG, false);
            // A fetch at the end of one partition delays the first fetch for the next one.
            all.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, 20);
            // A poll decompresses this many records, whatever their size.
            all.put(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, 10);
        });
    }

    /** {@return the properties of a producer without transactions} */
    ClientSettings plainProducer() {
        return connection(ClientSettings.forOneCall(producerProperties, lastValues), timeout)
                .edited(all -> {
                    all.put(ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG, true);
                    all.put(ProducerConfig.MAX_BLOCK_MS_CONFIG, timeout.toMillis());
                });
    }

    ProducerSettings producer(String deadLetterTopicId) {
        ProducerSettings.Builder settings =
                producer(ClientSettings.forOneCall(producerProperties, lastValues), timeout);
        return SettingsAccess.withGeneratedId(settings, transactionalId(deadLetterTopicId), idPrefix())
                .build();
    }

    /** The properties can contain passwords. */
    @Override
    public String toString() {
        return "the dead letters of the group " + group + " in " + deadLetterTopic;
    }

    private static ProducerSettings.Builder producer(ClientSettings given, Duration timeout) {
        Map<String, Object> all = withOwnClientId(given).forBuilder();
        all.keySet().removeAll(IGNORED_BY_PRODUCER);
        if (!RecordSize.compresses(all)) {
            // A letter may fit into its topic only compressed. This codec needs no native library.
            all.put(ProducerConfig.COMPRESSION_TYPE_CONFIG, "gzip");
        }
        all.put(ProducerConfig.MAX_REQUEST_SIZE_CONFIG, LARGEST_RECORD);
        all.put(ProducerConfig.BUFFER_MEMORY_CONFIG, LARGEST_RECORD);
        all.put(ProducerConfig.BATCH_SIZE_CONFIG, 16_384);
        all.putIfAbsent(
                ProducerConfig.TRANSACTION_TIMEOUT_CONFIG,
                Long.toString(Math.max(30_000, Timeouts.millis(all, ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG))));
        return ProducerSettings.builder()
                .properties(all)
                .callTimeout(timeout)
                .closeTimeout(Duration.ofMillis(Math.min(5_000, timeout.toMillis())));
    }

    private static ClientSettings connection(ClientSettings given, Duration timeout) {
        return withOwnClientId(given).connection().edited(all -> {
            Timeouts.addLoginTimeouts(all);
            all.remove(CommonClientConfigs.RETRIES_CONFIG);
            all.put(CommonClientConfigs.DEFAULT_API_TIMEOUT_MS_CONFIG, (int) timeout.toMillis());
            all.put(CommonClientConfigs.REQUEST_TIMEOUT_MS_CONFIG, (int) Math.min(30_000, timeout.toMillis()));
        });
    }

    /** The clients of a processor in the same process have registered their metrics with the given id. */
    private static ClientSettings withOwnClientId(ClientSettings given) {
        return given.edited(
                all -> all.computeIfPresent(CommonClientConfigs.CLIENT_ID_CONFIG, (_, id) -> id + "-dead-letters"));
    }

    private static void addTopic(List<String> topics, String setting, String topic) {
        PropertyChecks.checkTopicName(setting, topic);
        require(
                !topics.contains(topic),
                setting + "='" + topic + "' is not possible: the dead-letter topic, the state topic, the retry topic,"
                        + " the replay topic and the input topics must all differ");
        topics.add(topic);
    }

    private static void require(boolean condition, String message) {
        if (!condition) {
            throw new IllegalArgumentException(message);
        }
    }
}
