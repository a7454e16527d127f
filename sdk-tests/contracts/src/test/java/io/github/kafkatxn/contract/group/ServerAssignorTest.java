package io.github.kafkatxn.contract.group;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProcessorFixture;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.Topic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** With {@code group.protocol=consumer}, partitions of retry topics do not take the place of input partitions. */
@OnCluster(REFERENCE)
class ServerAssignorTest extends ProcessorFixture {

    @Test
    void eachInstanceHasItsShareOfTheInput() {
        Topics topics = topics(6);

        assertEvenInputs(topics, withRetries(topics));
    }

    /** With a pattern, the processor leaves the choice to the brokers, and its Javadoc gives this advice. */
    @Test
    void soItHasWithAPatternAndTheRangeAssignor() {
        Topics topics = topics(6);

        assertEvenInputs(
                topics,
                withDefaults(topics)
                        .consumerProperty("group.protocol", "consumer")
                        .consumerProperty("group.remote.assignor", "range")
                        .retryTopic(topic("retry", 6), Duration.ofMinutes(1))
                        .on(Topic.matching(Pattern.quote(topics.in()), Serdes::String, Serdes::String), topics.copy()));
    }

    private void assertEvenInputs(Topics topics, ProcessorBuilder<ExactlyOnceProcessor> builder) {
        builder.replayTopic(topic("replays", 6));
        List<ExactlyOnceProcessor> instances = new ArrayList<>();

        for (int count = 1; count <= 3; count++) {
            instances.add(start(builder));
            int partitions = 18 / count;
            eventually(count + " instances")
                    .until(() ->
                            instances.stream().allMatch(each -> each.status().size() == partitions));
        }

        assertThat(instances)
                .allSatisfy(each -> assertThat(each.status())
                        .filteredOn(status -> status.partition().topic().equals(topics.in()))
                        .hasSize(2));
    }

    /** The assignor {@code range} would give all topics with one partition to the same instance. */
    @ParameterizedTest
    @CsvSource({"1, , uniform", "2, , range", "2, uniform, uniform"})
    void severalInputsHaveTheRangeAssignorUnlessTheyAreSmallOrTheApplicationChooses(
            int partitions, String given, String expected) {
        Topics topics = topics(partitions);
        ProcessorBuilder<ExactlyOnceProcessor> builder = withRetries(topics)
                .on(Topic.of(topic("second", partitions), Serdes::String, Serdes::String), (record, outputs) -> {});
        if (given != null) {
            builder.consumerProperty("group.remote.assignor", given);
        }

        assertAssignor(topics, builder, expected);
    }

    @Test
    void aBrokerWithoutTheRangeAssignorAcceptsTheLane() {
        Topics topics = topics(2);
        FaultRule refused =
                cluster().faults().on(ApiKey.CONSUMER_GROUP_HEARTBEAT).once().answerWith(Errors.UNSUPPORTED_ASSIGNOR);

        assertAssignor(topics, withRetries(topics), "uniform");

        assertThat(refused.hits()).isOne();
    }

    private void assertAssignor(Topics topics, ProcessorBuilder<ExactlyOnceProcessor> builder, String assignor) {
        feedAll(topics, 1);
        start(builder);
        assertCopied(topics);
        assertThat(probe().describe(topics.group()).partitionAssignor()).isEqualTo(assignor);
    }

    private ProcessorBuilder<ExactlyOnceProcessor> withRetries(Topics topics) {
        return withDefaults(topics)
                .consumerProperty("group.protocol", "consumer")
                .retryTopic(topic("retry", 6), Duration.ofMinutes(1))
                .on(topics.input(), topics.copy());
    }
}
