package io.github.kafkatxn.spring;

import io.github.kafkatxn.internal.config.PropertyChecks;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.TransformOrder;
import io.github.kafkatxn.spring.FailureProperties.Backoff;
import io.github.kafkatxn.spring.FailureProperties.Letters;
import io.github.kafkatxn.spring.FailureProperties.RetryTopic;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationPropertiesSource;
import org.springframework.boot.context.properties.PropertyMapper;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.convert.DurationUnit;

/**
 * The properties {@code kafka-txn.processors.<bean>.*}. If a property is not set, the value of the
 * {@link ProcessorDefinition} or the default of {@link ProcessorBuilder} applies.
 *
 * @param groupId Id of the group, and prefix of the transactional ids. Required. Two beans may read one topic in one
 *     group only if one of them has an instance, auto-startup=false, or other brokers.
 * @param shareGroup Whether to read as a member of a share group instead of a consumer group.
 * @param autoStartup Whether the processor starts with the application context. Otherwise call restart.
 * @param outputTopics Topics to which the transforms send. Only the preflight check uses them.
 * @param preflightTimeout Maximum time for which the preflight check delays the start. Defaults to 10s.
 * @param deadLetterTopic Topic for records that cannot be processed. Without it, the processor stops at such a record.
 *     Required in a share group.
 * @param instance Unique name of this instance, which keeps its transactional ids after a restart.
 * @param lanes Number of group members in this instance. Defaults to 1.
 * @param parallelism Number of transforms that a lane runs at the same time. Defaults to 1.
 * @param order Which transforms run in order: those of one key, those of one partition, or none. Needs the property
 *     parallelism, which can be 1. A share group ignores it. Defaults to key.
 * @param maxAttempts Number of failed attempts after which a record becomes a dead letter. Defaults to 3.
 * @param outageExceptions Exceptions that mean an outage of another system, in addition to the default ones and those
 *     of the definition.
 * @param commitInterval Minimum time between two commits of a lane. Defaults to 10ms, and to at most 100ms with many
 *     output partitions.
 * @param transformTimeout Maximum time for one call of a transform. Defaults to 5m.
 * @param giveUpAfter Duration of an outage after which the processor stops. Defaults to 365d.
 * @param shutdownTimeout Maximum time for a stop. Defaults to 80% of spring.lifecycle.timeout-per-shutdown-phase, which
 *     is also the maximum.
 * @param atLeastOnce Whether a share group accepts brokers that cannot acknowledge records in a transaction. The value
 *     false does not undo atLeastOnce() in the definition.
 * @param maxDeliveries Delivery at which a record of a share group becomes a dead letter. Defaults to 5.
 * @param clientProperties Kafka properties of all clients and serdes. Write their names with dots, and a list as one
 *     text with commas.
 * @param consumerProperties Kafka properties of the consumers.
 * @param producerProperties Kafka properties of the producers.
 * @param otherGroups Groups that apply the same topics to the same database, and are not former ids of this processor.
 * @param configureGroup Whether each start corrects the unsafe settings of the share group. Needs the ACL AlterConfigs
 *     for the group.
 * @param acceptGroupDefaults Whether a share group may have Kafka's defaults, with which it skips old records and reads
 *     aborted ones. For brokers that forbid settings of a group.
 * @param maxDeadLettersInARow Number of dead letters of a topic without a success between them, after which failing
 *     records wait. By default there is no limit.
 * @param retryTopics Steps for records that have used their attempts, after those of the definition. Each step has a
 *     name and a delay.
 * @param backoff Waits between the attempts of a record. By default they grow from 10ms to 1s.
 * @param copyHeaders Headers that each output receives from its input, in addition to those of the definition.
 * @param deadLetters Settings for replays and discards.
 * @param replayTopic Topic of this group through which dead letters are replayed. Without it, replays use the first
 *     retry topic.
 * @param formerGroups Ids that this processor has had before. It takes over their open retries and their dead letters.
 * @param countRetryMoves Whether max-dead-letters-in-a-row also limits the moves to a retry topic.
 * @param createTopics Whether each start creates the missing dead-letter, retry, replay, ledger and state topics with
 *     safe settings. Needs the ACL Create for them. A failure is logged, and does not prevent the start.
 * @param rateLimit Number of transforms that this instance starts per second at most. By default there is no limit.
 * @param ledgerTopicPrefix Prefix of the ledger topics that make a share group exactly-once on released brokers. The
 *     name of each input topic follows it.
 */
@ConfigurationPropertiesSource
public record ProcessorProperties(
        @Nullable String groupId,
        boolean shareGroup,
        @DefaultValue("true") boolean autoStartup,
        @DefaultValue List<String> outputTopics,

        @DurationUnit(ChronoUnit.SECONDS) @DefaultValue("10s")
        Duration preflightTimeout,

        @Nullable String deadLetterTopic,
        @Nullable String instance,
        @Nullable Integer lanes,
        @Nullable Integer parallelism,
        @Nullable TransformOrder order,
        @Nullable Integer maxAttempts,
        @DefaultValue List<Class<? extends Throwable>> outageExceptions,
        @Nullable Duration commitInterval,
        @DurationUnit(ChronoUnit.SECONDS) @Nullable Duration transformTimeout,
        @DurationUnit(ChronoUnit.SECONDS) @Nullable Duration giveUpAfter,
        @DurationUnit(ChronoUnit.SECONDS) @Nullable Duration shutdownTimeout,
        boolean atLeastOnce,
        @Nullable Integer maxDeliveries,
        @DefaultValue Map<String, String> clientProperties,
        @DefaultValue Map<String, String> consumerProperties,
        @DefaultValue Map<String, String> producerProperties,
        @DefaultValue List<String> otherGroups,
        boolean configureGroup,
        boolean acceptGroupDefaults,
        @Nullable Integer maxDeadLettersInARow,
        @DefaultValue List<RetryTopic> retryTopics,
        @Nullable Backoff backoff,
        @DefaultValue List<String> copyHeaders,
        @DefaultValue Letters deadLetters,
        @Nullable String replayTopic,
        @DefaultValue List<String> formerGroups,
        boolean countRetryMoves,
        boolean createTopics,
        @Nullable Double rateLimit,
        @Nullable String ledgerTopicPrefix) {

    /** Omits the other properties, because those of Kafka can have passwords. */
    @Override
    public String toString() {
        return "ProcessorProperties[groupId=" + groupId + "]";
    }

    /** A trailing comma leaves an empty entry. */
    List<String> namedOutputTopics() {
        return outputTopics.stream().filter(topic -> !topic.isBlank()).toList();
    }

    void applyTo(ProcessorBuilder<?> builder) {
        KafkaTxnProperties.requireResolved("group-id", groupId);
        KafkaTxnProperties.requireResolved("instance", instance);
        formerGroups.forEach(group -> KafkaTxnProperties.requireResolved("former-groups", group));
        namedOutputTopics().forEach(topic -> PropertyChecks.checkTopicName("output-topics", topic));
        if (configureGroup && !shareGroup) {
            throw new IllegalArgumentException("configure-group=true is for share groups: set share-group=true too");
        }
        PropertyMapper map = PropertyMapper.get();
        map.from(deadLetterTopic).to(builder::deadLetterTopic);
        map.from(deadLetters.stateTopic()).to(builder::deadLetterStateTopic);
        map.from(replayTopic).to(builder::replayTopic);
        map.from(instance).to(builder::instance);
        map.from(lanes).to(builder::lanes);
        map.from(parallelism).to(builder::parallelism);
        map.from(maxAttempts).to(builder::maxAttempts);
        map.from(commitInterval).to(builder::commitInterval);
        map.from(transformTimeout).to(builder::transformTimeout);
        map.from(giveUpAfter).to(builder::giveUpAfter);
        map.from(shutdownTimeout).to(builder::shutdownTimeout);
        map.from(maxDeliveries).to(builder::maxDeliveries);
        map.from(rateLimit).to(builder::rateLimit);
        map.from(maxDeadLettersInARow).to(builder::maxDeadLettersInARow);
        if (countRetryMoves) {
            builder.countRetryMoves();
        }
        map.from(backoff).to(waits -> waits.applyTo(builder));
        retryTopics.forEach(step -> step.applyTo(builder));
        copyHeaders.forEach(builder::copyHeaders);
        if (order != null) {
            if (parallelism == null) {
                throw new IllegalArgumentException("order=" + order + " needs the property parallelism too");
            }
            builder.parallelism(parallelism, order);
        }
        // Spring Boot binds any class, whatever the type argument is.
        for (Class<?> type : outageExceptions) {
            if (type == null) {
                throw new IllegalArgumentException("outage-exceptions contains an empty entry");
            }
            if (!Throwable.class.isAssignableFrom(type)) {
                throw new IllegalArgumentException(
                        "outage-exceptions=" + type.getName() + " must be an exception class");
            }
            builder.outage(type::isInstance);
        }
        if (ledgerTopicPrefix != null) {
            builder.ledgerTopicPrefix(ledgerTopicPrefix);
        }
        if (atLeastOnce) {
            builder.atLeastOnce();
        }
        if (acceptGroupDefaults) {
            builder.acceptGroupDefaults();
        }
        clientProperties.forEach(builder::clientProperty);
        consumerProperties.forEach(builder::consumerProperty);
        producerProperties.forEach(builder::producerProperty);
    }
}
