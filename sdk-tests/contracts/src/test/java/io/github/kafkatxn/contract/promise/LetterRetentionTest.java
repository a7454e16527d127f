package io.github.kafkatxn.contract.promise;

import static io.github.kafkatxn.contract.promise.ApplicationKind.PROCESSOR;
import static io.github.kafkatxn.contract.promise.ApplicationKind.RECORD_LOOP;
import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.OWN;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ReferenceClusterTarget;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.result.PreflightProblem.Severity;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ConfigEntry.ConfigSource;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeConfigsResponse;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A dead letter expires only if the owner of its topic has said so. The brokers create missing topics, as by default.
 */
@OnCluster(OWN)
class LetterRetentionTest extends PromiseFixture {
    private static final String WEEK = "604800000";

    @AutoClose
    final ReferenceClusterTarget target = new ReferenceClusterTarget(
            ReferenceCluster.start(ClusterSettings.builder().nodes(1).build()), 2, false);

    @ParameterizedTest
    @EnumSource(names = {"PROCESSOR", "RECORD_LOOP"})
    void anInheritedRetentionIsRefusedUntilTheOwnerHasChosenOne(ApplicationKind kind) {
        Topics topics = topics(1);
        feed(topics, 0, 3);
        reportKafkasDefault();

        assertThat(awaitStop(start(rejecting(kind, topics)), StopReason.Kind.CONFIGURATION))
                .contains(
                        "dead-letter topic " + topics.deadLetters() + " only inherits retention.ms=" + WEEK,
                        "`kafka-configs.sh --bootstrap-server HOST:PORT --alter --entity-type topics --entity-name "
                                + topics.deadLetters() + " --add-config retention.ms=-1`");
        assertThat(probe().committedValues(topics.deadLetters())).isEmpty();
        assertThat(retention(topics).source()).isEqualTo(ConfigSource.DEFAULT_CONFIG);

        probe().configure(ConfigResource.Type.TOPIC, topics.deadLetters(), Map.of("retention.ms", WEEK));
        start(rejecting(kind, topics));

        assertAllAreLetters(topics);
        assertThat(retention(topics).value()).isEqualTo(WEEK);
    }

    @ParameterizedTest
    @EnumSource(names = {"PROCESSOR", "RECORD_LOOP"})
    void brokersWithoutALimitNeedNoChoice(ApplicationKind kind) {
        Topics topics = topics(1);
        feed(topics, 0, 3);

        start(rejecting(kind, topics));

        assertAllAreLetters(topics);
        assertThat(retention(topics).source()).isEqualTo(ConfigSource.DEFAULT_CONFIG);
    }

    @Test
    void thePreflightCheckReportsAnInheritedRetention() {
        Topics topics = topics(1);
        reportKafkasDefault();
        Processor processor = create(withDefaults(topics).on(topics.input(), topics.copy()));

        assertThat(processor.preflight(Duration.ofMinutes(1), List.of()))
                .filteredOn(problem -> problem.severity() == Severity.ERROR)
                .singleElement()
                .satisfies(problem -> assertThat(problem.message()).contains("only inherits retention.ms"));
    }

    @Test
    void aRunningLoopDoesNotStopForATopicThatWasCreatedLater() {
        Topics topics = withoutLetterTopic();
        reportKafkasDefault();
        Application loop = start(rejecting(RECORD_LOOP, topics));
        awaitOwners(topics, 1);
        assertThat(topicNames()).as("before the first dead letter").doesNotContain(topics.deadLetters());

        probe().createTopic(topics.deadLetters(), 1);
        feed(topics, 0, 3);

        whileRunning(loop, () -> probe().lag(topics.group(), topics.in()) == 0);
        assertAllAreLetters(topics);
    }

    @Test
    void aLoopCreatesAMissingTopicBeforeTheBrokersDo() {
        assertThatALoopCreatesItsTopic(withoutLetterTopic());
    }

    @Test
    void aLoopCreatesItAlsoIfTheBrokersHideTheirSettings() {
        cluster()
                .faults()
                .on(ApiKey.DESCRIBE_CONFIGS)
                .everyTime()
                .changeAnswer(
                        DescribeConfigsResponseData.class,
                        answer -> answer.results().stream()
                                .filter(result -> result.resourceType() == ConfigResource.Type.BROKER.id())
                                .forEach(result -> result.setErrorCode(Errors.CLUSTER_AUTHORIZATION_FAILED.code())
                                        .setConfigs(List.of())));

        assertThatALoopCreatesItsTopic(withoutLetterTopic());
    }

    @Test
    void aLoopRepeatsACreationThatHasTimedOut() {
        Topics topics = withoutLetterTopic();
        cluster().faults().on(ApiKey.CREATE_TOPICS).once().answerWith(Errors.REQUEST_TIMED_OUT);

        assertThatALoopCreatesItsTopic(topics);
    }

    @Test
    void aLoopWhoseCreationIsRefusedLeavesItToTheBrokers() {
        Topics topics = withoutLetterTopic();
        cluster().faults().on(ApiKey.CREATE_TOPICS).everyTime().answerWith(Errors.POLICY_VIOLATION);
        feed(topics, 0, 3);

        start(rejecting(RECORD_LOOP, topics));

        assertAllAreLetters(topics);
    }

    @Test
    void aProcessorWaitsForAMissingTopicAndTheBrokersDoNotCreateIt() {
        Topics topics = withoutLetterTopic();
        feed(topics, 0, 3);
        try (CapturedLog log = new CapturedLog()) {
            var application = (ProcessorApplication) start(rejecting(PROCESSOR, topics));
            whileRunning(
                    application,
                    () -> !log.lines(topics.deadLetters() + " does not exist").isEmpty());
            assertThat(topicNames()).doesNotContain(topics.deadLetters());
            reportKafkasDefault();

            application.processor().createTopics();
        }

        assertAllAreLetters(topics);
        assertThat(retention(topics).value()).isEqualTo("-1");
    }

    private void assertThatALoopCreatesItsTopic(Topics topics) {
        feed(topics, 0, 3);

        start(rejecting(RECORD_LOOP, topics));

        assertAllAreLetters(topics);
        assertThat(retention(topics))
                .returns("-1", ConfigEntry::value)
                .returns(ConfigSource.DYNAMIC_TOPIC_CONFIG, ConfigEntry::source);
    }

    /** The default of the reference cluster is no limit. */
    private void reportKafkasDefault() {
        cluster()
                .faults()
                .on(ApiKey.DESCRIBE_CONFIGS)
                .everyTime()
                .changeAnswer(
                        DescribeConfigsResponseData.class,
                        answer -> answer.results().stream()
                                .flatMap(result -> result.configs().stream())
                                .filter(config -> config.name().equals("retention.ms")
                                        && config.configSource()
                                                == DescribeConfigsResponse.ConfigSource.DEFAULT_CONFIG.id())
                                .forEach(config -> config.setValue(WEEK)));
    }

    private Setup rejecting(ApplicationKind kind, Topics topics) {
        return withLongTimeouts(withDefaults(kind, topics)).on(topics.input(), (record, outputs) -> {
            throw new RejectedRecordException("bad");
        });
    }

    private Topics withoutLetterTopic() {
        return new Topics(unique("group"), topic("in", 1), topic("out", 1), unique("dead"), 1);
    }

    private void assertAllAreLetters(Topics topics) {
        awaitLagZero(topics);
        assertThat(probe().committedValues(topics.deadLetters())).isEqualTo(topics.fed());
    }

    private Set<String> topicNames() {
        return get(probe().admin().listTopics().names());
    }

    private ConfigEntry retention(Topics topics) {
        var topic = new ConfigResource(ConfigResource.Type.TOPIC, topics.deadLetters());
        return get(probe().admin().describeConfigs(List.of(topic)).all())
                .get(topic)
                .get("retention.ms");
    }
}
