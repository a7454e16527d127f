package io.github.kafkatxn.cluster;

import static io.github.kafkatxn.cluster.ShareFixture.ACCEPT;
import static io.github.kafkatxn.cluster.ShareFixture.GROUP;
import static io.github.kafkatxn.cluster.ShareFixture.IN;
import static io.github.kafkatxn.cluster.ShareFixture.RELEASE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ShareFixture.Leaders;
import io.github.kafkatxn.cluster.ShareFixture.Member;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The lag of a share group comes from the leader's last write to the share coordinator. */
@Timeout(120)
class ShareLagTest {
    private static final Executor OWN_THREAD = Thread.ofPlatform().daemon()::start;

    /** Apache Kafka counts a record as complete when it begins to write the acknowledgement. */
    @ParameterizedTest
    @CsvSource({ACCEPT + ", 0", RELEASE + ", 3"})
    void aWriteCountsTheRecordsOfAnEarlierOneWithoutAResponse(int type, long lag) throws Exception {
        try (var fixture = new ShareFixture(1);
                var connection = TransactionClient.of(fixture.cluster, 0);
                Admin admin = Admin.create(Map.of("bootstrap.servers", fixture.cluster.bootstrapServers()))) {
            Member first = fixture.join("first");
            Member second = fixture.join("second");
            fixture.moveTo(new Leaders(0, 1, 2, 2));
            fixture.produce(0, 5);
            fixture.await(() -> !fixture.acquire(first, IN, 3).isEmpty());
            fixture.acquire(second, IN, 2);
            FaultRule write =
                    fixture.cluster.faults().on(ApiKey.WRITE_SHARE_GROUP_STATE).holdAnswer();
            var earlier = CompletableFuture.supplyAsync(() -> fixture.acknowledge(first, IN, 0, 2, type), OWN_THREAD);
            write.awaitHit();

            FaultRule arrival =
                    fixture.cluster.faults().on(ApiKey.SHARE_ACKNOWLEDGE).observe();
            var later = CompletableFuture.supplyAsync(
                    () -> fixture.acknowledge(connection, second, IN, 3, 4, ACCEPT), OWN_THREAD);
            arrival.awaitHit();
            write.release();

            assertThat(earlier.get()).isEqualTo(Errors.NONE);
            assertThat(later.get()).isEqualTo(Errors.NONE);
            var offsets = admin.listShareGroupOffsets(Map.of(GROUP, new ListShareGroupOffsetsSpec()));
            assertThat(offsets.partitionsToOffsetInfo(GROUP).get().get(IN).lag())
                    .contains(lag);
        }
    }
}
