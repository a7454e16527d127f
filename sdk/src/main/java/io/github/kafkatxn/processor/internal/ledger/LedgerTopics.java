package io.github.kafkatxn.processor.internal.ledger;

import io.github.kafkatxn.internal.admin.Answer;
import io.github.kafkatxn.internal.admin.Answer.Kind;
import io.github.kafkatxn.processor.internal.cluster.AdminQueries;
import io.github.kafkatxn.processor.internal.settings.Settings;
import io.github.kafkatxn.processor.internal.shell.Clock;
import io.github.kafkatxn.processor.internal.shell.ProcessorLog;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.errors.InvalidPartitionsException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The identity of a processor's input and ledger topics, and the admin requests about them. Partitions are always named
 * by their input topic. The methods throw the {@link KafkaException} of the brokers. All lanes share it. Thread-safe.
 */
final class LedgerTopics {
    private static final Logger LOG = ProcessorLog.LOGGER;

    /** A broker learns of a new topic within this time, so a topic that is unknown for longer is deleted. */
    private static final Duration PROPAGATION = Duration.ofSeconds(5);

    /** The first id of each input and ledger topic. */
    private final Map<String, Uuid> ids = new ConcurrentHashMap<>();

    private final Map<String, Long> missingSince = new ConcurrentHashMap<>();
    private final Map<TopicPartition, Long> startOffsets = new ConcurrentHashMap<>();
    private final AtomicReference<@Nullable ConfigException> failure = new AtomicReference<>();

    private final Settings settings;
    private final AdminQueries cluster;
    private final Clock clock;

    LedgerTopics(Settings settings, AdminQueries cluster, Clock clock) {
        this.settings = settings;
        this.cluster = cluster;
        this.clock = clock;
    }

    TopicPartition ledgerOf(TopicPartition input) {
        return new TopicPartition(settings.ledgerTopic(input.topic()), input.partition());
    }

    ClaimFormat format(TopicPartition input) {
        return new ClaimFormat(settings.groupId, Objects.requireNonNull(ids.get(input.topic())));
    }

    /** The ledger cannot decide any more, so no lane may commit. Returns the first such reason. */
    ConfigException fail(ConfigException reason) {
        failure.compareAndSet(null, reason);
        return Objects.requireNonNull(failure.get());
    }

    void requireIntact() {
        ConfigException reason = failure.get();
        if (reason != null) {
            throw reason;
        }
    }

    /** Checks the topic ids of a poll. With the claims of an older topic, the lane would drop new records. */
    void requireSameInputs(Collection<TopicIdPartition> polled) {
        polled.forEach(partition -> requireSameId(partition.topic(), partition.topicId()));
    }

    /**
     * Checks that these input topics and their ledgers are still the same.
     *
     * @return the number of partitions of each of them
     */
    Map<String, Integer> confirm(Collection<String> inputs) {
        requireIntact();
        Set<String> topics = inputs.stream()
                .flatMap(input -> Stream.of(input, settings.ledgerTopic(input)))
                .collect(Collectors.toSet());
        Map<String, Integer> partitions = new HashMap<>();
        KafkaException unanswered = null;
        var described = cluster.admin().topics().describe(topics, cluster.deadline());
        for (String topic : topics) {
            try {
                partitions.put(topic, partitionCount(topic, described.of(topic)));
            } catch (UnknownTopicOrPartitionException e) {
                unanswered = e;
            }
        }
        if (unanswered != null) {
            throw unanswered;
        }
        return partitions;
    }

    private int partitionCount(String topic, Answer<TopicDescription> answer) {
        TopicDescription description;
        try {
            description = answer.get();
        } catch (UnknownTopicOrPartitionException e) {
            long now = clock.nanos();
            if (!isInput(topic) && now - missingSince.computeIfAbsent(topic, _ -> now) > PROPAGATION.toNanos()) {
                throw fail(new ConfigException("The ledger topic " + topic + " was deleted. " + Remedies.NEW_LEDGER));
            }
            throw new UnknownTopicOrPartitionException("the brokers do not know the topic " + topic, e);
        }
        missingSince.remove(topic);
        requireSameId(topic, description.topicId());
        return description.partitions().size();
    }

    private void requireSameId(String topic, Uuid id) {
        if (!ids.computeIfAbsent(topic, _ -> id).equals(id)) {
            throw fail(new ConfigException("The " + (isInput(topic) ? "input" : "ledger") + " topic " + topic
                    + " was deleted and created again, so the ledger records do not match the input records. "
                    + Remedies.NEW_LEDGER));
        }
    }

    private boolean isInput(String topic) {
        return settings.inputs.subscription().contains(topic);
    }

    /** Like {@link #confirm}, and adds ledger partitions if the input topic has more. */
    void provide(Collection<TopicPartition> partitions) {
        Map<String, Integer> needed = partitions.stream()
                .collect(Collectors.toMap(TopicPartition::topic, input -> input.partition() + 1, Math::max));
        Map<String, Integer> counts = confirm(needed.keySet());
        needed.forEach((input, count) -> {
            String ledger = settings.ledgerTopic(input);
            if (counts.getOrDefault(ledger, 0) < count) {
                addPartitions(input, ledger, Math.max(count, counts.getOrDefault(input, 0)));
            }
        });
    }

    private void addPartitions(String input, String ledger, int count) {
        try {
            var _ = cluster.admin()
                    .topics()
                    .increasePartitions(ledger, count, cluster.deadline())
                    .get();
            LOG.info(
                    "{}: increased the ledger topic {} to the {} partitions of {}",
                    settings.name,
                    ledger,
                    count,
                    input);
        } catch (InvalidPartitionsException e) {
            LOG.debug("{}: another member has added the partitions of {}", settings.name, ledger, e);
        } catch (KafkaException e) {
            throw new UnknownTopicOrPartitionException(
                    "The input topic " + input + " has " + count + " partitions, but its ledger topic " + ledger
                            + " has fewer, and the processor could not add them ("
                            + e.getClass().getSimpleName()
                            + "). It waits until you add them, or allow Alter on the ledger topic");
        }
    }

    /** {@return the first or the next offset of the ledger of each partition} Checks the ids of the ledgers too. */
    Map<TopicPartition, Long> ledgerOffsets(Collection<TopicPartition> inputs, OffsetSpec spec) {
        Map<String, Uuid> described = new ConcurrentHashMap<>();
        var answers = cluster.offsetsOfLeaders(
                inputs.stream().map(this::ledgerOf).toList(),
                spec,
                IsolationLevel.READ_UNCOMMITTED,
                topic -> described.put(topic.name(), topic.topicId()));
        Map<TopicPartition, Long> offsets = new HashMap<>();
        inputs.forEach(input -> offsets.put(input, cluster.get(Objects.requireNonNull(answers.get(ledgerOf(input))))));
        described.forEach(this::requireSameId);
        return offsets;
    }

    /**
     * Asks for the start offsets of the group.
     *
     * @return -1 for a partition that has none; without the partitions that the coordinator has not described
     */
    Map<TopicPartition, Long> fetchStartOffsets() {
        Map<TopicPartition, Long> reported = new HashMap<>();
        cluster.admin()
                .groups()
                .shareOffsets(settings.groupId, cluster.deadline())
                .orIf(Kind.MISSING, Map.of())
                .get()
                .forEach((partition, info) -> reported.put(
                        partition, info.map(known -> known.startOffset()).orElse(-1L)));
        startOffsets.putAll(reported);
        return reported;
    }

    /** {@return the last reported start offset, or a number below 1} */
    long knownStartOffset(TopicPartition input) {
        return startOffsets.getOrDefault(input, 0L);
    }
}
