package io.github.kafkatxn.contract.promise;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.fault.LoggedRequest;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.PassiveInterceptor;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A member has a short session, unless the application or the broker wants another one. So a crash costs little time.
 */
@OnCluster(REFERENCE)
class SessionTest extends PromiseFixture {

    static Stream<Arguments> sessions() {
        Stream<Arguments> withAssignor = ApplicationKind.exceptPoll().stream()
                .map(kind -> Arguments.of(
                        kind,
                        "partition.assignment.strategy",
                        CooperativeStickyAssignor.class.getName(),
                        kind == ApplicationKind.PROCESSOR ? 10_000 : 45_000));
        return Stream.concat(
                withAssignor,
                withEachKindExceptPoll(
                        Arguments.of("client.id", "any", 10_000),
                        Arguments.of("session.timeout.ms", "20000", 20_000),
                        Arguments.of("heartbeat.interval.ms", "12000", 45_000),
                        Arguments.of("group.instance.id", "static", 45_000)));
    }

    @ParameterizedTest
    @MethodSource("sessions")
    void theSessionIsShortOnlyIfTheApplicationHasNotChosen(
            ApplicationKind kind, String name, String value, int session) {
        Topics topics = topics(2);

        start(withDefaults(kind, topics).consumerProperty(name, value).on(topics.input(), topics.copy()));

        LoggedRequest join =
                cluster().requests().on(ApiKey.JOIN_GROUP).group(topics.group()).await();
        assertThat(((JoinGroupRequestData) join.request()).sessionTimeoutMs()).isEqualTo(session);
    }

    @ParameterizedTest
    @ExceptPoll
    void theMemberFallsBackIfTheBrokerRefusesTheSession(ApplicationKind kind) {
        Topics topics = topics(2);
        feed(topics, 0, 5);
        FaultRule refusal = cluster()
                .faults()
                .on(ApiKey.JOIN_GROUP)
                .where(JoinGroupRequestData.class, join -> join.sessionTimeoutMs() < 30_000)
                .everyTime()
                .answerWith(Errors.INVALID_SESSION_TIMEOUT);

        start(withDefaults(kind, topics).on(topics.input(), topics.copy()));

        assertCopied(topics);
        assertThat(refusal.hits()).isOne();
    }

    /** No request has the interval, but the consumer passes its properties to an interceptor. */
    @ParameterizedTest
    @ExceptPoll
    void aMemberSendsAHeartbeatEachSecond(ApplicationKind kind) {
        Topics topics = topics(2);

        startWorking(
                topics, copy(kind, topics).consumerProperty("interceptor.classes", HeartbeatIntervals.class.getName()));

        assertThat(HeartbeatIntervals.BY_GROUP).containsEntry(topics.group(), "1000");
    }

    public static final class HeartbeatIntervals extends PassiveInterceptor {

        private static final Map<String, String> BY_GROUP = new ConcurrentHashMap<>();

        @Override
        public void configure(Map<String, ?> configs) {
            BY_GROUP.put(String.valueOf(configs.get("group.id")), String.valueOf(configs.get("heartbeat.interval.ms")));
        }
    }

    /** The restarted instance begins a rebalance, which waits until the session of the crashed one ends. */
    @ParameterizedTest
    @ExceptPoll
    @Tag("exhaustive")
    void theSurvivorOfACrashContinuesAndAProcessorKeepsItsPartitions(ApplicationKind kind) {
        Topics topics = topics(4);
        Application survivor = start(copy(kind, topics).consumerProperty("client.id", "survivor"));
        Application victim = start(copy(kind, topics)
                .instance("victim")
                .shutdownTimeout(Duration.ofMillis(500))
                .consumerProperty("client.id", "victim"));
        awaitOwners(topics, 2);
        assertContinues(survivor, topics);
        cluster().requests().clear();

        cluster().faults().onAny().clientId("victim").everyTime().dropBeforeHandling();
        victim.close();
        start(copy(kind, topics).instance("victim"));

        var join = (JoinGroupRequestData) cluster()
                .requests()
                .on(ApiKey.JOIN_GROUP)
                .clientId("survivor")
                .await()
                .request();
        assertThat(join.protocols())
                .isNotEmpty()
                .allSatisfy(protocol -> assertThat(
                                ConsumerProtocol.deserializeSubscription(ByteBuffer.wrap(protocol.metadata()))
                                        .ownedPartitions())
                        .as("the partitions that the survivor has during the rebalance")
                        .hasSize(kind == ApplicationKind.PROCESSOR ? 2 : 0));
        assertContinues(survivor, topics);
    }

    @ParameterizedTest
    @MethodSource("kindsExceptPollAndProtocols")
    @Tag("exhaustive")
    void aRestartAfterACrashWaitsForItsGroupInstanceId(ApplicationKind kind, Protocol protocol) {
        Topics topics = topics(2);
        feedUniqueKeys(topics, 0, 10);
        Application crashed = start(settings(kind, topics, protocol)
                .on(topics.input(), topics.copy())
                .shutdownTimeout(Duration.ofMillis(500))
                .consumerProperty("client.id", "crashed-" + topics.group())
                .consumerProperty("group.instance.id", "one"));
        assertCopied(topics);
        // The crashed member cannot leave the group.
        FaultRule cutOff = cluster()
                .faults()
                .onAny()
                .clientId("crashed-" + topics.group())
                .everyTime()
                .dropBeforeHandling();
        crashed.close();

        Application restarted = start(settings(kind, topics, protocol)
                .on(topics.input(), topics.copy())
                .consumerProperty("group.instance.id", "one"));
        feedUniqueKeys(topics, 0, 10);

        whileRunning(restarted, () -> probe().lag(topics.group(), topics.in()) == 0);
        assertCopied(topics);
        assertThat(restarted.stopMessage()).isEmpty();
        cutOff.remove();
    }
}
