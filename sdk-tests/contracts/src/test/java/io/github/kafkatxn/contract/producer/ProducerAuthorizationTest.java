package io.github.kafkatxn.contract.producer;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.APACHE_KAFKA;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;

import io.github.kafkatxn.contract.support.OnCluster;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/** Runs {@link ProducerAuthorizationContract} on clusters with ACLs. */
class ProducerAuthorizationTest {

    @Nested
    @Tag("nightly")
    @OnCluster(value = REFERENCE, transactionVersion = 1, acls = true)
    class OnReferenceClusterVersion1 extends ProducerAuthorizationContract {}

    @Nested
    @OnCluster(value = REFERENCE, acls = true)
    class OnReferenceClusterVersion2 extends ProducerAuthorizationContract {}

    @Nested
    @Tag("nightly")
    @OnCluster(value = APACHE_KAFKA, transactionVersion = 1, acls = true)
    class OnApacheKafkaVersion1 extends ProducerAuthorizationContract {}

    @Nested
    @Tag("exhaustive")
    @OnCluster(value = APACHE_KAFKA, acls = true)
    class OnApacheKafkaVersion2 extends ProducerAuthorizationContract {}
}
