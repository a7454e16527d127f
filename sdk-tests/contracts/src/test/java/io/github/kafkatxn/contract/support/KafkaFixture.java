package io.github.kafkatxn.contract.support;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.contract.support.KafkaTarget.ResponseControl;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;

/** Provides a Kafka cluster, an independent client for it, and unique names. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@ExtendWith(OnClusterExtension.class)
public abstract class KafkaFixture {
    private KafkaTarget target;
    private ClusterProbe probe;

    /** {@return the cluster that {@link OnCluster} has chosen} Not available in a constructor. */
    protected final KafkaTarget target() {
        return Objects.requireNonNull(target, "the cluster starts after the constructor of the test");
    }

    /** {@return the target of a test that runs only on the reference cluster} */
    protected final ReferenceClusterTarget referenceTarget() {
        return (ReferenceClusterTarget) target();
    }

    /** {@return the reference cluster of a test that runs only there} */
    protected final ReferenceCluster cluster() {
        return referenceTarget().cluster();
    }

    void use(KafkaTarget chosen) {
        target = chosen;
    }

    @BeforeAll
    void openProbe() {
        probe = new ClusterProbe(target());
    }

    @AfterAll
    void closeProbe() {
        probe.close();
    }

    /** {@return a client that does not use the SDK} */
    public ClusterProbe probe() {
        return probe;
    }

    /** Returns the value for {@code group.protocol}. Skips the test if the target does not have that protocol. */
    protected String groupProtocol(String name) {
        String protocol = name.toLowerCase(Locale.ROOT);
        assumeTrue(
                protocol.equals("classic") || target().hasConsumerProtocol(),
                "the target has only the classic protocol");
        return protocol;
    }

    /** Returns control over the responses of the brokers. Skips the test if the target does not have it. */
    protected ResponseControl responses() {
        Optional<ResponseControl> responses = target().responses();
        assumeTrue(responses.isPresent(), "the target cannot hold back responses");
        return responses.orElseThrow();
    }

    /** Creates a topic with a unique name, and returns the name. */
    protected String topic(String prefix, int partitions) {
        return probe().createTopic(unique(prefix), partitions);
    }

    /** {@return a name that no other test uses} */
    public static String unique(String prefix) {
        return prefix + "-" + UUID.randomUUID();
    }
}
