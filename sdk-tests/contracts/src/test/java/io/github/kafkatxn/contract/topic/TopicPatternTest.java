package io.github.kafkatxn.contract.topic;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.APACHE_KAFKA;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.ClusterProbe;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.internal.rules.DeletedTopics;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.protocol.Errors;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class TopicPatternTest {

    @Nested
    @OnCluster(REFERENCE)
    class OnReferenceCluster extends TopicPatternContract {
        @Test
        void aStalledFirstStartDoesNotRewindTheProgressOfAnotherInstance() {
            create("a", 1, "old");
            FaultRule stall =
                    cluster().faults().on(ApiKey.TXN_OFFSET_COMMIT).once().hold();
            Processor slow = start(withLongTimeouts(copying(Protocol.CLASSIC, "latest")));
            stall.awaitHit();
            Processor quick = started(copying(Protocol.CLASSIC, "latest"));
            send("a", "a1");
            awaitOutputs(quick, "a1");
            quick.close();

            stall.release();
            send("a", "a2");

            awaitOutputs(slow, "a1", "a2");
        }

        @Test
        void aFailedFirstStartLeavesNoOffsets() {
            create("a", 1, "old a");
            create("b", 1, "old b");
            cluster().faults().on(ApiKey.END_TXN).everyTime().answerWith(Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
            assertThat(awaitStop(start(copying(Protocol.CLASSIC, "latest").instance("only")))
                            .isRequested())
                    .isFalse();
            cluster().faults().clear();
            create("c", 1, "old c");

            Processor processor = started(copying(Protocol.CLASSIC, "latest").instance("only"));
            List.of("a", "b", "c").forEach(tenant -> send(tenant, tenant + "1"));

            awaitOutputs(processor, "a1", "b1", "c1");
        }

        @Tag("exhaustive")
        @Test
        void theProcessorForgetsADeletedTopicAfterManyLaterDeletions() {
            List<String> others = IntStream.range(0, DeletedTopics.REMEMBERED)
                    .mapToObj(i -> "other-" + i)
                    .toList();
            ClusterProbe.get(probe().admin()
                    .createTopics(others.stream()
                            .map(name -> new NewTopic(name, 1, target().replicas()))
                            .toList())
                    .all());
            create("gone", 1, "first");
            ExactlyOnceProcessor processor = start(copying(Protocol.CONSUMER, "earliest"));
            awaitOutputs(processor, "first");
            probe().deleteTopic(prefix + "gone");
            create("a", 1, "second");
            awaitOutputs(processor, "first", "second");
            assertThat(processor)
                    .extracting("cluster.firstIds", InstanceOfAssertFactories.MAP)
                    .containsKey(prefix + "gone");

            ClusterProbe.get(probe().admin().deleteTopics(others).all());
            create("b", 1, "third");

            awaitOutputs(processor, "first", "second", "third");
            eventually("the sweep")
                    .untilAsserted(() -> assertThat(processor)
                            .extracting("cluster.firstIds", InstanceOfAssertFactories.MAP)
                            .containsKeys(prefix + "a", prefix + "b")
                            .doesNotContainKey(prefix + "gone"));
        }
    }

    @Nested
    @Tag("exhaustive")
    @OnCluster(APACHE_KAFKA)
    class OnApacheKafka extends TopicPatternContract {}
}
