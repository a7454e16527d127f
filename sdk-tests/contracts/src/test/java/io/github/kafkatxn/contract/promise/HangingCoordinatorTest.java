package io.github.kafkatxn.contract.promise;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.fault.RequestQuery;
import io.github.kafkatxn.contract.support.OnCluster;
import java.util.List;
import org.apache.kafka.clients.admin.MemberDescription;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;

/** The topics have one replica, so the abort of an expelled member could lose records (KAFKA-20734). */
@OnCluster(REFERENCE)
@Tag("exhaustive")
class HangingCoordinatorTest extends PromiseFixture {

    /** The session at the new coordinator begins while the consumer still waits for the former one. */
    @ParameterizedTest
    @ExceptPoll
    void aMemberReachesTheNewCoordinatorWithinItsUsualSession(ApplicationKind kind) {
        Topics topics = topicsWithOneReplica(1);
        String group = topics.group();
        assertThat(probe().committedOffset(group, topics.partition(0))).isEmpty(); // creates __consumer_offsets
        cluster().moveGroupCoordinator(group, 0);
        FaultRule usualSession = cluster()
                .faults()
                .on(ApiKey.JOIN_GROUP)
                .group(group)
                .where(JoinGroupRequestData.class, join -> join.sessionTimeoutMs() == 10_000)
                .observe();
        startWorking(topics, copy(kind, topics));
        RequestQuery answered =
                cluster().requests().on(ApiKey.HEARTBEAT).group(group).answered();
        List<String> before = members(group);
        long heartbeats = answered.count();
        eventually("a further heartbeat").until(() -> answered.count() > heartbeats);

        FaultRule hangs = cluster()
                .faults()
                .on(ApiKey.HEARTBEAT)
                .group(group)
                .node(0)
                .everyTime()
                .dropBeforeHandling();
        cluster().moveGroupCoordinator(group, 1);
        eventually("a heartbeat at the new coordinator")
                .until(() -> answered.list().stream().anyMatch(request -> request.node() == 1));

        assertThat(hangs.hits()).isPositive();
        assertThat(members(group)).isEqualTo(before);
        assertThat(usualSession.hits()).isPositive();
    }

    private List<String> members(String group) {
        return probe().describe(group).members().stream()
                .map(MemberDescription::consumerId)
                .toList();
    }
}
