package io.github.kafkatxn.contract.producer;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.OWN;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;

import io.github.kafkatxn.apache.ApacheKafka;
import io.github.kafkatxn.contract.support.ApacheKafkaTarget;
import io.github.kafkatxn.contract.support.KafkaTarget;
import io.github.kafkatxn.contract.support.OnCluster;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/** Runs {@link ProducerAuthorizationContract} on clusters with ACLs. */
class ProducerAuthorizationTest {
    private static final String USER = "alice";

    @Nested
    @Tag("nightly")
    @OnCluster(value = REFERENCE, transactionVersion = 1, acls = true)
    class OnReferenceClusterVersion1 extends ProducerAuthorizationContract {}

    @Nested
    @OnCluster(value = REFERENCE, acls = true)
    class OnReferenceClusterVersion2 extends ProducerAuthorizationContract {}

    @Nested
    @Tag("nightly")
    @OnCluster(OWN)
    class OnApacheKafkaVersion1 extends ProducerAuthorizationContract {
        @AutoClose
        private final ApacheKafka kafka = start(1);

        final KafkaTarget target = new ApacheKafkaTarget(kafka, 1, USER);
    }

    @Nested
    @Tag("exhaustive")
    @OnCluster(OWN)
    class OnApacheKafkaVersion2 extends ProducerAuthorizationContract {
        @AutoClose
        private final ApacheKafka kafka = start(2);

        final KafkaTarget target = new ApacheKafkaTarget(kafka, 2, USER);
    }

    private static ApacheKafka start(int transactionVersion) {
        return ApacheKafka.builder()
                .transactionVersion(transactionVersion)
                .user(USER, "alice-secret")
                .quickStart()
                .start();
    }
}
