package io.github.kafkatxn.contract.promise;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.EnumSource.Mode.EXCLUDE;

import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.processor.RejectedRecordException;
import org.apache.kafka.clients.producer.RoundRobinPartitioner;
import org.apache.kafka.common.Cluster;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A processor and a {@code RecordLoop} send bytes, but the application's partitioner must see its objects. */
@OnCluster(OnCluster.Kind.REFERENCE)
class PartitionerTest extends PromiseFixture {
    @ParameterizedTest
    @EnumSource(
            mode = EXCLUDE,
            names = {"LIST_LOOP", "POLL"})
    void thePartitionerPlacesTheOutputsButNoDeadLetter(ApplicationKind kind) {
        Topics topics = new Topics(unique("group"), topic("in", 1), topic("out", 4), topic("dead", 1), 1);
        feed(topics, 0, 20);

        start(copy(kind, topics)
                .producerProperty("partitioner.class", ByNumber.class.getName())
                .on(topics.input(), (record, outputs) -> {
                    if (record.offset() == 7) {
                        throw new RejectedRecordException("invalid");
                    }
                    topics.copy().transform(record, outputs);
                }));

        eventually("the outputs")
                .untilAsserted(() -> assertThat(cluster().records(topics.out()))
                        .hasSize(19)
                        .allMatch(output -> output.partition() == topics.fed().indexOf(output.value()) % 4));
        assertThat(probe().committedValues(topics.deadLetters())).containsExactly("0:0007");
    }

    public static final class ByNumber extends RoundRobinPartitioner {
        @Override
        public int partition(
                String topic, Object key, byte[] keyBytes, Object value, byte[] valueBytes, Cluster cluster) {
            return Integer.parseInt(((String) value).substring(2)) % cluster.partitionCountForTopic(topic);
        }
    }
}
