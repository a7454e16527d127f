package io.github.kafkatxn.examples;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.junit.WithKafka;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** An example of tests for an application. Each test has its own cluster, to which normal Kafka clients connect. */
@Timeout(120)
@WithKafka
@Tag("exhaustive")
class TransfersTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @Test
    void aTransferIsCommitted(ReferenceCluster kafka) {
        try (Transfers transfers = new Transfers(kafka.bootstrapServers())) {
            assertThat(transfers.transfer("r1", "alice", "bob", "100 EUR", TIMEOUT))
                    .isEqualTo(200);
        }
        for (String topic : List.of("debits", "credits")) {
            assertThat(kafka.records(topic))
                    .singleElement()
                    .satisfies(record -> assertThat(record.headers()).containsEntry("request-id", "r1"));
        }
    }

    @Test
    void aMissingPermissionIsAnErrorOfTheServer(ReferenceCluster kafka) {
        kafka.faults().on(ApiKey.PRODUCE).answerWith(Errors.TOPIC_AUTHORIZATION_FAILED);
        try (Transfers transfers = new Transfers(kafka.bootstrapServers())) {
            assertThat(transfers.transfer("r1", "alice", "bob", "100 EUR", TIMEOUT))
                    .isEqualTo(500);
            assertThat(transfers.transfer("r1", "alice", "bob", "100 EUR", TIMEOUT))
                    .isEqualTo(200);
        }
    }

    @Test
    void aTransferWithoutAResponseToItsCommitIsInDoubt(ReferenceCluster kafka) {
        try (Transfers transfers = new Transfers(kafka.bootstrapServers())) {
            assertThat(transfers.transfer("r1", "alice", "bob", "1 EUR", TIMEOUT))
                    .isEqualTo(200);
            FaultRule held = kafka.faults().on(ApiKey.END_TXN).everyTime().holdAnswer();

            assertThat(transfers.transfer("r2", "alice", "bob", "100 EUR", Duration.ofSeconds(8)))
                    .isEqualTo(504);
            held.remove();
        }
    }
}
