package io.github.kafkatxn.processor;

import io.github.kafkatxn.internal.client.RecordSize;
import io.github.kafkatxn.processor.OutputTopics.NoAnswerException;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.InvalidTimestampException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rejects outputs that the configuration of their topic forbids. A broker would reject them only after the database has
 * committed the changes of their input record. Thread-safe.
 */
final class TopicLimits {
    private static final Logger LOG = LoggerFactory.getLogger(Processor.class);

    /**
     * The rules of one topic.
     *
     * @param maxAge how many milliseconds a timestamp may be in the past
     * @param maxAhead how many milliseconds a timestamp may be in the future
     */
    private record Limits(int maxBytes, boolean needsKey, long maxAge, long maxAhead) {
        @Nullable
        KafkaException violation(ProducerRecord<byte[], byte[]> output) {
            if (needsKey && output.key() == null) {
                return new InvalidRecordException(
                        "an output for the compacted topic " + output.topic() + " has no key");
            }
            long ahead = output.timestamp() == null ? 0 : output.timestamp() - System.currentTimeMillis();
            if (ahead > maxAhead || -ahead > maxAge) {
                return new InvalidTimestampException("an output has the timestamp "
                        + Instant.ofEpochMilli(output.timestamp()) + ", but the topic " + output.topic() + " has "
                        + (ahead > 0
                                ? TopicConfig.MESSAGE_TIMESTAMP_AFTER_MAX_MS_CONFIG + "=" + maxAhead
                                : TopicConfig.MESSAGE_TIMESTAMP_BEFORE_MAX_MS_CONFIG + "=" + maxAge));
            }
            int size = RecordSize.of(output);
            return size <= maxBytes
                    ? null
                    : new RecordTooLargeException("an output has " + size + " bytes, but the topic " + output.topic()
                            + " has max.message.bytes=" + maxBytes);
        }
    }

    private final Lane lane;
    private final Map<String, Limits> topics = new ConcurrentHashMap<>();

    TopicLimits(Lane lane) {
        this.lane = lane;
    }

    /** Throws the exception that a broker would return. Reads the configuration again before it rejects an output. */
    void check(ProducerRecord<byte[], byte[]> output) {
        Limits limits = topics.get(output.topic());
        if (limits == null || limits.violation(output) != null) {
            limits = describe(output.topic());
            topics.put(output.topic(), limits);
            KafkaException violation = limits.violation(output);
            if (violation != null) {
                throw violation;
            }
        }
    }

    private Limits describe(String topic) {
        ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
        Config config;
        try {
            var answer = lane.cluster.client().describeConfigs(Set.of(resource));
            config = Objects.requireNonNull(lane.cluster.get(answer.all()).get(resource));
        } catch (TopicAuthorizationException e) {
            LOG.warn(
                    "{}: cannot check outputs before the database commits. If a broker rejects one, the processor stops."
                            + " Allow DescribeConfigs for the topic {}",
                    lane,
                    topic);
            return new Limits(Integer.MAX_VALUE, false, Long.MAX_VALUE, Long.MAX_VALUE);
        } catch (KafkaException e) {
            throw new NoAnswerException(topic, e);
        }
        ConfigEntry size = config.get(TopicConfig.MAX_MESSAGE_BYTES_CONFIG);
        ConfigEntry policy = config.get(TopicConfig.CLEANUP_POLICY_CONFIG);
        // The limit applies to the compressed size, which is not known yet.
        Object compression =
                lane.settings.producer.properties().getOrDefault(ProducerConfig.COMPRESSION_TYPE_CONFIG, "none");
        return new Limits(
                size != null && compression.equals("none") ? Integer.parseInt(size.value()) : Integer.MAX_VALUE,
                policy != null && policy.value().contains(TopicConfig.CLEANUP_POLICY_COMPACT),
                timestampLimit(config, TopicConfig.MESSAGE_TIMESTAMP_BEFORE_MAX_MS_CONFIG),
                timestampLimit(config, TopicConfig.MESSAGE_TIMESTAMP_AFTER_MAX_MS_CONFIG));
    }

    /** With LogAppendTime, the broker ignores the timestamp of a record. */
    private static long timestampLimit(Config config, String name) {
        ConfigEntry type = config.get(TopicConfig.MESSAGE_TIMESTAMP_TYPE_CONFIG);
        ConfigEntry limit = config.get(name);
        return limit == null || (type != null && type.value().equals("LogAppendTime"))
                ? Long.MAX_VALUE
                : Long.parseLong(limit.value());
    }
}
