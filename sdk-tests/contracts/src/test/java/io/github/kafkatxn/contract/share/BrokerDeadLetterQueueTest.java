package io.github.kafkatxn.contract.share;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.APACHE_KAFKA;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ShareFixture;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.processor.ShareProcessor;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.ConfigResource;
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
}
