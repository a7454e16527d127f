package io.github.kafkatxn.deadletter.internal;

import io.github.kafkatxn.deadletter.DeadLettersException;
import io.github.kafkatxn.deadletter.Letter;
import io.github.kafkatxn.deadletter.LetterHint;
import io.github.kafkatxn.deadletter.LetterHint.Kind;
import io.github.kafkatxn.internal.topic.GroupTopics;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.AuthorizationException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds the probable mistakes of one call. If the brokers do not answer its question, the call still continues. */
final class LetterHints {
    private static final Logger LOG = LoggerFactory.getLogger("io.github.kafkatxn.deadletter.DeadLetters");

    /** A hint is not worth the whole timeout of a step. */
    private static final Duration LONGEST_WAIT = Duration.ofSeconds(15);

    private static final int LONGEST_GROUP = 200;

    /** This many records of a target show what it is for. */
    private static final int SAMPLE = 10;

    private final LetterSettings settings;
    private final LetterClients clients;
    private final List<LetterHint> hints = new ArrayList<>();
    private final Tally otherGroups = new Tally();
    private final Tally exceptions = new Tally();
    private final Tally inputTopics = new Tally();
    private boolean hasOwnRecords;
    private boolean hasMatch;
    private boolean targetIsInput;

    private @Nullable GroupTopics group;
    private @Nullable KafkaException failure;

    LetterHints(LetterSettings settings, LetterClients clients) {
        this.settings = settings;
        this.clients = clients;
    }

    /** Notes a record of the group, also one that was replayed or discarded. */
    void sawOwnRecord() {
        hasOwnRecords = true;
    }

    void sawLetterOf(String otherGroup) {
        otherGroups.add(otherGroup.substring(0, Math.min(LONGEST_GROUP, otherGroup.length())));
    }

    void sawLetter(Letter letter, boolean matches) {
        hasMatch |= matches;
        if (!hasMatch) {
            exceptions.add(letter.exception());
            inputTopics.add(letter.inputTopic());
        }
    }

    /** Call it only after a scan of the whole dead-letter topic. */
    void afterFullScan() {
        if (!hasMatch && exceptions.total() > 0) {
            add(
                    Kind.NO_MATCH,
                    "The filter selects no dead letter. The group " + settings.group() + " has " + exceptions.total()
                            + "; their exceptions: " + exceptions.names() + "; their input topics: "
                            + inputTopics.names());
        } else if (!hasOwnRecords) {
            GroupTopics topics = group();
            String others =
                    otherGroups.total() == 0 ? "" : ". These groups have dead letters there: " + otherGroups.names();
            if (topics != null ? !topics.exists() : !others.isEmpty()) {
                add(
                        Kind.UNKNOWN_GROUP,
                        "The group " + settings.group() + " has " + (topics == null ? "no" : "neither offsets nor")
                                + " dead letters in " + settings.deadLetterTopic() + others);
            }
        }
    }

    /** Call it before the first letter is sent to a topic. */
    void checkTarget(String topic) {
        GroupTopics topics = group();
        String name = "the group " + settings.group();
        if (topics == null) {
            add(
                    Kind.UNCONFIRMED_TARGET,
                    "Could not check that " + name + " reads the topic " + topic
                            + (failure instanceof AuthorizationException
                                    ? ". The check needs the permission Describe on the group and its topics"
                                    : " (" + failure + ")"));
        } else if (!topics.current().contains(topic)) {
            String known =
                    topics.exists() ? "Its topics are " + topics.current() : "It has neither members nor offsets";
            add(
                    Kind.UNCONFIRMED_TARGET,
                    "Dead letters in the topic " + topic + " may never be processed, because " + name
                            + " does not read it. " + known + remedy(topic, topics));
        }
    }

    private String remedy(String target, GroupTopics topics) {
        String setting = target.equals(settings.replayTopic())
                ? ". Its processor needs replayTopic(\"" + target + "\") (Spring Boot: replay-topic)"
                : "";
        return setting + (topics.members() == 0 ? ". If the processor is stopped, start it first" : "");
    }

    /**
     * Call it before the first letter is sent to a replay or retry topic. Only its records show that it is an input.
     */
    void checkRecords(String target, int partitions) {
        List<Boolean> areRetries = new ArrayList<>();
        try {
            Map<Integer, Long> starts = clients.offsets(target, partitions, OffsetSpec.earliest());
            // An open transaction must not delay the call.
            Map<TopicPartition, Long> ends = clients.admin
                    .topics()
                    .offsets(
                            LetterClients.partitions(target, partitions),
                            OffsetSpec.latest(),
                            IsolationLevel.READ_COMMITTED,
                            clients.deadline().within(LONGEST_WAIT))
                    .values();
            for (Map.Entry<TopicPartition, Long> end : ends.entrySet()) {
                long start = starts.getOrDefault(end.getKey().partition(), 0L);
                boolean needsMore = clients.read(end.getKey(), start, end.getValue(), record -> {
                    areRetries.add(LetterHeaders.retryOrigin(record.headers()).value() != null);
                    return areRetries.size() < SAMPLE;
                });
                if (!needsMore) {
                    break;
                }
            }
        } catch (DeadLettersException | KafkaException e) {
            // A replay needs no permission to read its target.
            LOG.debug("{}: could not read the records of {}", settings, target, e);
        }
        if (!areRetries.isEmpty() && !areRetries.contains(true)) {
            targetIsInput = true;
            add(
                    Kind.UNCONFIRMED_TARGET,
                    "The target " + target
                            + " is probably an input topic, because its first records are neither replays"
                            + " nor retries. Dead letters would stop its partitions, or reach the wrong transform. Name the"
                            + " replay topic of the processor");
        }
    }

    /** Call it before a letter is sent to a replay or retry topic. The brokers cannot tell those from an input. */
    void checkOrigin(String inputTopic, String target) {
        if (inputTopic.equals(target) && !targetIsInput) {
            targetIsInput = true;
            add(
                    Kind.UNCONFIRMED_TARGET,
                    "The target " + target
                            + " is the input topic of a selected dead letter, so every other group that reads"
                            + " it would process the dead letters again. Name the replay topic of the processor. If that is "
                            + target + ", discard the dead letters that have it as their input topic");
        }
    }

    List<LetterHint> result() {
        return List.copyOf(hints);
    }

    private void add(Kind kind, String message) {
        hints.add(new LetterHint(kind, message));
        // A program may well ask for a cause that has not occurred.
        if (kind == Kind.NO_MATCH) {
            LOG.debug("{}", message);
        } else {
            LOG.warn("{}", message);
        }
    }

    /** {@return null if the brokers do not say} */
    private @Nullable GroupTopics group() {
        if (group == null && failure == null) {
            try {
                group = GroupTopics.read(
                        clients.admin, settings.group(), clients.deadline().within(LONGEST_WAIT));
            } catch (KafkaException e) {
                failure = e;
            }
        }
        return group;
    }
}
