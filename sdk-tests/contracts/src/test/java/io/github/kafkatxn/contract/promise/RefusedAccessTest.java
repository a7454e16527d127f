package io.github.kafkatxn.contract.promise;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.OWN;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;

import io.github.kafkatxn.apache.ApacheKafka;
import io.github.kafkatxn.contract.support.ApacheKafkaTarget;
import io.github.kafkatxn.contract.support.KafkaTarget;
import io.github.kafkatxn.contract.support.OnCluster;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/** Runs {@link RefusedAccessContract} on clusters with ACLs. */
class RefusedAccessTest {

    @Nested
    @Tag("nightly")
    @OnCluster(value = REFERENCE, transactionVersion = 1, acls = true)
    class OnReferenceClusterVersion1 extends RefusedAccessContract {}

    @Nested
    @OnCluster(value = REFERENCE, acls = true)
    class OnReferenceClusterVersion2 extends RefusedAccessContract {}

    @Nested
    @Tag("exhaustive")
    @OnCluster(OWN)
    class OnApacheKafka extends RefusedAccessContract {
        @AutoClose
        private final ApacheKafka kafka = ApacheKafka.builder()
                .user("worker", "worker-secret")
                .quickStart()
                .start();

        final KafkaTarget target = new ApacheKafkaTarget(kafka, 2, "worker");
    }
}
