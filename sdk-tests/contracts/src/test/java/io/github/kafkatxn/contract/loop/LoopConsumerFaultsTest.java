package io.github.kafkatxn.contract.loop;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.Fault;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.loop.LoopOutputs;
import io.github.kafkatxn.loop.Work;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The consumer of a loop changes its positions or its partitions, and does not tell the loop. */
class LoopConsumerFaultsTest extends LoopFixture {
    private static final int REFUSALS = 7;
    private static final int RECORDS = 500;
    private static final Map<String, Object> LOGIN = Map.of(
            "security.protocol", "SASL_PLAINTEXT",
            "sasl.mechanism", "PLAIN",
            "sasl.jaas.config", PlainLoginModule.class.getName() + " required username=\"app\" password=\"secret\";");

    /**
     * One broker refuses the login, as in a rolling change of credentials. A poll of the classic consumer takes records
     * of the other broker, and throws when it prepares its next fetches.
     */
    @Test
    @Tag("exhaustive")
    void aPollThatFailsAfterItHasTakenRecordsLosesNone() {
        start(ClusterSettings.builder().nodes(2).superUser("app", "secret"), "in:1", "idle:1", "out:1");
        cluster.moveLeader(new TopicPartition("in", 0), 0);
        cluster.moveLeader(new TopicPartition("idle", 0), 1);
        var loop = closeAfterTest(builder(settings("t").properties(LOGIN))
                .consumerProperty("client.id", "reader")
                .consumerProperty("max.poll.records", 1)
                .consumerProperty("heartbeat.interval.ms", 10)
                .consumerProperty("reconnect.backoff.ms", 1000)
                .consume("g", List.of("in", "idle"), StringDeserializer::new, StringDeserializer::new));

        // The loop keeps a refused consumer for longer each time.
        for (int round = 0; round < REFUSALS; round++) {
            copy(loop, round, round + 1);
            cluster.requests().clear();
            refuseNextLogin();
            runUntil(loop, COPY, () -> cluster.requests().on(ApiKey.JOIN_GROUP).count() > 0);
        }
        copy(loop, REFUSALS, REFUSALS + 1);

        // The last refusal arrives while the consumer has fetched records.
        FaultRule handshake = onNode1(ApiKey.SASL_HANDSHAKE).holdAnswer();
        FaultRule refusal = refuseNextLogin();
        runUntil(loop, COPY, () -> handshake.hits() > 0);
        produce(REFUSALS + 1, RECORDS);
        Work<String, String, LoopOutputs<String, String>, RuntimeException> onePoll = (records, outputs) -> {
            COPY.process(records, outputs);
            loop.wakeup();
        };
        // The first fetch may have only a few records.
        runUntil(loop, onePoll, () -> outputs().size() > 60);
        handshake.release();
        int failures = errors.size();
        runUntil(loop, onePoll, () -> errors.size() > failures || outputs().size() == RECORDS);
        copy(loop, RECORDS, RECORDS + 1);

        assertThat(refusal.hits()).isOne();
        assertThat(outputs()).hasSize(RECORDS + 1).isEqualTo(values(0, RECORDS + 1));
        assertThat(errors).extracting(TxnError::action).doesNotContain(Action.STOP);
    }

    private FaultRule refuseNextLogin() {
        FaultRule refusal = onNode1(ApiKey.SASL_AUTHENTICATE).answerWith(Errors.SASL_AUTHENTICATION_FAILED);
        onNode1(ApiKey.FETCH).closeAfterHandling();
        return refusal;
    }

    private Fault onNode1(ApiKey api) {
        return cluster.faults().on(api).node(1).clientId("reader").once();
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "consumer"})
    void workThatOutlastsThePollIntervalIsRepeated(String protocol) {
        start(ClusterSettings.builder().nodeProperty("group.consumer.heartbeat.interval.ms", 100));
        var builder = builder(settings("t"))
                .consumerProperty("group.protocol", protocol)
                .consumerProperty("max.poll.interval.ms", 1000);
        var loop =
                consume(protocol.equals("classic") ? builder.consumerProperty("heartbeat.interval.ms", 100) : builder);
        produce(0, 4);
        AtomicBoolean wasSlow = new AtomicBoolean();

        runUntil(
                loop,
                (records, outputs) -> {
                    COPY.process(records, outputs);
                    if (!wasSlow.getAndSet(true)) {
                        eventually("the member leaves")
                                .until(() -> cluster.state().groups().stream().allMatch(group -> group.members() == 0));
                    }
                },
                () -> outputs().contains("3"));

        assertThat(errors).isNotEmpty();
        assertThat(outputs()).isEqualTo(values(0, 4));
    }
}
