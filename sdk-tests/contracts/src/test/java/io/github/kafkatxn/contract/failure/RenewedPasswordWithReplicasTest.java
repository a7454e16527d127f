package io.github.kafkatxn.contract.failure;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.OWN;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.message.ProduceRequestData;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** With more than one replica, the two producers of a lane take turns, so each of them needs the renewed password. */
@OnCluster(OWN)
@Tag("exhaustive")
class RenewedPasswordWithReplicasTest extends LoginFixture {
    @Override
    int nodes() {
        return 2;
    }

    @Test
    void aProcessorReplacesBothProducers() throws IOException {
        Topics topics = topics(1);
        ProcessorBuilder<?> builder = withDefaults(topics);
        client.forEach(builder::clientProperty);
        Processor processor = start(builder.on(topics.input(), topics.copy()));
        copyInTurn(processor, topics, List.of("first", "second"));

        write("new");
        FaultRule refusal = refuseOldLogin();
        for (String producer : List.of("/0/0", "/0/1")) {
            cluster.faults()
                    .on(ApiKey.PRODUCE)
                    .where(
                            ProduceRequestData.class,
                            produce -> String.valueOf(produce.transactionalId()).endsWith(producer))
                    .once()
                    .closeBeforeHandling();
        }
        copyInTurn(processor, topics, List.of("third", "fourth"));

        assertThat(refusal.hits()).isGreaterThanOrEqualTo(2);
        assertThat(values(topics.out())).containsExactly("first", "second", "third", "fourth");
    }

    private void copyInTurn(Processor processor, Topics topics, List<String> values) {
        for (String value : values) {
            cluster.produce(topics.in(), "key", value);
            whileRunning(processor, () -> values(topics.out()).contains(value));
        }
    }
}
