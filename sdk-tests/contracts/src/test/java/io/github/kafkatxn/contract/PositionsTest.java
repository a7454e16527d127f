package io.github.kafkatxn.contract;

import static io.github.kafkatxn.contract.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class PositionsTest {

    @Nested
    class OnReferenceCluster extends PositionsContract {
        @AutoClose
        private final ReferenceClusterTarget target = ReferenceClusterTarget.start(2);

        @Override
        protected KafkaTarget target() {
            return target;
        }

        /**
         * The new leader reports that its log differs from offset 8 on. The log is in fact the same, so the outputs
         * show where the processor has continued.
         */
        @Test
        void afterAnUncleanLeaderElectionOnlyReplacedRecordsAreRead() {
            Topics topics = topics(1);
            feedUniqueKeys(topics, 0, 10);
            ProcessorEvents events = new ProcessorEvents();
            start(copy(topics, events).consumerProperty("metadata.max.age.ms", 300));
            assertCopied(topics);
            target.cluster()
                    .faults()
                    .on(ApiKey.OFFSET_FOR_LEADER_EPOCH)
                    .topic(topics.in())
                    .fromClients()
                    .changeAnswer(
                            OffsetForLeaderEpochResponseData.class,
                            answer -> answer.topics()
                                    .forEach(topic ->
                                            topic.partitions().forEach(partition -> partition.setEndOffset(8))));

            int leader = target.cluster().leader(topics.partition(0));
            target.cluster().moveLeader(topics.partition(0), (leader + 1) % 3);
            eventually("the event").until(() -> !events.resets().isEmpty());
            awaitLagZero(topics);

            assertThat(events.resets()).containsExactly(new ProcessorEvents.Reset(topics.partition(0), 10, 8));
            List<String> outputs = new ArrayList<>(topics.fed());
            outputs.addAll(topics.fed().subList(8, 10));
            eventually("the outputs")
                    .untilAsserted(() ->
                            assertThat(probe().committedValues(topics.out())).isEqualTo(outputs));
        }
    }

    @Nested
    @Tag("exhaustive")
    class OnApacheKafka extends PositionsContract {
        private final KafkaTarget target = ApacheKafkaTarget.shared(2);

        @Override
        protected KafkaTarget target() {
            return target;
        }
    }
}
