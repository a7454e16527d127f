package io.github.kafkatxn.contract.commit;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.WithThreeNodes;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Topic;
import java.time.Duration;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** After a broker has rejected a record batch, a lane uses small transactions and sends their outputs one by one. */
@Timeout(120)
class SmallTransactionsTest {
    private static final Topic<String, String> IN = Topic.of("in", Serdes::String, Serdes::String);
    private static final Topic<String, String> OUT = Topic.of("out", Serdes::String, Serdes::String);
    private static final int RECORDS = 4_000;

    /** One by one, the outputs of a large transaction could take longer than the transaction timeout. */
    @Test
    @WithThreeNodes
    @Tag("exhaustive")
    void aTransactionThatGrowsLargeSendsBatchesAgain(ReferenceCluster kafka) {
        kafka.createTopics(IN.name(), OUT.name());
        for (int i = 0; i < RECORDS; i++) {
            kafka.produce(IN.name(), null, "v");
        }
        FaultRule requests = kafka.faults().on(ApiKey.PRODUCE).everyTime().observe();
        kafka.faults()
                .on(ApiKey.PRODUCE)
                .where(ProduceRequestData.class, SmallTransactionsTest::hasSeveralRecords)
                .answerWith(Errors.INVALID_RECORD);

        try (var processor = ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "g")
                .on(IN, (input, outputs) -> outputs.send(OUT, input.key(), input.value()))
                .commitInterval(Duration.ofSeconds(1))
                .producerProperty("transaction.timeout.ms", 120_000)
                .build()) {
            processor.start();
            kafka.awaitLagZero("g");
        }

        assertThat(kafka.records(OUT.name())).hasSize(RECORDS);
        // The lane sends at most 10 + 40 + 160 + 640 + 640 outputs one by one.
        assertThat(requests.hits()).isLessThan(2_000);
    }

    private static boolean hasSeveralRecords(ProduceRequestData request) {
        return request.topicData()
                        .iterator()
                        .next()
                        .partitionData()
                        .get(0)
                        .records()
                        .sizeInBytes()
                > 200;
    }
}
