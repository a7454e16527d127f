package io.github.kafkatxn.contract.promise;

import static io.github.kafkatxn.contract.promise.ApplicationKind.PROCESSOR;
import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.APACHE_KAFKA;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.OWN;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.contract.support.Acls;
import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ReferenceClusterTarget;
import io.github.kafkatxn.deadletter.internal.LetterHeaders;
import io.github.kafkatxn.deadletter.internal.Origin;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.result.PreflightProblem;
import io.github.kafkatxn.result.PreflightProblem.Severity;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs {@link ExpiredOffsetsContract}, and the cases that need faults, ACLs or the features of a processor. */
class ExpiredOffsetsTest {

    @Nested
    @OnCluster(value = REFERENCE, nodes = 1)
    class OnReferenceCluster extends ExpiredOffsetsContract {}

    @Nested
    @Tag("exhaustive")
    @OnCluster(APACHE_KAFKA)
    class OnApacheKafka extends ExpiredOffsetsContract {}

    @Nested
    @OnCluster(value = REFERENCE, nodes = 1)
    class WithoutAnAnswer extends ExpiredOffsetsFixture {

        static Stream<Arguments> questions() {
            return withEachKindExceptPoll(ApiKey.OFFSET_FETCH, ApiKey.LIST_OFFSETS);
        }

        @ParameterizedTest
        @MethodSource("questions")
        void theStartAsksAgain(ApplicationKind kind, ApiKey question) {
            Topics topics = topics(1);
            appendAt(topics, 0, daysAgo(8), "0:old");
            var failure = cluster().faults().on(question).times(2).answerWith(Errors.UNKNOWN_SERVER_ERROR);

            refusal(copy(kind, topics));

            failure.awaitHit();
            assertThat(probe().committedValues(topics.out())).isEmpty();
        }

        @ParameterizedTest
        @ExceptPoll
        void aGroupWithOffsetsAsksNoPartition(ApplicationKind kind) {
            Topics topics = withCommittedStart(topics(1));
            appendAt(topics, 0, daysAgo(8), "0:old");
            cluster().faults().on(ApiKey.LIST_OFFSETS).everyTime().answerWith(Errors.UNKNOWN_SERVER_ERROR);

            start(copy(kind, topics));

            probe().awaitCommittedOffset(topics.group(), topics.partition(0), 1);
        }
    }

    @Nested
    @Tag("exhaustive")
    @OnCluster(OWN)
    class WithoutALeader extends ExpiredOffsetsFixture {
        @AutoClose
        final ReferenceClusterTarget target = new ReferenceClusterTarget(
                ReferenceCluster.start(ClusterSettings.builder().nodes(3).build()), 2, false);

        /** A commit for the young partition would end the check, and the old record would be repeated. */
        @ParameterizedTest
        @ExceptPoll
        void theStartNamesThePartitionAndWaitsForIt(ApplicationKind kind) {
            Topics topics = new Topics(unique("group"), unique("in"), topic("out", 1), topic("dead", 1), 2);
            var input = new NewTopic(topics.in(), Map.of(0, List.of(0), 1, List.of(2)));
            get(probe().admin().createTopics(List.of(input)).all());
            feed(topics, 0, 1);
            appendAt(topics, 1, daysAgo(8), "1:old");
            cluster().stopNode(2);
            String reason = "the partition " + topics.partition(1) + " has no leader";

            try (CapturedLog log = new CapturedLog()) {
                Application application = start(copy(kind, topics));
                whileRunning(
                        application,
                        () -> application instanceof LoopApplication loop
                                ? loop.results().stream()
                                        .flatMap(result -> result.error().stream())
                                        .anyMatch(error -> error.message().contains(reason))
                                : !log.lines(reason).isEmpty());
                cluster().startNode(2);

                assertThat(awaitStop(application, StopReason.Kind.CONFIGURATION))
                        .contains(REFUSAL);
            }
            assertThat(probe().committedValues(topics.out())).isEmpty();
        }
    }

    @Nested
    @OnCluster(value = REFERENCE, nodes = 1)
    class OfAProcessor extends ExpiredOffsetsFixture {

        @Test
        void thePreflightCheckReportsTheRefusalUntilTheGroupHasOffsets() {
            Topics topics = topics(1);
            appendAt(topics, 0, daysAgo(8), "0:old");
            Processor processor = create(withDefaults(topics).on(topics.input(), topics.copy()));

            List<String> errors = errors(processor);
            processor.start();

            assertThat(errors).singleElement().asString().contains(REFUSAL);
            assertThat(awaitStop(processor).message()).contains(errors.getFirst());
            followForNewService(errors.getFirst());
            assertThat(errors(processor)).isEmpty();
        }

        @Test
        void aPatternIsRefusedAtItsFirstStart() {
            Topics topics = topics(1);
            appendAt(topics, 0, daysAgo(8), "0:old");

            followForNewService(refusal(matching(topics)));
            start(matching(topics));

            assertCopied(topics);
        }

        /** The pattern has matched nothing at the start, so the group has no offsets. */
        @Test
        void aRunningProcessorReadsANewTopicWithOldRecords() {
            Topics topics = new Topics(unique("group"), unique("in"), topic("out", 1), topic("dead", 1), 1);
            var application = (ProcessorApplication) start(matching(topics));
            eventually("a member").ignoreExceptions().until(() -> probe().members(topics.group()) == 1);
            application.processor().pause();

            probe().createTopic(topics.in(), 1);
            appendAt(topics, 0, daysAgo(8), "0:old");
            application.processor().resume();

            assertCopied(topics);
        }

        /** The input has no old record any more. The second retry was written before the stop, and due after it. */
        @Test
        void theAdviceRepeatsAndSkipsNoRetryOrReplay() {
            Topics topics = topics(1);
            String retries = topic("retry", 1);
            String replays = topic("replay", 1);
            Instant stop = daysAgo(8);
            appendRetry(topics, retries, stop.minus(Duration.ofMinutes(61)), "finished retry");
            appendRetry(topics, retries, stop.minus(Duration.ofMinutes(59)), "waiting retry");
            appendRetry(topics, replays, stop.minusSeconds(60), "finished replay");
            appendRetry(topics, replays, stop.plusSeconds(60), "waiting replay");
            Setup setup = copy(PROCESSOR, topics)
                    .ifProcessor(builder ->
                            builder.retryTopic(retries, Duration.ofHours(1)).replayTopic(replays));

            followForStoppedService(refusal(setup), stop);
            Application application = start(setup);

            whileRunning(
                    application,
                    () -> probe().lag(topics.group(), retries) + probe().lag(topics.group(), replays) == 0);
            assertThat(probe().committedValues(topics.out()))
                    .containsExactlyInAnyOrder("waiting retry", "waiting replay");
        }

        private void appendRetry(Topics topics, String topic, Instant written, String value) {
            long time = written.toEpochMilli();
            var origin = new Origin(topics.in(), 0, topics.fed().size(), time, topics.group());
            var headers = LetterHeaders.forRetry(new RecordHeaders(), origin, time);
            append(topics, List.of(new ProducerRecord<>(topic, 0, time, "key", value, headers)));
        }

        private Setup matching(Topics topics) {
            return withLongTimeouts(withDefaults(PROCESSOR, topics))
                    .consumerProperty("metadata.max.age.ms", 200)
                    .on(Topic.matching(topics.in() + ".*", Serdes::String, Serdes::String), topics.copy());
        }

        private static List<String> errors(Processor processor) {
            return processor.preflight(Duration.ofMinutes(1), List.of()).stream()
                    .filter(problem -> problem.severity() == Severity.ERROR)
                    .map(PreflightProblem::message)
                    .toList();
        }
    }

    @Nested
    @OnCluster(value = REFERENCE, nodes = 1, acls = true)
    class WithAcls extends ExpiredOffsetsFixture {

        @ParameterizedTest
        @ExceptPoll
        void theCheckNeedsOnlyTheAclsOfAMember(ApplicationKind kind) {
            Topics topics = topics(1);
            abort(new ProducerRecord<>(topics.in(), 0, daysAgo(8).toEpochMilli(), "key", "0:aborted"));
            feed(topics, 0, 1);
            allow(topics, AclOperation.READ);

            start(withoutDeadLetters(kind, topics).on(topics.input(), topics.copy()));

            assertCopied(topics);
        }

        /** The processor would hold the topic, and repeat its records once the principal may read it. */
        @Test
        void anOldTopicThatAPatternMayNotReadYetIsRefusedToo() {
            Topics topics = topics(1);
            appendAt(topics, 0, daysAgo(8), "0:old");
            allow(topics, AclOperation.DESCRIBE);
            var pattern = Topic.matching(topics.in() + ".*", Serdes::String, Serdes::String);

            assertThat(refusal(withoutDeadLetters(PROCESSOR, topics).on(pattern, topics.copy())))
                    .contains(topics.in());
        }

        private void allow(Topics topics, AclOperation onInput) {
            try (var acls = new Acls(
                    probe().admin(),
                    target().clientConfig(),
                    target().principal().orElseThrow())) {
                acls.grantPrefix(ResourceType.TRANSACTIONAL_ID, topics.group() + "/", AclOperation.WRITE);
                acls.grant(ResourceType.GROUP, topics.group(), AclOperation.READ);
                acls.grant(ResourceType.TOPIC, topics.in(), onInput);
                acls.grant(ResourceType.TOPIC, topics.out(), AclOperation.WRITE);
            }
        }
    }
}
