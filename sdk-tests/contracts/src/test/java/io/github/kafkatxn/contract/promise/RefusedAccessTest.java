package io.github.kafkatxn.contract.promise;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.APACHE_KAFKA;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;

import io.github.kafkatxn.contract.support.OnCluster;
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
    @OnCluster(value = APACHE_KAFKA, acls = true)
    class OnApacheKafka extends RefusedAccessContract {}
}
