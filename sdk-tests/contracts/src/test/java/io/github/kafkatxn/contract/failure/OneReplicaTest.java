package io.github.kafkatxn.contract.failure;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.Fault;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.contract.support.ProcessorFixture;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * With one replica, a processor waits for a broker as long as Kafka's clients, because an abort can end the committed
 * transaction before it (KAFKA-20734). With three, it keeps the short timeouts that make a takeover and a stop quick.
 */
@OnCluster(REFERENCE)
class OneReplicaTest extends ProcessorFixture {

    @Test
    @WithKafka(properties = "transaction.max.timeout.ms=15000")
    void brokersThatRefuseTheLongTimeoutGetTheShortOne(ReferenceCluster limited) {
        limited.createTopics("in:1", "out:1");
        try (Processor processor = ExactlyOnceProcessor.builder(limited.bootstrapServers(), "limited")
                .on(strings("in"), (record, outputs) -> outputs.send(strings("out"), null, record.value()))
                .build()) {
            processor.start();
            for (String value : List.of("a", "b", "c")) {
                limited.produce("in", null, value);
                limited.awaitLagZero("limited", "in");
            }

            assertThat(limited.records("out")).extracting("value").containsExactly("a", "b", "c");
            assertThat(processor.stopReason()).isEmpty();
        }
    }

    /** The requests arrive after the short call timeout. */
    @ParameterizedTest
    @CsvSource({"1, TXN_OFFSET_COMMIT, false", "1, PRODUCE, false", "3, TXN_OFFSET_COMMIT, true"})
    @Tag("exhaustive")
    void onlyWithFurtherReplicasDoesAShortOutageCauseAnAbort(int replicas, ApiKey request, boolean aborts) {
        Topics topics = withCommittedStart(withReplicas(replicas, replicas));
        ProcessorEvents events = new ProcessorEvents();
        feed(topics, 0, 1);
        Fault requests = request == ApiKey.PRODUCE
                ? cluster().faults().on(request).topic(topics.out())
                : cluster().faults().on(request).group(topics.group());
        FaultRule late = requests.times(replicas == 1 ? 1 : 2).delay(Duration.ofSeconds(8));

        start(copying(topics).listener(events));

        awaitLagZero(topics);
        assertExactlyOnce(topics);
        assertThat(late.hits()).isPositive();
        assertThat(!events.repeats().isEmpty()).as("a repeated transaction").isEqualTo(aborts);
    }

    /**
     * The client cannot separate the two outputs, and would split them until its long delivery timeout. That also holds
     * up an abort.
     */
    @Test
    @Tag("exhaustive")
    @WithKafka(properties = "message.max.bytes=5000")
    void anEndlessSplitIsNoOutage(ReferenceCluster limited) {
        limited.createTopics("in:1", "out:1");
        String large = "x".repeat(4_925);
        limited.produce("in", null, "a");

        try (CapturedLog log = new CapturedLog();
                Processor processor = ExactlyOnceProcessor.builder(limited.bootstrapServers(), "split")
                        .producerProperty("linger.ms", 1_000) // Both outputs enter one record batch.
                        .on(strings("in"), (record, outputs) -> {
                            outputs.send(strings("out"), null, large);
                            outputs.send(strings("out"), null, "tiny");
                        })
                        .build()) {
            processor.start();
            limited.awaitLagZero("split", "in");

            assertThat(log.lines("records were not delivered within 5000 ms")).isNotEmpty();
            assertThat(log.lines("abort was not answered within 3000 ms")).isNotEmpty();
        }
        assertThat(limited.records("out")).extracting("value").containsExactly(large, "tiny");
    }

    private Topics withReplicas(int ofInput, int ofOutput) {
        return new Topics(
                unique("group"),
                probe().createTopic(unique("in"), 1, ofInput),
                probe().createTopic(unique("out"), 1, ofOutput),
                probe().createTopic(unique("dead"), 1, 3),
                1);
    }

    private ProcessorBuilder<ExactlyOnceProcessor> copying(Topics topics) {
        return withDefaults(topics).on(topics.input(), topics.copy());
    }
}
