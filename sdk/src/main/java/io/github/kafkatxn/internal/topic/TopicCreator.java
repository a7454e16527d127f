package io.github.kafkatxn.internal.topic;

import static org.apache.kafka.common.config.TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG;

import io.github.kafkatxn.internal.admin.Answer;
import io.github.kafkatxn.internal.admin.Answer.Kind;
import io.github.kafkatxn.internal.admin.ClusterAdmin;
import io.github.kafkatxn.internal.time.Deadline;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates topics as their {@link TopicRole} says. Never changes an existing topic. The methods throw the
 * {@link KafkaException} of the brokers. For one thread.
 */
public final class TopicCreator {
    private static final Logger LOG = LoggerFactory.getLogger(TopicCreator.class);
    private static final Duration LONGEST_WAIT_FOR_SOURCE = Duration.ofSeconds(2);
    private static final int SAFE_REPLICAS = 3;

    /** The topics that the brokers have described for this instance. */
    private final Map<String, TopicFacts> known = new HashMap<>();

    /** The topics that were missing, and that some brokers may not know yet. */
    private final Set<String> fresh = new HashSet<>();

    private @Nullable Integer brokers;

    private final ClusterAdmin admin;
    private final Deadline deadline;

    public TopicCreator(ClusterAdmin admin, Deadline deadline) {
        this.admin = admin;
        this.deadline = deadline;
    }

    /**
     * Creates the missing topics in their order, and waits until a broker describes them. Needs no permission to create
     * a topic that exists. Each new topic has a request of its own, because a controller refuses a large one.
     *
     * @param onMissing receives each topic that was missing, as soon as it exists
     * @param onFailure returns the exception to throw for a topic
     */
    public void createMissing(
            List<LibraryTopic> topics,
            Consumer<LibraryTopic> onMissing,
            BiFunction<LibraryTopic, KafkaException, KafkaException> onFailure) {
        var described =
                admin.topics().describe(topics.stream().map(LibraryTopic::name).toList(), deadline);
        List<LibraryTopic> missing = new ArrayList<>();
        forEach(topics, onFailure, topic -> {
            if (described.of(topic.name()).unless(Kind.MISSING).isEmpty()) {
                missing.add(topic);
            }
        });
        fetchAtOnce(missing.stream().flatMap(topic -> topic.sources().stream()).toList());
        forEach(missing, onFailure, topic -> {
            create(topic);
            fresh.add(topic.name());
            onMissing.accept(topic);
        });
        fetchAtOnce(fresh);
        forEach(missing, onFailure, topic -> onceKnown(topic.name()));
    }

    private static void forEach(
            List<LibraryTopic> topics,
            BiFunction<LibraryTopic, KafkaException, KafkaException> onFailure,
            Consumer<LibraryTopic> step) {
        for (LibraryTopic topic : topics) {
            try {
                step.accept(topic);
            } catch (KafkaException e) {
                throw onFailure.apply(topic, e);
            }
        }
    }

    /** {@return false if another client has created the topic first} */
    public boolean create(LibraryTopic topic) {
        List<TopicFacts> sources = topic.sources().stream().map(this::onceKnown).toList();
        int partitions = topic.role().partitions == TopicRole.Partitions.ONE
                ? 1
                : sources.stream().mapToInt(TopicFacts::partitions).max().orElse(1);
        Map<String, String> needed = new TreeMap<>();
        Map<String, String> tuning = new TreeMap<>(topic.role().tuning);
        Stream.concat(topic.role().strict.stream(), topic.role().advised.stream())
                .forEach(need -> {
                    needed.putAll(need.settings(topic, sources));
                    tuning.putAll(need.tuning(sources));
                });
        try {
            int replicas = replicas(topic, needed, sources);
            if (replicas >= SAFE_REPLICAS) {
                tuning.put(MIN_IN_SYNC_REPLICAS_CONFIG, Long.toString(inSyncReplicas(replicas, sources)));
            }
            create(topic, new NewTopic(topic.name(), partitions, (short) replicas), needed, tuning);
            return true;
        } catch (TopicExistsException _) {
            return false;
        }
    }

    private void create(LibraryTopic topic, NewTopic request, Map<String, String> needed, Map<String, String> tuning) {
        while (true) {
            Map<String, String> settings = new TreeMap<>(needed);
            settings.putAll(tuning);
            try {
                var _ = admin.topics()
                        .create(request.configs(settings), deadline)
                        .get();
                LOG.info(
                        "Created the {} with {} partitions, {} replicas and {}",
                        topic,
                        request.numPartitions(),
                        request.replicationFactor(),
                        settings);
                return;
            } catch (PolicyViolationException | InvalidConfigurationException | InvalidRequestException e) {
                if (tuning.isEmpty() || e instanceof AuthorizationException) {
                    throw e;
                }
                LOG.info("The brokers refuse the {} with {}; trying fewer settings: {}", topic, tuning, e.getMessage());
                reduce(tuning, String.valueOf(e.getMessage()));
            }
        }
    }

    /**
     * Removes the settings that the refusal names. If it names none, the safety of the replicas goes last.
     *
     * <p>If the text of a broker's refusal stops naming the setting, the next attempt omits more optional settings than
     * necessary. {@code BrokerTextsTest} gets such a refusal from Apache Kafka.
     */
    private static void reduce(Map<String, String> tuning, String refusal) {
        Set<String> names = tuning.keySet();
        if (!names.removeIf(refusal::contains) && !names.retainAll(Set.of(MIN_IN_SYNC_REPLICAS_CONFIG))) {
            names.clear();
        }
    }

    /** With Kafka's default of one replica, a restart of one broker would stop the user of the topic. */
    private int replicas(LibraryTopic topic, Map<String, String> settings, List<TopicFacts> sources) {
        int usual = sources.stream()
                .mapToInt(TopicFacts::replicas)
                .max()
                .orElseGet(() -> defaultReplicas(topic.name(), settings));
        return usual < SAFE_REPLICAS && brokers() >= SAFE_REPLICAS ? SAFE_REPLICAS : usual;
    }

    private int brokers() {
        if (brokers == null) {
            brokers = admin.brokers(deadline).get().size();
        }
        return brokers;
    }

    private int defaultReplicas(String name, Map<String, String> settings) {
        NewTopic trial = new NewTopic(name, Optional.of(1), Optional.empty()).configs(settings);
        return admin.topics().defaultReplicas(trial, deadline).get();
    }

    private static long inSyncReplicas(int replicas, List<TopicFacts> sources) {
        long ofSources = sources.stream()
                .flatMap(source -> source.number(MIN_IN_SYNC_REPLICAS_CONFIG).stream())
                .reduce(2L, Math::max);
        return Math.min(replicas, ofSources);
    }

    /** Spares {@link #onceKnown} a question for each topic that the brokers know now. */
    private void fetchAtOnce(Collection<String> topics) {
        known.putAll(TopicFacts.fetch(admin, Set.copyOf(topics), deadline).values());
    }

    /** A broker learns of a new topic a little after the controller. */
    private TopicFacts onceKnown(String topic) {
        Deadline last = fresh.contains(topic) ? deadline : deadline.within(LONGEST_WAIT_FOR_SOURCE);
        Supplier<Answer<TopicFacts>> question =
                () -> TopicFacts.fetch(admin, Set.of(topic), deadline).of(topic);
        return known.computeIfAbsent(
                topic, _ -> admin.repeat(last, question, Kind.MISSING).get());
    }
}
