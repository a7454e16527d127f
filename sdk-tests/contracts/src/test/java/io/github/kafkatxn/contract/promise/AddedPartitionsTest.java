package io.github.kafkatxn.contract.promise;

import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;

import io.github.kafkatxn.contract.support.OnCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.NewPartitions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** With Kafka's default, a group finds added partitions after five minutes, which outlasts each wait of this test. */
@OnCluster(REFERENCE)
@Tag("exhaustive")
class AddedPartitionsTest extends PromiseFixture {

    /** The kinds run side by side, because each waits for half a minute. */
    @Test
    void eachKindReadsAnAddedPartitionWithDefaultSettings() {
        List<Topics> all = new ArrayList<>();
        for (ApplicationKind kind : ApplicationKind.exceptPoll()) {
            Topics topics = topics(1);
            startWorking(topics, copy(kind, topics));
            all.add(topics);
        }

        for (Topics topics : all) {
            get(probe().admin()
                    .createPartitions(Map.of(topics.in(), NewPartitions.increaseTo(2)))
                    .all());
            probe().awaitLeaders(topics.in(), 2);
            feed(topics, 1, 5);
        }

        for (Topics topics : all) {
            probe().awaitCommittedOffset(topics.group(), topics.partition(1), 5);
            assertEachOnce(topics);
        }
    }
}
