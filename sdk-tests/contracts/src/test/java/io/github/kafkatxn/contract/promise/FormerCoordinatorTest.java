package io.github.kafkatxn.contract.promise;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.ReferenceClusterTarget.threeNodes;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.Fault;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.processor.ProcessorListener.Settlement;
import io.github.kafkatxn.processor.Topic;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** A commit is in doubt, and the question about it reaches a former group coordinator, which has missed the commit. */
@Tag("exhaustive")
@Timeout(120)
class FormerCoordinatorTest {
    private static final Topic<String, String> IN = Topic.of("in", Serdes::String, Serdes::String);
    private static final Topic<String, String> OUT = Topic.of("out", Serdes::String, Serdes::String);

    private final ProcessorEvents events = new ProcessorEvents();

    static Stream<Arguments> versions() {
        return PromiseFixture.withEachKind(1, 2);
    }

    static Stream<Arguments> versionsExceptPoll() {
        return PromiseFixture.withEachKindExceptPoll(1, 2);
    }

    static Stream<Arguments> versionsAndOldOffsets() {
        return PromiseFixture.withEachKind(
                Arguments.of(1, 1), Arguments.of(1, 2), Arguments.of(2, 1), Arguments.of(2, 2));
    }

    /** The member has committed offset 2 before, so it cannot see that an answer with that offset is old. */
    @ParameterizedTest
    @MethodSource("versionsAndOldOffsets")
    void anOldOffsetDoesNotProveAnAbort(ApplicationKind kind, int transactionVersion, long oldOffset) {
        try (ReferenceCluster cluster = start(transactionVersion);
                Application application = copy(kind, cluster)) {
            awaitTwoRecords(cluster, application);
            answerWithOffset(cluster.faults().on(ApiKey.OFFSET_FETCH).once(), oldOffset);

            sendWithFault(cluster, hideCommit(cluster));

            assertEachOutputOnce(cluster, application);
            assertSettled(kind, Settlement.COMMITTED);
        }
    }

    /** The admin client keeps asking the former coordinator. Only the write reaches the current one. */
    @ParameterizedTest
    @MethodSource("versionsExceptPoll")
    void theBrokerThatHasWrittenTheProbeDecides(ApplicationKind kind, int transactionVersion) {
        try (ReferenceCluster cluster = start(transactionVersion);
                Application application = copy(kind, cluster)) {
            awaitTwoRecords(cluster, application);
            answerWithOffset(
                    cluster.faults()
                            .on(ApiKey.OFFSET_FETCH)
                            .clientId(adminClientId(cluster))
                            .everyTime(),
                    2);

            sendWithFault(cluster, hideCommit(cluster));

            assertEachOutputOnce(cluster, application);
        }
    }

    @ParameterizedTest
    @MethodSource("versions")
    void theProbeOfAnAbortedTransactionIsNotCommitted(ApplicationKind kind, int transactionVersion) {
        try (ReferenceCluster cluster = start(transactionVersion);
                Application application = copy(kind, cluster)) {
            awaitTwoRecords(cluster, application);

            sendWithFault(cluster, cluster.faults().on(ApiKey.END_TXN).once().answerWith(Errors.PRODUCER_FENCED));

            assertEachOutputOnce(cluster, application);
            assertSettled(kind, Settlement.NOT_COMMITTED);
        }
    }

    @ParameterizedTest
    @EnumSource
    void aGroupThatHasLostOffsetsStopsTheApplication(ApplicationKind kind) {
        try (ReferenceCluster cluster = start(2);
                Application application = copy(kind, cluster)) {
            awaitTwoRecords(cluster, application);
            answerWithOffset(cluster.faults().on(ApiKey.OFFSET_FETCH).everyTime(), 1);

            sendWithFault(cluster, hideCommit(cluster));

            Optional<String> stop = eventually("the stop").until(application::stopMessage, Optional::isPresent);
            assertThat(stop.orElseThrow()).contains("reports offset 1 for in-0", "has committed offset 2");
            assertThat(outputs(cluster)).containsExactly("a", "b", "c");
        }
    }

    private void assertSettled(ApplicationKind kind, Settlement settlement) {
        assertThat(events.settlements()).isEqualTo(kind == ApplicationKind.POLL ? List.of() : List.of(settlement));
    }

    /** The coordinator commits, but the producer learns only that it is fenced. */
    private static FaultRule hideCommit(ReferenceCluster cluster) {
        return cluster.faults()
                .on(ApiKey.END_TXN)
                .once()
                .changeAnswer(EndTxnResponseData.class, answer -> answer.setErrorCode(Errors.PRODUCER_FENCED.code()));
    }

    private static void answerWithOffset(Fault fetch, long offset) {
        fetch.changeAnswer(
                OffsetFetchResponseData.class,
                answer -> answer.groups().stream()
                        .flatMap(group -> group.topics().stream())
                        .flatMap(topic -> topic.partitions().stream())
                        .forEach(partition ->
                                partition.setCommittedOffset(offset).setErrorCode(Errors.NONE.code())));
    }

    private static void sendWithFault(ReferenceCluster cluster, FaultRule commit) {
        cluster.produce("in", "k", "c");
        commit.awaitHit();
        cluster.produce("in", "k", "d");
    }

    private static void assertEachOutputOnce(ReferenceCluster cluster, Application application) {
        PromiseFixture.whileRunning(application, () -> outputs(cluster).contains("d"));
        assertThat(outputs(cluster)).containsExactly("a", "b", "c", "d");
    }

    private static List<String> outputs(ReferenceCluster cluster) {
        return cluster.records("out").stream().map(TopicRecord::value).toList();
    }

    private static ReferenceCluster start(int transactionVersion) {
        return ReferenceCluster.start(
                threeNodes().transactionVersion(transactionVersion).build());
    }

    /** Only the admin client of the application describes topics. */
    private static String adminClientId(ReferenceCluster cluster) {
        return cluster.requests().on(ApiKey.DESCRIBE_TOPIC_PARTITIONS).await().clientId();
    }

    private Application copy(ApplicationKind kind, ReferenceCluster cluster) {
        cluster.createTopics("in:1", "out:1");
        cluster.produce("in", "k", "a");
        cluster.produce("in", "k", "b");
        cluster.requests().clear();
        return new Setup(kind, Map.of("bootstrap.servers", cluster.bootstrapServers()), "g")
                .instance("name")
                .listener(events)
                .on(IN, (record, outputs) -> outputs.send(OUT, record.key(), record.value()))
                .start();
    }

    private void awaitTwoRecords(ReferenceCluster cluster, Application application) {
        PromiseFixture.whileRunning(application, () -> events.processed() == 2);
        cluster.awaitLagZero("g", "in");
    }
}
