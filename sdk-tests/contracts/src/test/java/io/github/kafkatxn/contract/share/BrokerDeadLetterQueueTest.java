package io.github.kafkatxn.contract.share;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.APACHE_KAFKA;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.OWN;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.apache.ApacheKafka;
import io.github.kafkatxn.contract.support.ApacheKafkaTarget;
import io.github.kafkatxn.contract.support.KafkaTarget;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ShareFixture;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.processor.ShareProcessor;
import io.github.kafkatxn.result.PreflightProblem;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.FeatureUpdate;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The dead-letter queue of Apache Kafka 4.4 (KIP-1191), configured as in the guide. */
@Tag("exhaustive")
@OnCluster(APACHE_KAFKA)
class BrokerDeadLetterQueueTest extends ShareFixture {

    @Override
    protected boolean usesLedger() {
        return true;
    }

    @Test
    void theQueueReceivesARecordAtTheDeliveryLimitButNoDeadLetterOfTheProcessor() {
        Topics topics = shareTopics(1);
        String queue = probe().createTopic("dlq." + topics.group(), 1);
        probe().configure(ConfigResource.Type.TOPIC, queue, Map.of("errors.deadletterqueue.group.enable", "true"));
        configure(
                topics,
                Map.of(
                        "errors.deadletterqueue.topic.name",
                        queue,
                        "errors.deadletterqueue.copy.record.enable",
                        "true"));
        append(topics, 0, List.of("bad"));
        ShareProcessor processor = startShare(topics, withLongTimeouts(settings(topics)), (record, outputs) -> {
            throw new RejectedRecordException("a bad record");
        });
        awaitAcknowledged(processor, topics);
        closeProcessors();

        append(topics, 0, List.of("never finished"));
        consume(topics, record -> {}, 5);

        eventually("a record in the broker's queue")
                .until(() -> probe().committedValues(queue).contains("never finished"));
        assertThat(probe().committedValues(queue)).containsExactly("never finished");
        assertThat(probe().committedValues(topics.deadLetters())).containsExactly("bad");
    }

    @Test
    void thePreflightWarnsUntilTheTopicOfTheQueueIsReady() {
        Topics topics = shareTopics(1);
        String queue = "dlq." + topics.group();
        assertThat(warningsFor(topics)).isEmpty();

        configure(topics, Map.of("errors.deadletterqueue.topic.name", queue));
        assertThat(warningsFor(topics)).singleElement().asString().contains(queue, "does not exist");

        probe().createTopic(queue, 1);
        assertThat(warningsFor(topics)).singleElement().asString().contains("errors.deadletterqueue.group.enable=true");

        probe().configure(ConfigResource.Type.TOPIC, queue, Map.of("errors.deadletterqueue.group.enable", "true"));
        assertThat(warningsFor(topics)).isEmpty();
    }

    /** The feature belongs to the whole cluster. */
    @Nested
    @Tag("nightly")
    @OnCluster(OWN)
    class OnBrokersThatCreateTheTopic extends ShareFixture {
        @AutoClose
        private final ApacheKafka kafka = ApacheKafka.builder()
                .brokerProperty("errors.deadletterqueue.auto.create.topics.enable", "true")
                .quickStart()
                .start();

        final KafkaTarget target = new ApacheKafkaTarget(kafka, 2, null);

        @Test
        void thePreflightWarnsOnlyOfAnOldShareVersion() {
            Topics topics = shareTopics(1);
            configure(topics, Map.of("errors.deadletterqueue.topic.name", "dlq." + topics.group()));
            ShareProcessor processor = create(settings(topics).on(topics.input(), topics.copy()));
            assertThat(warnings(processor)).isEmpty();

            var older = new FeatureUpdate((short) 1, FeatureUpdate.UpgradeType.SAFE_DOWNGRADE);
            get(probe().admin().updateFeatures(Map.of("share.version", older)).all());

            eventually("the warning")
                    .untilAsserted(() -> assertThat(warnings(processor))
                            .singleElement()
                            .asString()
                            .contains("share.version is 1"));
        }
    }

    private List<String> warningsFor(Topics topics) {
        return warnings(create(settings(topics).on(topics.input(), topics.copy())));
    }

    private static List<String> warnings(ShareProcessor processor) {
        return processor.preflight(Duration.ofMinutes(1), List.of()).stream()
                .map(PreflightProblem::message)
                .filter(message -> message.contains("dead-letter queue"))
                .toList();
    }
}
