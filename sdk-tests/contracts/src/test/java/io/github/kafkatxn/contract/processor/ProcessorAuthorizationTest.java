package io.github.kafkatxn.contract.processor;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.APACHE_KAFKA;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;

import io.github.kafkatxn.contract.support.OnCluster;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/** Runs {@link ProcessorAuthorizationContract} on clusters with ACLs. */
class ProcessorAuthorizationTest {

    @Nested
    @Tag("nightly")
    @OnCluster(value = REFERENCE, transactionVersion = 1, acls = true)
    class OnReferenceClusterVersion1 extends ProcessorAuthorizationContract {}

    @Nested
    @OnCluster(value = REFERENCE, acls = true)
    class OnReferenceClusterVersion2 extends ProcessorAuthorizationContract {}

    @Nested
    @Tag("exhaustive")
    @OnCluster(value = APACHE_KAFKA, acls = true)
    class OnApacheKafka extends ProcessorAuthorizationContract {}
}
