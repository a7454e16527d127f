package io.github.kafkatxn.contract.stop;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.contract.support.WithThreeNodes;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.Topic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A processor stops while one kind of request gets no response. */
@WithThreeNodes
@Tag("exhaustive")
class StopWithSlowBrokerTest {
    private static final Topic<String, String> IN = Topic.of("in", Serdes::String, Serdes::String);
    private static final Topic<String, String> OUT = Topic.of("out", Serdes::String, Serdes::String);

    private final List<String> inputs = new ArrayList<>();

    /** The number of earlier commits decides which producer of the lane waits. */
    @ParameterizedTest
    @CsvSource({"PRODUCE, 1", "END_TXN, 1", "END_TXN, 2"})
    void theLogNamesOnlyTheRealCauseAndTheNextStartWritesEachOutputOnce(
            ApiKey held, int earlierCommits, ReferenceCluster kafka) {
        kafka.createTopics("in:1", "out:1");
        FaultRule rule;
        try (CapturedLog log = new CapturedLog()) {
            Processor processor = copying(kafka)
                    .shutdownTimeout(Duration.ofSeconds(12))
                    .producerProperty("request.timeout.ms", held == ApiKey.PRODUCE ? 5_000 : 30_000)
                    .build();
            try (processor) {
                processor.start();
                for (int i = 0; i < earlierCommits; i++) {
                    produce(kafka, "committed " + i);
                    kafka.awaitLagZero("stop");
                }
                rule = holdOneTransaction(kafka, held);
            }

            assertThat(processor.stopReason()).map(StopReason::kind).contains(StopReason.Kind.REQUESTED);
            assertThat(log.lines("could not commit all outputs within half of the shutdown timeout"))
                    .hasSize(1);
            assertThat(log.lines("could not describe the topic")).isEmpty();
            assertThat(log.lines("an earlier call of close")).isEmpty();
        }
        assertThat(outputs(kafka)).isEqualTo(inputs.subList(0, earlierCommits));

        rule.remove();
        try (Processor next = copying(kafka).build()) {
            next.start();
            kafka.awaitLagZero("stop");
        }

        assertThat(outputs(kafka)).isEqualTo(inputs);
    }

    private FaultRule holdOneTransaction(ReferenceCluster kafka, ApiKey held) {
        var requests = kafka.faults().on(held);
        FaultRule rule = (held == ApiKey.PRODUCE ? requests.topic("out") : requests)
                .everyTime()
                .hold();
        produce(kafka, "held");
        rule.awaitHit();
        if (held == ApiKey.END_TXN) {
            FaultRule nextTransaction =
                    kafka.faults().on(ApiKey.PRODUCE).topic("out").once().observe();
            produce(kafka, "next");
            nextTransaction.awaitHit();
        }
        return rule;
    }

    private static ProcessorBuilder<ExactlyOnceProcessor> copying(ReferenceCluster kafka) {
        return ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "stop")
                .instance("a")
                .on(IN, (record, outputs) -> outputs.send(OUT, null, record.value()));
    }

    private void produce(ReferenceCluster kafka, String value) {
        kafka.produce("in", null, value);
        inputs.add(value);
    }

    private static List<String> outputs(ReferenceCluster kafka) {
        return kafka.records("out").stream().map(TopicRecord::value).toList();
    }
}
