package io.github.kafkatxn.contract.promise;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.processor.StopReason;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.RemoveMembersFromConsumerGroupOptions;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.RangeAssignor;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Members join a group with other settings, are removed from it, or have the name of another member. */
abstract class MembersContract extends PromiseFixture {

    private static final String ASSIGNORS_OF_KAFKA =
            RangeAssignor.class.getName() + "," + CooperativeStickyAssignor.class.getName();

    @ParameterizedTest
    @EnumSource
    void aRestartedInstanceAbortsItsOpenTransaction(ApplicationKind kind) {
        Topics topics = topics(2);
        var crashed = openTransaction(Setup.transactionalId(topics.group(), "a"), topics.out());
        try {
            assertContinues(start(copy(kind, topics).instance("a")), topics);
        } finally {
            crashed.close(Duration.ZERO);
        }
    }

    static Stream<Arguments> earlierDefaults() {
        return withEachKindExceptPoll(
                Arguments.of(ASSIGNORS_OF_KAFKA, 45_000),
                Arguments.of(CooperativeStickyAssignor.class.getName(), 10_000));
    }

    /** The first release left the assignor and the session to Kafka. The loops of 76d33925 were cooperative. */
    @ParameterizedTest
    @MethodSource("earlierDefaults")
    @Tag("exhaustive")
    void aRollingUpgradeFromEarlierDefaultsAndBackLosesNothing(ApplicationKind kind, String assignors, int session) {
        Topics topics = topics(4);
        Setup old = copy(kind, topics)
                .consumerProperty("partition.assignment.strategy", assignors)
                .consumerProperty("session.timeout.ms", session)
                .consumerProperty("heartbeat.interval.ms", 300);
        Deque<Application> running = new ArrayDeque<>(List.of(start(old)));

        for (Setup next : List.of(copy(kind, topics), copy(kind, topics), old)) {
            feedAll(topics, 10);
            running.add(start(next));
            awaitOwners(topics, 2);
            feedAll(topics, 10);
            awaitLagZero(topics);
            running.remove().close();
        }

        feedAll(topics, 10);
        assertCopied(topics);
    }

    @ParameterizedTest
    @EnumSource
    void aGroupWithoutTheCooperativeAssignorAcceptsTheMember(ApplicationKind kind) {
        Topics topics = topics(2);
        start(copy(kind, topics).consumerProperty("partition.assignment.strategy", RangeAssignor.class.getName()));
        awaitOwners(topics, 1);

        Application joining = start(copy(kind, topics));

        whileRunning(joining, () -> probe().members(topics.group()) == 2);
        feedAll(topics, 10);
        assertCopied(topics);
    }

    /** An administrator removes all members. Another instance joins before the first one joins again. */
    @ParameterizedTest
    @EnumSource
    void eachRecordIsProcessedOnceIfAnAdministratorRemovesTheMembers(ApplicationKind kind) {
        Topics topics = topics(2);
        CountDownLatch transforming = new CountDownLatch(1);
        CountDownLatch rejoined = new CountDownLatch(1);
        feed(topics, 0, 10);

        start(settings(kind, topics, Protocol.CLASSIC)
                .on(topics.input(), topics.copyHeldAt("0:0005", transforming, rejoined)));
        await(transforming);
        get(probe().admin()
                .removeMembersFromConsumerGroup(topics.group(), new RemoveMembersFromConsumerGroupOptions())
                .all());
        start(settings(kind, topics, Protocol.CLASSIC).on(topics.input(), topics.copy()));
        // A loop joins again only after its code has returned.
        int members = kind == ApplicationKind.PROCESSOR ? 2 : 1;
        eventually("the new members").until(() -> probe().members(topics.group()) == members);
        rejoined.countDown();

        feed(topics, 0, 10);
        assertExactlyOnce(topics);
    }

    @ParameterizedTest
    @ExceptPoll
    @Tag("exhaustive")
    void oneOfTwoInstancesWithTheSameNameStops(ApplicationKind kind) {
        Topics topics = topics();
        List<Application> both = new ArrayList<>();

        for (int i = 0; i < 2; i++) {
            both.add(
                    start(settings(kind, topics, newestProtocol()).instance("a").on(topics.input(), topics.copy())));
        }
        eventually("the end of one of them").until(() -> {
            feedAll(topics, 3);
            return both.stream()
                    .anyMatch(application -> application.stopMessage().isPresent());
        });

        Application stopped = both.stream()
                .filter(application -> application.stopMessage().isPresent())
                .findFirst()
                .orElseThrow();
        assertThat(awaitStop(stopped, StopReason.Kind.DUPLICATE_INSTANCE_NAME))
                .contains(
                        kind == ApplicationKind.PROCESSOR ? "same instance name" : "transactional",
                        topics.group() + "/a");
        both.remove(stopped);
        feed(topics, 0, 5);
        assertExactlyOnce(topics);
        assertThat(both.get(0).stopMessage()).isEmpty();
    }
}
