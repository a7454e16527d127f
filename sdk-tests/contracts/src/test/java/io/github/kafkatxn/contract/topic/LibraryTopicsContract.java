package io.github.kafkatxn.contract.topic;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.contract.support.ProcessorFixture;
import io.github.kafkatxn.deadletter.LetterFilter;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.result.PreflightProblem;
import io.github.kafkatxn.result.PreflightProblem.Severity;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The processor creates its topics, and the preflight check and the start name what would harm failed records. */
abstract class LibraryTopicsContract extends ProcessorFixture {
    static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final Duration HOUR = Duration.ofHours(1);

    @Test
    void createdTopicsFollowTheInputAndCarryARecordThroughRetryLetterAndReplay() {
        Topics topics = withoutDeadLetterTopic(3);
        configure(topics.in(), "max.message.bytes", "2000000");
        String soon = unique("retry");
        String replay = unique("replay");
        AtomicBoolean repaired = new AtomicBoolean();
        Processor processor = create(withDefaults(topics)
                .retryTopic(soon, Duration.ofMillis(50))
                .replayTopic(replay)
                .on(topics.input(), (record, outputs) -> {
                    if (!repaired.get()) {
                        throw new IllegalStateException("broken");
                    }
                    topics.copy().transform(record, outputs);
                }));

        processor.createTopics();

        String state = topics.deadLetters() + "-state";
        List<String> created = List.of(soon, replay, topics.deadLetters(), state);
        eventually("the new topics").ignoreExceptions().untilAsserted(() -> {
            assertThat(created).map(this::partitions).containsExactly(3, 3, 1, 1);
            assertThat(List.of(soon, replay, topics.deadLetters()))
                    .allSatisfy(topic -> assertThat(settingsOf(topic))
                            .containsEntry("cleanup.policy", "delete")
                            .containsEntry("max.message.bytes", "2016384"));
            assertThat(settingsOf(soon)).containsEntry("retention.ms", "604800050");
            assertThat(settingsOf(topics.deadLetters())).containsEntry("retention.ms", "-1");
            assertThat(settingsOf(state)).containsEntry("cleanup.policy", "compact");
            assertThat(problems(processor)).isEmpty();
        });
        feed(topics, 0, 1);
        processor.start();
        eventually("the letter")
                .until(() -> probe().committedValues(topics.deadLetters()).size() == 1);
        repaired.set(true);
        processor.deadLetters().build().replay(LetterFilter.all());
        eventually("the output").until(() -> probe().committedValues(topics.out()), topics.fed()::equals);
    }

    @Test
    void createTopicsChangesNoExistingTopicAndCreatesTheChosenStateTopic() {
        Topics topics = topics(1);
        configure(topics.deadLetters(), "retention.ms", "1234567");
        Map<String, String> before = settingsOf(topics.deadLetters());
        String state = unique("state");
        Processor processor = create(copying(topics).deadLetterStateTopic(state));

        processor.createTopics();
        processor.createTopics();
        processor.deadLetters().build().discard(LetterFilter.all());

        assertThat(settingsOf(topics.deadLetters())).isEqualTo(before);
        assertThat(get(probe().admin().listTopics().names()))
                .contains(state)
                .doesNotContain(topics.deadLetters() + "-state");
    }

    @Test
    void createTopicsNamesAMissingInputAndDoesNotCreateIt() {
        Topics topics = new Topics(unique("group"), unique("in"), unique("out"), unique("dead"), 1);

        assertThatThrownBy(() -> create(copying(topics)).createTopics(Duration.ofSeconds(30)))
                .isInstanceOf(KafkaException.class)
                .hasMessageContainingAll(
                        "dead-letter topic " + topics.deadLetters(), topics.in(), "Create these first");
        assertThat(get(probe().admin().listTopics().names())).doesNotContain(topics.in(), topics.deadLetters());
    }

    @Test
    void aSmallDeadLetterTopicCausesWarningsButStillWorks() {
        Topics topics = topics(1);
        configure(topics.deadLetters(), "max.message.bytes", "5000");
        feed(topics, 0, 1);
        Processor processor = create(withDefaults(topics).on(topics.input(), (record, outputs) -> {
            throw new RejectedRecordException("bad");
        }));

        assertWarns(processor, "The dead-letter topic " + topics.deadLetters() + " has max.message.bytes=5000");
        assertExactlyOnce(topics);
    }

    @Test
    void aStateTopicWithoutCompactionCausesWarnings() {
        Topics topics = topics(1);
        String state = probe().createTopic(topics.deadLetters() + "-state", 1);

        assertWarns(create(copying(topics)), "The state topic " + state + " has cleanup.policy=delete");
    }

    @ParameterizedTest
    @CsvSource({"retry, cleanup.policy, compact", "retry, retention.ms, 3600000", "replay, cleanup.policy, compact"})
    void thePreflightCheckReportsTheErrorAtWhichTheStartStops(String role, String name, String value) {
        Topics topics = topics(1);
        String unsafe = topic(role, 1);
        configure(unsafe, name, value);
        Processor processor = create(
                role.equals("retry")
                        ? copying(topics).retryTopic(unsafe, HOUR)
                        : copying(topics).replayTopic(unsafe));

        List<PreflightProblem> problems = problems(processor);
        processor.start();
        StopReason reason = awaitStop(processor);

        assertThat(problems).singleElement().satisfies(problem -> {
            assertThat(problem.severity()).isEqualTo(Severity.ERROR);
            assertThat(problem.message()).contains(role + " topic " + unsafe, name);
            assertThat(reason.message()).contains(problem.message());
        });
    }

    @Test
    void openRetriesAloneCauseNoProblem() {
        Topics topics = topics(2);
        String retry = topic("retry", 2);
        leaveRetries(topics, retry);

        assertThat(problems(create(copying(topics).retryTopic(retry, HOUR)))).isEmpty();
    }

    @Test
    void retriesThatARunningGroupWritesDuringTheCheckAreNoSignOfAReset() {
        Topics topics = topics(1);
        feed(topics, 0, 200);
        var failing = withDefaults(topics).maxAttempts(1).retryTopic(topic("retry", 1), HOUR);
        Processor processor = start(failing.on(topics.input(), (record, outputs) -> {
            takeTime(Duration.ofMillis(5));
            throw new IllegalStateException("not yet");
        }));

        eventually("the end of the input").pollInterval(Duration.ofMillis(1)).until(() -> {
            assertThat(problems(processor)).isEmpty();
            return probe().lag(topics.group(), topics.in()) == 0;
        });
    }

    @Test
    void openRetriesInARenamedStepCauseWarnings() {
        Topics topics = topics(1);
        String old = topic("retry", 2);
        leaveRetries(topics, old);

        assertWarns(
                create(copying(topics).retryTopic(topic("retry", 1), HOUR)), "has open retries in the topic " + old);
    }

    @Test
    void openRetriesOfAFormerGroupInARenamedStepCauseWarningsUntilTheNewGroupHasFinishedThem() {
        Topics before = topics(1);
        String old = topic("retry", 1);
        leaveRetries(before, old);
        Topics after = topics(1);
        ProcessorBuilder<ExactlyOnceProcessor> renamed =
                copying(after).formerGroups(before.group()::equals).retryTopic(topic("retry", 1), HOUR);
        Processor processor = create(renamed);

        assertWarns(processor, "The group " + before.group() + " has open retries in the topic " + old);
        processor.close();

        reset(after, new TopicPartition(old, 0), probe().logEnd(old));
        assertThat(problems(create(renamed))).isEmpty();
    }

    @Test
    void aFinishedStepAndAnInputWithLagCanBeRemovedWithoutAProblem() {
        Topics topics = topics(1);
        String old = topic("retry", 1);
        leaveRetries(topics, old);
        Processor processor = start(copying(topics).retryTopic(old, Duration.ZERO));
        eventually("the retries").until(() -> probe().lag(topics.group(), old) == 0);
        processor.close();
        feed(topics, 0, 3);

        assertThat(problems(create(withDefaults(topics).on(strings(topic("other", 1)), topics.copy()))))
                .isEmpty();
    }

    @Test
    void anotherGroupIsNamedBeforeItsFirstRetry() {
        Topics billing = topics(1);
        String retry = topic("retry", 1);
        start(copying(billing).retryTopic(retry, HOUR));
        probe().awaitCommittedOffset(billing.group(), new TopicPartition(retry, 0), 0);

        assertWarns(
                create(copying(topics(1)).retryTopic(retry, HOUR)),
                "The group " + billing.group() + " also has offsets for the retry topic " + retry);
    }

    @Test
    void theRecordsOfAnotherGroupNameItUnlessItIsAFormerGroup() {
        Topics billing = topics(1);
        String retry = topic("retry", 1);
        leaveRetries(billing, retry);
        ProcessorBuilder<ExactlyOnceProcessor> mail = copying(topics(1)).retryTopic(retry, HOUR);
        Processor stranger = create(mail);

        assertThat(problems(create(mail.formerGroups(billing.group()::equals)))).isEmpty();
        get(probe().admin().deleteConsumerGroups(Set.of(billing.group())).all());
        assertWarns(stranger, "The retry topic " + retry + " has records of the group " + billing.group());
    }

    @Test
    void aResetOfAllTopicsCausesWarningsAndTheResetOfTheGuideDoesNot() {
        Topics topics = topics(1);
        String retry = topic("retry", 1);
        leaveRetries(topics, retry);
        reset(topics, topics.partition(0), 0);
        reset(topics, new TopicPartition(retry, 0), 0);
        // The check must not depend on how soon the lane commits.
        CountDownLatch checked = new CountDownLatch(1);
        Processor processor = create(
                withDefaults(topics).retryTopic(retry, HOUR).on(topics.input(), (record, outputs) -> hold(checked)));

        assertWarns(processor, "seem to have been reset: the retry topic " + retry);
        checked.countDown();
        processor.close();

        reset(topics, topics.partition(0), 0);
        reset(topics, new TopicPartition(retry, 0), probe().logEnd(retry));
        Processor again = create(copying(topics).retryTopic(retry, Duration.ZERO));
        assertThat(problems(again)).isEmpty();
        again.start();
        assertCopied(topics);
    }

    Topics withoutDeadLetterTopic(int partitions) {
        return new Topics(unique("group"), topic("in", partitions), topic("out", 1), unique("dead"), partitions);
    }

    ProcessorBuilder<ExactlyOnceProcessor> copying(Topics topics) {
        return withDefaults(topics).on(topics.input(), topics.copy());
    }

    Map<String, String> settingsOf(String topic) {
        ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
        var configs = get(probe().admin().describeConfigs(Set.of(resource)).all());
        Map<String, String> settings = new HashMap<>();
        for (ConfigEntry entry : Objects.requireNonNull(configs.get(resource)).entries()) {
            settings.put(entry.name(), entry.value());
        }
        return settings;
    }

    /** {@return the problems of the preflight check, without those about the replicas of the test cluster} */
    static List<PreflightProblem> problems(Processor processor) {
        return processor.preflight(TIMEOUT, List.of()).stream()
                .filter(problem -> !problem.message().contains("3 replicas"))
                .toList();
    }

    /** The preflight check has this warning alone, and the start logs it too. */
    private static void assertWarns(Processor processor, String text) {
        assertThat(problems(processor)).singleElement().satisfies(problem -> {
            assertThat(problem.severity()).isEqualTo(Severity.WARNING);
            assertThat(problem.message()).contains(text);
        });
        try (CapturedLog log = new CapturedLog()) {
            processor.start();
            eventually("the warning of the start").until(() -> log.lines(text).size() == 1);
        }
        assertThat(processor.stopReason()).isEmpty();
    }

    /** Moves five records of each partition to the retry topic, and stops the group. */
    private void leaveRetries(Topics topics, String retry) {
        feedAll(topics, 5);
        var failing = withDefaults(topics).maxAttempts(1).retryTopic(retry, HOUR);
        Processor processor = start(failing.on(topics.input(), (record, outputs) -> {
            throw new IllegalStateException("not yet");
        }));
        awaitLagZero(topics);
        probe().awaitCommittedOffset(topics.group(), new TopicPartition(retry, 0), 0);
        processor.close();
        probe().awaitNoOpenTransaction(retry);
        eventually("an empty group").until(() -> probe().members(topics.group()) == 0);
    }

    private void reset(Topics topics, TopicPartition partition, long offset) {
        eventually("an empty group").until(() -> probe().members(topics.group()) == 0);
        get(probe().admin()
                .alterConsumerGroupOffsets(topics.group(), Map.of(partition, new OffsetAndMetadata(offset)))
                .all());
    }

    private void configure(String topic, String name, String value) {
        probe().configure(ConfigResource.Type.TOPIC, topic, Map.of(name, value));
    }

    private int partitions(String topic) {
        var described = get(probe().admin().describeTopics(Set.of(topic)).allTopicNames());
        return Objects.requireNonNull(described.get(topic)).partitions().size();
    }
}
