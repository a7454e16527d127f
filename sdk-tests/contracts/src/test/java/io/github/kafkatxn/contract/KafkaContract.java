package io.github.kafkatxn.contract;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.github.kafkatxn.contract.KafkaTarget.ResponseControl;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.TestInstance;

/** Provides a Kafka cluster, an independent client for it, and unique names. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class KafkaContract {
    private ClusterProbe probe;

    /** {@return the cluster under test, the same one on every call} */
    protected abstract KafkaTarget target();

    @BeforeAll
    void openProbe() {
        probe = new ClusterProbe(target());
    }

    @AfterAll
    void closeProbe() {
        probe.close();
    }

    /** {@return a client that does not use the SDK} */
    ClusterProbe probe() {
        return probe;
    }

    /** Returns control over the responses of the brokers. Skips the test if the target does not have it. */
    ResponseControl responses() {
        Optional<ResponseControl> responses = target().responses();
        assumeTrue(responses.isPresent(), "the target cannot hold back responses");
        return responses.orElseThrow();
    }

    /** Creates a topic with a unique name, and returns the name. */
    String topic(String prefix, int partitions) {
        return probe().createTopic(unique(prefix), partitions);
    }

    /** {@return a name that no other test uses} */
    static String unique(String prefix) {
        return prefix + "-" + UUID.randomUUID();
    }
}
