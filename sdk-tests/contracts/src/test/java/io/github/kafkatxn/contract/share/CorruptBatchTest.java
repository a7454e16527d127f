package io.github.kafkatxn.contract.share;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.ReferenceClusterTarget.threeNodes;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.contract.support.TopicsFixture;
import io.github.kafkatxn.loop.TransactionalLoop;
import io.github.kafkatxn.processor.ShareProcessor;
import io.github.kafkatxn.producer.ProducerSettings;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One fetch response arrives damaged. Kafka's client would reject its records, which the broker still has intact. */
@Timeout(120)
class CorruptBatchTest {
    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void aProcessorLosesNoRecordWithALedgerOrWithout(int shareVersion) {
        try (var kafka = withOneCorruptResponse(shareVersion);
                var processor = processor(kafka, shareVersion)) {
            processor.createTopics();
            processor.start();

            assertEachOnce(kafka, () -> {});
        }
    }

    @Test
    void aLoopLosesNoRecord() {
        try (var kafka = withOneCorruptResponse(3);
                var loop = TransactionalLoop.builder(
                                ProducerSettings.builder()
                                        .bootstrapServers(kafka.bootstrapServers())
                                        .transactionalId("t")
                                        .build(),
                                StringSerializer::new,
                                StringSerializer::new)
                        .consumeShareGroup("g", List.of("in"), StringDeserializer::new, StringDeserializer::new)) {
            assertEachOnce(
                    kafka,
                    () -> loop.transact(
                            Duration.ofMillis(50),
                            (jobs, outputs) ->
                                    jobs.forEach(job -> outputs.send(job, new ProducerRecord<>("out", job.value())))));
        }
    }

    private static ShareProcessor processor(ReferenceCluster kafka, int shareVersion) {
        var builder = ShareProcessor.builder(kafka.bootstrapServers(), "g")
                .on(
                        TopicsFixture.strings("in"),
                        (job, outputs) -> outputs.send(TopicsFixture.strings("out"), job.key(), job.value()))
                .deadLetterTopic("dead");
        return (shareVersion < 3 ? builder.ledgerTopicPrefix("ledger-") : builder).build();
    }

    private static ReferenceCluster withOneCorruptResponse(int shareVersion) {
        var kafka =
                ReferenceCluster.start(threeNodes().shareVersion(shareVersion).build());
        kafka.createTopics("in:1", "out:1");
        kafka.configureShareGroup("g");
        List.of("a", "b", "c").forEach(value -> kafka.produce("in", "key", value));
        AtomicBoolean isFirst = new AtomicBoolean(true);
        kafka.faults()
                .on(ApiKey.SHARE_FETCH)
                .everyTime()
                .changeAnswer(
                        ShareFetchResponseData.class,
                        answer -> answer.responses().stream()
                                .flatMap(topic -> topic.partitions().stream())
                                .filter(partition ->
                                        !partition.acquiredRecords().isEmpty() && isFirst.getAndSet(false))
                                .forEach(StrictConsumerTest::corrupt));
        return kafka;
    }

    private static void assertEachOnce(ReferenceCluster kafka, Runnable step) {
        eventually("the outputs").untilAsserted(() -> {
            step.run();
            assertThat(kafka.records("out")).extracting(TopicRecord::value).containsExactlyInAnyOrder("a", "b", "c");
        });
    }
}
