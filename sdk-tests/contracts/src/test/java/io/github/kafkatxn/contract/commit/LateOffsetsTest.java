package io.github.kafkatxn.contract.commit;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.ReferenceClusterTarget.threeNodes;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.Topic;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A request with offsets is stuck in the network, and the lane repeats it. The group coordinator accepts the first copy
 * until it has the marker of the transaction, although the commit has returned.
 */
@Timeout(120)
class LateOffsetsTest {
    private static final Topic<String, String> IN = Topic.of("in", Serdes::String, Serdes::String);
    private static final Topic<String, String> OUT = Topic.of("out", Serdes::String, Serdes::String);

    private final ProcessorEvents events = new ProcessorEvents();

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aCopyBeforeTheMarkerDoesNotOverwriteTheNextOffset(int transactionVersion) {
        try (ReferenceCluster cluster = start(transactionVersion)) {
            try (Processor processor = processor(cluster)) {
                commitFirstRecord(cluster, processor);
                cluster.requests().clear();
                FaultRule late =
                        cluster.faults().on(ApiKey.TXN_OFFSET_COMMIT).once().hold();
                FaultRule markers =
                        cluster.faults().onTransaction("g").committing().once().holdBeforeMarkers();
                cluster.produce("in", "k", "b");
                markers.awaitHit();
                cluster.produce("in", "k", "c");
                // The lane either waits for the markers, or commits the next record.
                eventually("the next step of the lane")
                        .until(() -> events.processed() == 3
                                || cluster.requests()
                                                .on(ApiKey.INIT_PRODUCER_ID)
                                                .count()
                                        > 0);

                int answered = answeredOffsets(cluster);
                late.release();
                eventually("the late copy").until(() -> answeredOffsets(cluster) > answered);
                markers.release();
                eventually("the outputs").until(() -> cluster.records("out").size() == 3);
            }

            eventually("the offset after the last record")
                    .untilAsserted(() -> assertThat(cluster.state()
                                    .offsets("g")
                                    .get(new TopicPartition("in", 0))
                                    .offset())
                            .isEqualTo(3));
        }
    }

    /** A refused request has had its response, so it cannot arrive again. */
    @Test
    void aRefusalNeedsNoNewProducer() {
        try (ReferenceCluster cluster = start(2);
                Processor processor = processor(cluster)) {
            commitFirstRecord(cluster, processor);
            FaultRule refusal =
                    cluster.faults().on(ApiKey.TXN_OFFSET_COMMIT).once().answerWith(Errors.CONCURRENT_TRANSACTIONS);

            cluster.produce("in", "k", "b");
            refusal.awaitHit();

            eventually("the commit").until(() -> events.processed() == 2);
            assertThat(events.recreated()).isEmpty();
        }
    }

    private static int answeredOffsets(ReferenceCluster cluster) {
        return cluster.requests().on(ApiKey.TXN_OFFSET_COMMIT).answered().count();
    }

    private static ReferenceCluster start(int transactionVersion) {
        return ReferenceCluster.start(
                threeNodes().transactionVersion(transactionVersion).build());
    }

    private Processor processor(ReferenceCluster cluster) {
        return ExactlyOnceProcessor.builder(cluster.bootstrapServers(), "g")
                .producerProperty("request.timeout.ms", 1_000)
                .producerProperty("transaction.timeout.ms", 60_000)
                .listener(events)
                .on(IN, (record, outputs) -> outputs.send(OUT, record.key(), record.value()))
                .build();
    }

    private void commitFirstRecord(ReferenceCluster cluster, Processor processor) {
        cluster.createTopics("in:1", "out:1");
        cluster.produce("in", "k", "a");
        processor.start();
        eventually("the first commit")
                .until(() -> events.processed() == 1 && cluster.records("out").size() == 1);
    }
}
