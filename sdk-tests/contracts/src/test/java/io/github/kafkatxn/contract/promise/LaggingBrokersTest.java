package io.github.kafkatxn.contract.promise;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.contract.support.TopicsFixture.Topics;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * With {@code transaction.version} 1, a request for offsets has no topic ids. An input is recreated during a
 * transaction, and only the group coordinator, which accepts the offsets, knows its new id.
 */
@Tag("exhaustive")
@OnCluster(value = REFERENCE, transactionVersion = 1)
class LaggingBrokersTest extends PromiseFixture {

    @ParameterizedTest
    @EnumSource
    void theOffsetsOfADeletedTopicSkipNoRecordOfTheNewOne(ApplicationKind kind) {
        Topics topics = topics(1);
        AtomicBoolean armed = new AtomicBoolean();
        List<FaultRule> lags = new CopyOnWriteArrayList<>();
        ProcessorEvents events = new ProcessorEvents();
        Application application = startWorking(
                topics, settings(kind, topics, Protocol.CLASSIC, events).on(topics.input(), (record, outputs) -> {
                    if (armed.getAndSet(false)) {
                        lags.addAll(recreateUnnoticed(topics));
                    }
                    topics.copy().transform(record, outputs);
                }));
        eventually("the old records").until(() -> events.processed() == 5);
        int ends = events.ends().size();

        armed.set(true);
        feed(topics, 0, 1);
        whileRunning(application, () -> !lags.isEmpty() && events.ends().size() > ends);
        lags.forEach(FaultRule::remove);

        whileRunning(application, () -> probe().committedValues(topics.out()).contains("new7"));
        assertThat(probe().committedValues(topics.out())).hasSize(5 + 8).doesNotHaveDuplicates();
    }

    private List<FaultRule> recreateUnnoticed(Topics topics) {
        Uuid old = get(probe().admin().describeTopics(List.of(topics.in())).allTopicNames())
                .get(topics.in())
                .topicId();
        probe().deleteTopic(topics.in());
        probe().createTopic(topics.in(), 1);
        append(
                topics,
                IntStream.range(0, 8)
                        .mapToObj(i -> new ProducerRecord<>(topics.in(), 0, "key", "new" + i))
                        .toList());
        int coordinator = cluster().leader(cluster().groupPartition(topics.group()));
        List<FaultRule> lags = new ArrayList<>();
        for (int node = 0; node < cluster().nodes(); node++) {
            if (node != coordinator) {
                lags.add(cluster()
                        .faults()
                        .on(ApiKey.METADATA)
                        .node(node)
                        .everyTime()
                        .changeAnswer(
                                MetadataResponseData.class,
                                answer -> answer.topics().stream()
                                        .filter(topic -> topics.in().equals(topic.name()))
                                        .forEach(topic -> topic.setTopicId(old))));
                lags.add(cluster()
                        .faults()
                        .on(ApiKey.DESCRIBE_TOPIC_PARTITIONS)
                        .node(node)
                        .topic(topics.in())
                        .everyTime()
                        .changeAnswer(
                                DescribeTopicPartitionsResponseData.class,
                                answer -> answer.topics().forEach(topic -> topic.setTopicId(old))));
            }
        }
        return lags;
    }
}
