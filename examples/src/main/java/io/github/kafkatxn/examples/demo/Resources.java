package io.github.kafkatxn.examples.demo;

import io.github.kafkatxn.deadletter.DeadLetters;
import io.github.kafkatxn.processor.Topic;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.GroupNotEmptyException;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.serialization.Serdes;

/**
 * The topics and the group of one run.
 *
 * @param run a unique name
 */
record Resources(String run) {
    private static final int EVENTS_PARTITIONS = 4;
    private static final long SECONDS = 60;

    /** The group contains killed members until their sessions have expired. */
    private static final Duration GROUP_EMPTY_WITHIN = Duration.ofSeconds(60);

    private static final String LOCK = "share.record.lock.duration.ms";
    private static final String MIN_LOCK = "group.share.min.record.lock.duration.ms";

    /** Short enough to redeliver the records of a failed member soon, and long enough to renew on a busy machine. */
    private static final int LOCK_MILLIS = 10_000;

    Topic<String, String> rows() {
        return topic("rows");
    }

    Topic<String, String> events() {
        return topic("events");
    }

    Topic<String, String> deadLetters() {
        return topic("dead-letters");
    }

    /** {@return the topic in which {@link DeadLetters} records its replays} */
    private Topic<String, String> replays() {
        return topic("replays");
    }

    DeadLetters letters(String bootstrapServers) {
        return DeadLetters.builder(bootstrapServers, group(), deadLetters().name())
                .stateTopic(replays().name())
                .inputTopics(List.of(rows().name()))
                .build();
    }

    private Topic<String, String> topic(String name) {
        return Topic.of(run + "-" + name, Serdes::String, Serdes::String);
    }

    String ledgerPrefix() {
        return run + "-ledger-";
    }

    private String ledger() {
        return ledgerPrefix() + rows().name();
    }

    String group() {
        return run;
    }

    /** {@return the partitions of the events and the dead letters} */
    List<TopicPartition> outputs() {
        return Stream.concat(
                        IntStream.range(0, EVENTS_PARTITIONS).mapToObj(n -> new TopicPartition(events().name(), n)),
                        Stream.of(new TopicPartition(deadLetters().name(), 0)))
                .toList();
    }

    void create(Admin admin, int partitions, Mode mode) {
        finish(
                "create the topics of " + run,
                admin.createTopics(List.of(
                                newTopic(rows(), partitions),
                                newTopic(events(), EVENTS_PARTITIONS),
                                newTopic(deadLetters(), 1).configs(Map.of("retention.ms", "604800000")),
                                newTopic(replays(), 1).configs(Map.of("cleanup.policy", "compact"))))
                        .all());
        if (mode == Mode.SHARE_GROUP_WITH_LEDGER) {
            NewTopic ledger = new NewTopic(ledger(), Optional.of(partitions), Optional.empty())
                    .configs(Map.of("cleanup.policy", "delete", "retention.ms", "-1", "retention.bytes", "-1"));
            finish(
                    "create the ledger of " + run,
                    admin.createTopics(List.of(ledger)).all());
        }
        if (mode.isShareGroup()) {
            configureGroup(
                    admin,
                    Map.of(
                            "share.auto.offset.reset",
                            "earliest",
                            "share.isolation.level",
                            "read_committed",
                            LOCK,
                            Integer.toString(Math.max(LOCK_MILLIS, minLockMillis(admin)))));
        }
    }

    private static NewTopic newTopic(Topic<?, ?> topic, int partitions) {
        return new NewTopic(topic.name(), Optional.of(partitions), Optional.empty());
    }

    /** {@return the shortest lock that the brokers allow} */
    private static int minLockMillis(Admin admin) {
        String broker = finish("list the brokers", admin.describeCluster().nodes())
                .iterator()
                .next()
                .idString();
        ConfigResource resource = new ConfigResource(ConfigResource.Type.BROKER, broker);
        Config config = finish(
                        "read the configuration of broker " + broker,
                        admin.describeConfigs(List.of(resource)).all())
                .get(resource);
        ConfigEntry entry = Objects.requireNonNull(config).get(MIN_LOCK);
        return entry == null ? 0 : Integer.parseInt(entry.value());
    }

    /** Sets configs of the group; an empty value deletes a config. */
    private void configureGroup(Admin admin, Map<String, String> configs) {
        Collection<AlterConfigOp> changes = configs.entrySet().stream()
                .map(each -> new AlterConfigOp(
                        new ConfigEntry(each.getKey(), each.getValue()),
                        each.getValue().isEmpty() ? OpType.DELETE : OpType.SET))
                .toList();
        finish(
                "configure the group " + group(),
                admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.GROUP, group()), changes))
                        .all());
    }

    void delete(Admin admin, Mode mode) {
        boolean share = mode.isShareGroup();
        if (share) {
            configureGroup(
                    admin,
                    Stream.of("share.auto.offset.reset", "share.isolation.level", LOCK)
                            .collect(Collectors.toMap(name -> name, name -> "")));
        }
        new Signal()
                .await("the group " + group() + " is empty", GROUP_EMPTY_WITHIN, () -> isGroupDeleted(admin, share));
        if (mode == Mode.SHARE_GROUP_WITH_LEDGER) {
            finish(
                    "delete the ledger of " + run,
                    admin.deleteTopics(List.of(ledger())).all());
        }
        finish(
                "delete the topics of " + run,
                admin.deleteTopics(List.of(
                                rows().name(),
                                events().name(),
                                deadLetters().name(),
                                replays().name()))
                        .all());
    }

    private boolean isGroupDeleted(Admin admin, boolean share) {
        try {
            List<String> groups = List.of(group());
            finish(
                    "delete the group " + group(),
                    share
                            ? admin.deleteShareGroups(groups).all()
                            : admin.deleteConsumerGroups(groups).all());
            return true;
        } catch (DemoFailure e) {
            if (e.getCause() instanceof GroupNotEmptyException || e.getCause() instanceof RetriableException) {
                return false;
            }
            if (e.getCause() instanceof GroupIdNotFoundException) {
                return true;
            }
            throw e;
        }
    }

    /** Waits for the answer to a request. */
    static <T> T finish(String what, KafkaFuture<T> answer) {
        try {
            return answer.get(SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            throw new DemoFailure("could not " + what + ": " + cause.getMessage(), cause);
        } catch (InterruptedException e) {
            throw new InterruptException(e);
        } catch (TimeoutException e) {
            throw new DemoFailure("could not " + what + ": no answer within " + SECONDS + " s", e);
        }
    }
}
